{{/* The content of tidemark.yaml: the chart's defaults, then the operator's settings, then what the values say. */}}
{{- define "tidemark.settings" -}}
{{- $given := deepCopy .Values.settings -}}
{{- if not (or .Values.tokensSecret (dig "auth" "jwt" "" $given) (dig "insecure" false $given)) -}}
{{- fail "tokensSecret is empty; name a Secret with tokens, or set settings.auth.jwt or settings.insecure" -}}
{{- end -}}
{{- if or (dig "cluster" "secret" "" $given) (dig "redis" "url" "" $given) -}}
{{- fail "settings.cluster.secret and settings.redis.url would be in a ConfigMap; put TIDEMARK_CLUSTER_SECRET and TIDEMARK_REDIS_URL into envSecret" -}}
{{- end -}}
{{- if and (not .Values.cluster.enabled) (ne (int .Values.cluster.nodes) 3) -}}
{{- fail "cluster.nodes is set, but cluster.enabled isn't; pass the cluster's values to each upgrade, with -f" -}}
{{- end -}}
{{- if or (dig "http" "port" "" $given) (dig "resp" "port" "" $given) -}}
{{- fail "the ports are 8440 and 8442; leave out settings.http.port and settings.resp.port, and use resp: true" -}}
{{- end -}}
{{/* Helm reads on and off as booleans. */}}
{{- if kindIs "bool" (dig "redis" "pack" "" $given) -}}
{{- $_ := set $given.redis "pack" (ternary "on" "off" $given.redis.pack) -}}
{{- end -}}

{{- $name := include "tidemark.name" . -}}
{{- $local := printf "%s.%s" $name .Release.Namespace -}}
{{- $hosts := concat (list $name $local (printf "%s.svc" $local) (printf "%s.svc.cluster.local" $local)) .Values.hosts (dig "http" "hosts" list $given) -}}
{{- $fixed := dict "http" (dict "hosts" $hosts "port" 8440) -}}
{{- if .Values.tierUrl -}}
{{- $_ := set $fixed "tier" (dict "url" .Values.tierUrl) -}}
{{- end -}}
{{- if .Values.resp -}}
{{- $_ := set $fixed "resp" (dict "port" 8442) -}}
{{- end -}}

{{- $defaults := dict "redis" (dict "maxmemory" (printf "%dMiB" (div .Values.memoryMiB 4))) -}}
{{- if .Values.cluster.enabled -}}
{{- $_ := required "a cluster needs tierUrl, such as s3://my-bucket/tidemark?region=eu-central-1" .Values.tierUrl -}}
{{- $_ := required "a cluster needs envSecret: a Secret with TIDEMARK_REDIS_URL and TIDEMARK_CLUSTER_SECRET" .Values.envSecret -}}
{{- $_ := set $fixed "cluster" (dict "name" (.Values.cluster.name | default .Release.Name) "shards" .Values.cluster.shards) -}}
{{- $defaults = dict "tier" (dict "local_max_age" "1d") -}}
{{- end -}}

{{- mergeOverwrite $defaults $given $fixed | toYaml -}}
{{- end -}}
