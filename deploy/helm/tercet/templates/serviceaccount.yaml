{{- if and (.Values.serviceAccount).name (ne (toString (.Values.serviceAccount).create) "false") }}
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ quote .Values.serviceAccount.name }}
  labels: {{- include "tercet.labels" (dict "root" . "component" "role") | nindent 4 }}
  {{- with .Values.serviceAccount.annotations }}
  annotations: {{ toJson . }}
  {{- end }}
{{- else if (.Values.serviceAccount).annotations }}
  {{- fail "serviceAccount.annotations needs serviceAccount.name and serviceAccount.create" }}
{{- end }}
