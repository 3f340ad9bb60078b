{{- if not .Values.cluster.enabled }}
apiVersion: apps/v1
kind: StatefulSet
metadata: {{- include "tidemark.metadata" . | nindent 2 }}
spec:
  replicas: 1
  serviceName: {{ include "tidemark.name" . }}
  # An update then also replaces a pod that isn't ready, except in early releases of Kubernetes 1.35.
  podManagementPolicy: Parallel
  selector:
    matchLabels: {{- include "tidemark.selector" . | nindent 6 }}
  template: {{- include "tidemark.pod" . | nindent 4 }}
  volumeClaimTemplates:
    - metadata: {name: data}
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.storage.className }}
        storageClassName: {{ . | quote }}
        {{- end }}
        resources:
          requests: {storage: {{ .Values.storage.size }}}
{{- end }}
