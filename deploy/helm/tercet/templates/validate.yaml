{{- /* Checks of the values in addition to values.schema.json. This file renders nothing. */}}
{{- $_ := required "image.repository is required: where you have pushed the image of docker/Dockerfile" .Values.image.repository }}
{{- $_ := required "s3.archive is required, such as s3://BUCKET/PREFIX?endpoint=URL" .Values.s3.archive }}
{{- if not (or .Values.s3.secretName (.Values.serviceAccount).name) }}
  {{- fail "S3 needs credentials: set s3.secretName, or serviceAccount.name for a role" }}
{{- end }}
{{- if ne (empty .Values.region.name) (empty .Values.region.address) }}
  {{- fail "region.name and region.address must be set together" }}
{{- end }}

{{- $name := include "tercet.name" . }}
{{- if not (regexMatch "^[a-z][-a-z0-9]*$" $name) }}
  {{- fail "the release name must begin with a letter and contain no dots, because Services are named after it" }}
{{- end }}

{{- $names := list }}
{{- $selectors := list }}
{{- range .Values.zones }}
  {{- if has .name $names }}
    {{- fail (printf "zones: the name %s is used twice" .name) }}
  {{- end }}
  {{- if and .nodeSelector (has .nodeSelector $selectors) }}
    {{- fail (printf "zones: %s has the nodeSelector of another zone, so both would fail together" .name) }}
  {{- end }}
  {{- $names = append $names .name }}
  {{- $selectors = append $selectors .nodeSelector }}
{{- end }}

{{- range $component := include "tercet.components" . | splitList " " }}
  {{- $context := dict "root" $ "component" $component }}
  {{- range $set := include "tercet.sets" $context | fromJsonArray }}
    {{- /* Kubernetes appends a hash of up to 11 characters to the name, and uses the result as a label value. */}}
    {{- if gt (len $set.name) 52 }}
      {{- fail (printf "the StatefulSet name %s is longer than 52 characters; shorten the release name or the zone name" $set.name) }}
    {{- end }}
    {{- range $key, $_ := (get $.Values $component).nodeSelector }}
      {{- if hasKey $set.nodeSelector $key }}
        {{- fail (printf "%s.nodeSelector: %s is already set by zone %s" $component $key $set.zone) }}
      {{- end }}
    {{- end }}
  {{- end }}
  {{- range include "tercet.pods" $context | fromJsonArray }}
    {{- /* Tercet stores HOST:PORT in 127 bytes. */}}
    {{- if gt (len .host) 122 }}
      {{- fail (printf "the host name %s is longer than 122 characters; shorten the release name, the zone name or the namespace" .host) }}
    {{- end }}
  {{- end }}
{{- end }}

{{- if gt (include "tercet.pods" (dict "root" . "component" "storage") | fromJsonArray | len) 64 }}
  {{- fail "a cluster has at most 64 storage pods" }}
{{- end }}
