{{- if .Values.serviceMonitor.enabled }}
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: {{ include "tercet.name" . }}
  labels: {{ include "tercet.labels" (dict "root" .) | fromYaml | merge (dict) .Values.serviceMonitor.labels | toJson }}
spec:
  selector:
    matchLabels: {{- include "tercet.selector" (dict "root" .) | nindent 6 }}
    matchExpressions: [{key: tercet/job, operator: Exists}]
  # The alert rules expect jobs named tercet-DAEMON.
  jobLabel: tercet/job
  endpoints:
    - port: admin
      interval: {{ .Values.serviceMonitor.interval }}
      # A pod keeps its name when it is replaced, but not its address.
      relabelings:
        - {action: replace, sourceLabels: [__meta_kubernetes_pod_name], targetLabel: instance}
{{- end }}
