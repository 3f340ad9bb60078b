# Alert rules for Prometheus. Name this file under rule_files in prometheus.yml.
groups:
  - name: tidemark
    rules:
      - alert: TidemarkDown
        expr: up{job="tidemark"} < 1
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.instance }} can't be scraped"
          description: "The server is down or unreachable, or refuses the token. Its other alerts are silent meanwhile."
          runbook: "docs/alerts.md#tidemarkdown"

      - alert: TidemarkEventsUnaccountedFor
        expr: tidemark_audit_mismatches > 0
        labels:
          severity: critical
        annotations:
          summary: "{{ $value }} events of {{ $labels.instance }} aren't accounted for"
          description: "They are neither archived, live, void, nor announced as lost. /health/ready names the stream, and its /audit the stripe."
          runbook: "docs/alerts.md#tidemarkeventsunaccountedfor"

      - alert: TidemarkRedisDown
        expr: tidemark_redis_up < 1
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.instance }} has no connection to Redis"
          description: "Nothing can be appended. /health/ready says why."
          runbook: "docs/alerts.md#tidemarkredisdown"
          on_call: "docs/on-call.md#appends-are-refused"

      - alert: TidemarkFoldLags
        expr: tidemark_fold_lag_seconds > 300
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} hasn't archived events for {{ $value | humanizeDuration }}"
          description: "Nothing is lost, but Redis fills up. /health/ready says why folds fail."
          runbook: "docs/alerts.md#tidemarkfoldlags"
          on_call: "docs/on-call.md#the-disk-fills"

      - alert: TidemarkDiskFullWithinADay
        expr: predict_linear(tidemark_disk_free_bytes[6h], 86400) < 0
        for: 30m
        labels:
          severity: warning
        annotations:
          summary: "The archive's disk of {{ $labels.instance }} will be full within a day"
          description: "Appends are refused shortly before that. Make room, or set archive_max_age or archive_max_bytes for large streams."
          runbook: "docs/alerts.md#tidemarkdiskfullwithinaday"
          on_call: "docs/on-call.md#the-disk-fills"

      - alert: TidemarkAppendsRefused
        expr: sum by (instance, reason) (rate(tidemark_append_refused_total[5m])) > 0
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} refuses appends: {{ $labels.reason }}"
          description: "Clients are told to try again later. /health/ready says what is missing."
          runbook: "docs/alerts.md#tidemarkappendsrefused"
          on_call: "docs/on-call.md#appends-are-refused"

      - alert: TidemarkClientMemoryShort
        expr: rate(tidemark_client_memory_refusals_total[5m]) + rate(tidemark_client_memory_disconnects_total[5m]) > 0
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} turns readers away for lack of memory"
          description: "The budget for clients is used up, so requests are refused and slow clients are disconnected."
          runbook: "docs/alerts.md#tidemarkclientmemoryshort"

      - alert: TidemarkAdoptedEventsLost
        expr: increase(tidemark_adopted_lost_events_total[10m]) > 0
        labels:
          severity: critical
        annotations:
          summary: "{{ $value | humanize }} entries of adopted streams went away before {{ $labels.instance }} had read them"
          description: "Producers trim too soon, or the server was away for longer than the margin. `tidemark streams show NAME` tells how much is missing."
          runbook: "docs/alerts.md#tidemarkadoptedeventslost"
          on_call: "docs/on-call.md#a-reader-reports-a-gap"

  # These figures are there only for streams with consumer groups.
  - name: tidemark-groups
    rules:
      - alert: TidemarkGroupBehind
        expr: max by (stream, group) (tidemark_group_behind_seconds) > 600
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "Group {{ $labels.group }} of {{ $labels.stream }} is {{ $value | humanizeDuration }} behind"
          description: "Its consumers have stopped or are too slow, waiting jobs fill a limit, or it works through history. `tidemark groups show` names the consumers and the limit."
          runbook: "docs/alerts.md#tidemarkgroupbehind"
          on_call: "docs/on-call.md#a-group-is-behind"

      - alert: TidemarkGroupStuck
        expr: max by (stream, group) (tidemark_group_oldest_pending_seconds) > 600
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "Group {{ $labels.group }} of {{ $labels.stream }} has a pending event that is {{ $value | humanizeDuration }} old"
          description: "A handler hangs or keeps failing, or no worker runs. `tidemark groups show` names the consumers that have pending events."
          runbook: "docs/alerts.md#tidemarkgroupstuck"
          on_call: "docs/on-call.md#a-group-is-behind"

      - alert: TidemarkGroupDeadLetters
        expr: max by (stream, group) (tidemark_group_dead_events) > 0
        labels:
          severity: warning
        annotations:
          summary: "Group {{ $labels.group }} of {{ $labels.stream }} has {{ $value }} dead letters"
          description: "The console shows them. Mend the cause, then run `tidemark groups retry`."
          runbook: "docs/alerts.md#tidemarkgroupdeadletters"
          on_call: "docs/on-call.md#a-group-is-behind"

      - alert: TidemarkGroupMissedEvents
        expr: sum by (stream, group) (increase(tidemark_group_missed_events_total[10m])) > 0
        labels:
          severity: critical
        annotations:
          summary: "Group {{ $labels.group }} of {{ $labels.stream }} has missed events"
          description: "Retention removed them before the group was done with them, or they were lost."
          runbook: "docs/alerts.md#tidemarkgroupmissedevents"
          on_call: "docs/on-call.md#a-group-is-behind"

  # These figures are there only with tier.url, or in a cluster.
  - name: tidemark-tier-and-cluster
    rules:
      - alert: TidemarkCollectionLags
        expr: tidemark_collect_lag_seconds > 60
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "A collection on {{ $labels.instance }} is {{ $value | humanizeDuration }} behind"
          description: "Its reads are incomplete, and its workers get events late."
          runbook: "docs/alerts.md#tidemarkcollectionlags"

      - alert: TidemarkTierDown
        expr: min by (instance) (tidemark_tier_up) < 1
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} can't write to object storage"
          description: "The copy gets old, and Redis may fill up. In a cluster, no node can start. /health/ready says why."
          runbook: "docs/alerts.md#tidemarktierdown"

      - alert: TidemarkTierLags
        expr: max by (instance) (tidemark_tier_lag_seconds) > 900
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "Object storage is {{ $value | humanizeDuration }} behind {{ $labels.instance }}"
          description: "Archived events wait for their upload much longer than tier.max_lag."
          runbook: "docs/alerts.md#tidemarktierlags"

      - alert: TidemarkShardsAway
        expr: tidemark_cluster_shards_away > 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.instance }} finds no node for {{ $value }} shards"
          description: "Requests for their streams get 503. `tidemark cluster status` says why the shards don't start."
          runbook: "docs/alerts.md#tidemarkshardsaway"
          on_call: "docs/on-call.md#a-shard-has-no-owner"

      - alert: TidemarkInterimOwner
        expr: tidemark_cluster_shards_interim > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} serves {{ $value }} shards without their archives"
          description: "Older events can't be read, nothing is trimmed, and Redis fills up."
          runbook: "docs/alerts.md#tidemarkinterimowner"
          on_call: "docs/on-call.md#a-shard-has-no-owner"

      - alert: TidemarkNodeDrained
        expr: tidemark_cluster_drained > 0
        for: 1h
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} has been drained for an hour"
          description: "The other nodes have its shards."
          runbook: "docs/alerts.md#tidemarknodedrained"
