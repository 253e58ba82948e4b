{{- $name := print (include "tercet.name" .) "-rollout" }}
{{- $labels := include "tercet.labels" (dict "root" . "component" "rollout") }}
{{- $args := list }}
{{- $sets := list }}
{{- $pods := list }}
{{- range $component := include "tercet.components" . | splitList " " }}
  {{- $context := dict "root" $ "component" $component }}
  {{- $own := list }}
  {{- range include "tercet.sets" $context | fromJsonArray }}
    {{- $own = append $own .name }}
  {{- end }}
  {{- range include "tercet.pods" $context | fromJsonArray }}
    {{- $pods = append $pods .name }}
  {{- end }}
  {{- $sets = concat $sets $own }}
  {{- $args = append $args (printf "%s=%s" $component (join "," $own)) }}
{{- end }}
{{- include "tercet.hook" (dict "root" . "name" "rollout" "events" "post-install,post-upgrade,post-rollback" "args" $args "serviceAccount" $name) }}
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ $name }}
  labels: {{- $labels | nindent 4 }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ $name }}
  labels: {{- $labels | nindent 4 }}
rules:
  - {apiGroups: [apps], resources: [statefulsets], verbs: [get], resourceNames: {{ toJson $sets }}}
  - {apiGroups: [""], resources: [pods], verbs: [get], resourceNames: {{ toJson $pods }}}
  - {apiGroups: [""], resources: [pods/eviction], verbs: [create], resourceNames: {{ toJson $pods }}}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ $name }}
  labels: {{- $labels | nindent 4 }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ $name }}}
subjects:
  - {kind: ServiceAccount, name: {{ $name }}, namespace: {{ quote .Release.Namespace }}}
