{{- if .Values.prometheusRule.enabled }}
{{- /* The file is a symbolic link to docs/alerts/tercet.rules.yml. `helm package` stores its content. */}}
{{- $rules := .Files.Get "files/tercet.rules.yml" | fromYaml }}
{{- if not $rules.groups }}
  {{- fail "files/tercet.rules.yml has no rules; copy the chart with `helm package`, which follows this symbolic link" }}
{{- end }}
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: {{ include "tercet.name" . }}
  labels: {{ include "tercet.labels" (dict "root" .) | fromYaml | merge (dict) .Values.prometheusRule.labels | toJson }}
spec: {{- toYaml $rules | nindent 2 }}
{{- end }}
