# Lets the `tercet` command find the cluster in every pod. The console also reads `daemons`.
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "tercet.name" . }}
  labels: {{- include "tercet.labels" (dict "root" .) | nindent 4 }}
data:
  tercet.conf: |
    cluster = {{ include "tercet.name" . }}
    storage = {{ include "tercet.addresses" (dict "root" . "component" "storage") }}
    scrubber = {{ include "tercet.addresses" (dict "root" . "component" "scrubber") }}
    tls-cert = /tls/tls.crt
    tls-key = /tls/tls.key
    tls-ca = /tls/ca.crt
  daemons: |
    {{- range $component := include "tercet.components" . | splitList " " }}
    {{- range include "tercet.pods" (dict "root" $ "component" $component) | fromJsonArray }}
    {{ $component }} {{ .name }} {{ .zone }} {{ .host }}:7100
    {{- end }}
    {{- end }}
