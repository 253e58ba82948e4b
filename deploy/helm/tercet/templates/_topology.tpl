{{/* Which pods exist, and their names, labels and addresses. Templates that need more than the root context take a dict with `root`. */}}

{{- define "tercet.components" -}}
storage router canary memds gac autoadmin archiver scrubber backup streams trigger console{{ if .Values.region.name }} replicator{{ end }}
{{- end }}

{{- define "tercet.name" -}}
{{ .Release.Name }}{{ if not (contains "tercet" .Release.Name) }}-tercet{{ end }}
{{- end }}

{{/* For cluster-wide objects. Neither part can contain a dot, so two releases never get the same name. */}}
{{- define "tercet.globalName" -}}
{{ include "tercet.name" . }}.{{ .Release.Namespace }}
{{- end }}

{{/* Takes root, and optionally component and zone. These labels contain no version, because changing a pod's labels replaces the pod. */}}
{{- define "tercet.selector" -}}
app.kubernetes.io/name: tercet
app.kubernetes.io/instance: {{ .root.Release.Name | quote }}
{{- with .component }}
app.kubernetes.io/component: {{ . }}
{{- end }}
{{- with .zone }}
tercet/zone: {{ quote . }}
{{- end }}
{{- end }}

{{- define "tercet.labels" -}}
{{ include "tercet.selector" . }}
app.kubernetes.io/managed-by: {{ .root.Release.Service }}
helm.sh/chart: {{ .root.Chart.Name }}-{{ .root.Chart.Version | replace "+" "_" }}
{{- end }}

{{/* Takes root and component. The DNS domain of the component's pods. */}}
{{- define "tercet.domain" -}}
{{ include "tercet.name" .root }}-{{ .component }}.{{ .root.Release.Namespace }}.svc.{{ .root.Values.clusterDomain }}
{{- end }}

{{/* Takes root and component. A JSON list of the component's StatefulSets: name, zone, nodeSelector and replicas. */}}
{{- define "tercet.sets" -}}
{{- $values := get .root.Values .component }}
{{- $zones := .root.Values.zones }}
{{- $sets := list }}
{{- range $index, $zone := $zones }}
  {{- $replicas := $zone.storageReplicas | default $values.replicasPerZone | int }}
  {{- if ne $.component "storage" }}
    {{- $replicas = div (sub (add $values.replicas (len $zones) -1) $index) (len $zones) | int }}
  {{- end }}
  {{- if $replicas }}
    {{- $name := printf "%s-%s-%s" (include "tercet.name" $.root) $.component $zone.name }}
    {{- $sets = append $sets (dict "name" $name "zone" $zone.name "nodeSelector" $zone.nodeSelector "replicas" $replicas) }}
  {{- end }}
{{- end }}
{{- toJson $sets }}
{{- end }}

{{/* Takes root and component. A JSON list of the component's pods: name, zone, ordinal and host. */}}
{{- define "tercet.pods" -}}
{{- $pods := list }}
{{- range $set := include "tercet.sets" . | fromJsonArray }}
  {{- range $ordinal := until (int $set.replicas) }}
    {{- $name := printf "%s-%d" $set.name $ordinal }}
    {{- $pods = append $pods (dict "name" $name "zone" $set.zone "ordinal" $ordinal "host" (printf "%s.%s" $name (include "tercet.domain" $))) }}
  {{- end }}
{{- end }}
{{- toJson $pods }}
{{- end }}

{{/* Takes root, component and optionally port. HOST:PORT,... of the component's pods.
     For storage, only the first pod of each zone: it knows the others, and so scaling storage restarts no pod. */}}
{{- define "tercet.addresses" -}}
{{- $addresses := list }}
{{- range include "tercet.pods" . | fromJsonArray }}
  {{- if or (ne $.component "storage") (not .ordinal) }}
    {{- $addresses = append $addresses (printf "%s:%d" .host ($.port | default 7100)) }}
  {{- end }}
{{- end }}
{{- join "," $addresses }}
{{- end }}
