# For `promtool test rules`. The instance "bad" has each fault from the start, and "good" only for a moment.
rule_files: [../../../docs/monitoring/alerts.yaml]
evaluation_interval: 1m
tests:
  - interval: 1m
    input_series:
      - {series: 'tidemark_cluster_shards_interim{instance="bad"}', values: 2x70}
      - {series: 'tidemark_cluster_shards_interim{instance="good"}', values: 0x6 2 2 0x60}
      - {series: 'tidemark_cluster_drained{instance="bad"}', values: 1x70}
      - {series: 'tidemark_cluster_drained{instance="good"}', values: 0x30 1x40}
      - {series: 'tidemark_tier_lag_seconds{instance="bad",shard="0"}', values: 1000+60x70}
      - {series: 'tidemark_tier_lag_seconds{instance="bad",shard="1"}', values: 1000+60x70}
      - {series: 'tidemark_tier_lag_seconds{instance="good",shard="2"}', values: 300x70}
      - {series: 'tidemark_client_memory_refusals_total{instance="bad"}', values: 0+1x70}
      - {series: 'tidemark_client_memory_disconnects_total{instance="bad"}', values: 0x70}
      - {series: 'tidemark_client_memory_refusals_total{instance="slow"}', values: 0x70}
      - {series: 'tidemark_client_memory_disconnects_total{instance="slow"}', values: 0+1x70}
      - {series: 'tidemark_client_memory_refusals_total{instance="good"}', values: 0 1x70}
      - {series: 'tidemark_client_memory_disconnects_total{instance="good"}', values: 0x70}
    promql_expr_test:
      - expr: count(ALERTS{alertstate="firing"})
        eval_time: 4m
        exp_samples: []
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 9m
        exp_samples:
          - {labels: '{alertname="TidemarkInterimOwner",instance="bad"}', value: 1}
          - {labels: '{alertname="TidemarkTierLags",instance="bad"}', value: 1}
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 65m
        exp_samples:
          - {labels: '{alertname="TidemarkInterimOwner",instance="bad"}', value: 1}
          - {labels: '{alertname="TidemarkTierLags",instance="bad"}', value: 1}
          - {labels: '{alertname="TidemarkNodeDrained",instance="bad"}', value: 1}
          - {labels: '{alertname="TidemarkClientMemoryShort",instance="bad"}', value: 1}
          - {labels: '{alertname="TidemarkClientMemoryShort",instance="slow"}', value: 1}
  - interval: 1m
    input_series:
      - {series: 'tidemark_collect_lag_seconds{instance="bad"}', values: 90x9}
      - {series: 'tidemark_collect_lag_seconds{instance="good"}', values: 90 90 0x7}
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 6m
        exp_samples:
          - {labels: '{alertname="TidemarkCollectionLags",instance="bad"}', value: 1}
  - interval: 1m
    input_series:
      - {series: 'up{job="tidemark",instance="bad"}', values: 0x5}
      - {series: 'up{job="tidemark",instance="good"}', values: 1 1 1 0 1}
      - {series: 'up{job="other",instance="other"}', values: 0x5}
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 3m
        exp_samples:
          - {labels: '{alertname="TidemarkDown",instance="bad"}', value: 1}
