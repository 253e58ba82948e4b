{{- $pods := list }}
{{- range include "tercet.pods" (dict "root" . "component" "storage") | fromJsonArray }}
  {{- $pods = append $pods .name }}
{{- end }}
{{- include "tercet.hook" (dict "root" . "name" "drain" "events" "pre-upgrade,pre-rollback" "args" $pods) }}
