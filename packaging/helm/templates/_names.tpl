{{/* Short enough for the suffixes that Kubernetes adds to the labels of a StatefulSet's pods. */}}
{{- define "tidemark.name" -}}
{{- ternary .Release.Name (printf "%s-tidemark" .Release.Name) (contains "tidemark" .Release.Name) | trunc 52 | trimSuffix "-" -}}
{{- end -}}

{{- define "tidemark.selector" -}}
app.kubernetes.io/name: tidemark
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end -}}

{{- define "tidemark.metadata" -}}
name: {{ include "tidemark.name" . }}
namespace: {{ .Release.Namespace | quote }}
labels:
  {{- include "tidemark.selector" . | nindent 2 }}
  app.kubernetes.io/version: {{ .Chart.AppVersion | quote }}
  app.kubernetes.io/managed-by: {{ .Release.Service }}
{{- end -}}
