{{/* The pod of a single server or of a node. Its workload supplies nothing but the volume "data" of a single server. */}}
{{- define "tidemark.pod" -}}
{{- $node := .Values.cluster.enabled -}}
{{- $scheme := ternary "HTTP" "HTTPS" (eq (dig "http" "tls" "certificate" "none" .Values.settings) "none") -}}
metadata:
  labels:
    {{- include "tidemark.selector" . | nindent 4 }}
  annotations:
    checksum/settings: {{ include "tidemark.settings" . | sha256sum | quote }}
    {{- with .Values.podAnnotations }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
spec:
  terminationGracePeriodSeconds: {{ .Values.terminationGracePeriodSeconds }}
  enableServiceLinks: false
  automountServiceAccountToken: false
  {{- with .Values.serviceAccountName }}
  serviceAccountName: {{ . | quote }}
  {{- end }}
  {{- with .Values.image.pullSecrets }}
  imagePullSecrets:
    {{- range . }}
    - name: {{ . | quote }}
    {{- end }}
  {{- end }}
  {{- with .Values.nodeSelector }}
  nodeSelector: {{- toYaml . | nindent 4 }}
  {{- end }}
  {{- with .Values.tolerations }}
  tolerations: {{- toYaml . | nindent 4 }}
  {{- end }}
  {{- if $node }}
  topologySpreadConstraints:
    - topologyKey: kubernetes.io/hostname
      maxSkew: 1
      whenUnsatisfiable: ScheduleAnyway
      labelSelector:
        matchLabels: {{- include "tidemark.selector" . | nindent 10 }}
  {{- end }}
  {{- /* An upgrade with --reuse-values lacks the values that its earlier chart didn't have. */}}
  {{- $usual := dict "runAsNonRoot" true "runAsUser" 10001 "runAsGroup" 10001 "fsGroup" 10001 "fsGroupChangePolicy" "OnRootMismatch" "seccompProfile" (dict "type" "RuntimeDefault") }}
  securityContext: {{- .Values.podSecurityContext | default $usual | toYaml | nindent 4 }}
  containers:
    - name: tidemark
      image: {{ printf "%s:%s" .Values.image.repository (.Values.image.tag | default .Chart.AppVersion) | quote }}
      imagePullPolicy: {{ .Values.image.pullPolicy }}
      command: [/usr/bin/tidemark]
      args: [serve, --config, /etc/tidemark/settings/tidemark.yaml]
      env:
        - name: JDK_JAVA_OPTIONS
          value: -Xmx{{ div (mul .Values.memoryMiB (ternary 60 40 $node)) 100 }}m
        # The image sets these three, and variables override the file.
        - {name: TIDEMARK_DATA, value: /data/tidemark}
        - {name: TIDEMARK_HTTP_HOST, value: 0.0.0.0}
        - name: TIDEMARK_AUTH_TOKENS_FILE
          value: {{ ternary "none" "/etc/tidemark/tokens/tokens.yaml" (empty .Values.tokensSecret) }}
        {{- if $node }}
        - name: POD_IP
          valueFrom: {fieldRef: {fieldPath: status.podIP}}
        - name: TIDEMARK_CLUSTER_NODE
          valueFrom: {fieldRef: {fieldPath: metadata.name}}
        - {name: TIDEMARK_CLUSTER_LISTEN, value: "$(POD_IP):8441"}
        {{- end }}
      {{- with .Values.envSecret }}
      envFrom:
        - secretRef: {name: {{ . | quote }}}
      {{- end }}
      ports:
        - {name: http, containerPort: 8440}
        {{- if $node }}
        - {name: nodes, containerPort: 8441}
        {{- end }}
        {{- if .Values.resp }}
        - {name: resp, containerPort: 8442}
        {{- end }}
      # A start with many streams, or from object storage, may take minutes.
      startupProbe:
        httpGet: {path: /health/live, port: http, scheme: {{ $scheme }}}
        periodSeconds: 2
        failureThreshold: 900
      livenessProbe:
        httpGet: {path: /health/live, port: http, scheme: {{ $scheme }}}
        periodSeconds: 10
        timeoutSeconds: 5
        failureThreshold: 6
      # A single server that can't append still serves reads, and the deletions that make room.
      readinessProbe:
        httpGet: {path: /health/{{ ternary "settled" "live" $node }}, port: http, scheme: {{ $scheme }}}
        periodSeconds: 2
        timeoutSeconds: 5
        failureThreshold: 3
      lifecycle:
        preStop:
          exec: {command: [sleep, "5"]}
      resources:
        requests:
          cpu: {{ .Values.cpu | quote }}
          memory: {{ .Values.memoryMiB }}Mi
          {{- if $node }}
          ephemeral-storage: {{ .Values.storage.size }}
          {{- end }}
        limits:
          memory: {{ .Values.memoryMiB }}Mi
      securityContext:
        allowPrivilegeEscalation: false
        readOnlyRootFilesystem: true
        capabilities: {drop: [ALL]}
      volumeMounts:
        - {name: data, mountPath: /data}
        - {name: tmp, mountPath: /tmp}
        - {name: settings, mountPath: /etc/tidemark/settings, readOnly: true}
        {{- if .Values.tokensSecret }}
        - {name: tokens, mountPath: /etc/tidemark/tokens, readOnly: true}
        {{- end }}
        {{- if .Values.filesSecret }}
        - {name: files, mountPath: /etc/tidemark/files, readOnly: true}
        {{- end }}
  volumes:
    {{- if $node }}
    - {name: data, emptyDir: {}}
    {{- end }}
    - {name: tmp, emptyDir: {}}
    - name: settings
      configMap: {name: {{ include "tidemark.name" . }}}
    {{- with .Values.tokensSecret }}
    - name: tokens
      secret: {secretName: {{ . | quote }}, defaultMode: 288} # r--r-----
    {{- end }}
    {{- with .Values.filesSecret }}
    - name: files
      secret: {secretName: {{ . | quote }}, defaultMode: 288}
    {{- end }}
{{- end -}}
