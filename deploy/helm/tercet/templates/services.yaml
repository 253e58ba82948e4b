apiVersion: v1
kind: Service
metadata:
  name: {{ include "tercet.name" . }}
  labels: {{- include "tercet.labels" (dict "root" .) | nindent 4 }}
  {{- with .Values.service.annotations }}
  annotations: {{ toJson . }}
  {{- end }}
spec:
  type: {{ .Values.service.type }}
  selector: {{- include "tercet.selector" (dict "root" . "component" "router") | nindent 4 }}
  ports:
    - {name: https, port: {{ .Values.service.port }}, targetPort: https}
{{- range $component := include "tercet.components" . | splitList " " }}
{{- $context := dict "root" $ "component" $component }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ include "tercet.name" $ }}-{{ $component }}
  labels:
    {{- include "tercet.labels" $context | nindent 4 }}
    tercet/job: tercet-{{ $component }}
spec:
  clusterIP: None
  # Pods become ready by reaching each other, so their names must resolve before that.
  publishNotReadyAddresses: true
  selector: {{- include "tercet.selector" $context | nindent 4 }}
  ports:
    - {name: admin, port: 7001, targetPort: admin}
    - {name: rpc, port: 7100, targetPort: rpc}
{{- end }}
{{- if .Values.region.name }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ include "tercet.name" . }}-region
  labels: {{- include "tercet.labels" (dict "root" .) | nindent 4 }}
  {{- with .Values.region.service.annotations }}
  annotations: {{ toJson . }}
  {{- end }}
spec:
  type: {{ .Values.region.service.type }}
  selector: {{- include "tercet.selector" (dict "root" . "component" "replicator") | nindent 4 }}
  ports:
    - {name: region, port: {{ .Values.region.service.port }}, targetPort: region}
{{- end }}
