{{- if .Values.cluster.enabled }}
apiVersion: apps/v1
kind: Deployment
metadata: {{- include "tidemark.metadata" . | nindent 2 }}
spec:
  replicas: {{ .Values.cluster.nodes }}
  # An old node stops only after a new one has its share of the shards. So an update that can't start, as without object storage, stops none.
  strategy:
    type: RollingUpdate
    rollingUpdate: {maxSurge: 1, maxUnavailable: 0}
  selector:
    matchLabels: {{- include "tidemark.selector" . | nindent 6 }}
  template: {{- include "tidemark.pod" . | nindent 4 }}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {{- include "tidemark.metadata" . | nindent 2 }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {{- include "tidemark.selector" . | nindent 6 }}
{{- end }}
