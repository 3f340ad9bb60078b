apiVersion: v1
kind: Service
metadata: {{- include "tidemark.metadata" . | nindent 2 }}
  {{- with .Values.serviceAnnotations }}
  annotations: {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  type: {{ .Values.serviceType }}
  selector: {{- include "tidemark.selector" . | nindent 4 }}
  ports:
    - {name: http, port: 8440, targetPort: http}
    {{- if .Values.resp }}
    - {name: resp, port: 8442, targetPort: resp}
    {{- end }}
