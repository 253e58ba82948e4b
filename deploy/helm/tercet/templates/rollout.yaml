{{- $name := print (include "tercet.name" .) "-rollout" }}
{{- $labels := include "tercet.labels" (dict "root" . "component" "rollout") }}
{{- $watch := dig "watchSeconds" 10 .Values.hooks | int }}
{{- /* A period that is shorter than the canaries' interval might contain no probe, which would look like a stall. */}}
{{- $interval := dig "interval-ms" "1s" (.Values.canary.options | default dict) | toJson | trimAll "\"" }}
{{- $unit := get (dict "s" 1000 "m" 60000 "h" 3600000) (regexFind "[a-z]+$" $interval) | default 1 }}
{{- if $watch }}
  {{- $watch = div (regexFind "^[0-9]+" $interval | atoi | mul $unit | add 1999) 1000 | max $watch | min 3600 }}
{{- end }}
{{- $args := list $name (toString .Release.Revision) (toString $watch) }}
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
# Tells the Job that Helm is upgrading to its revision, and not rolling back to it.
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}
  labels: {{- $labels | nindent 4 }}
  annotations:
    helm.sh/hook: post-upgrade
    helm.sh/hook-weight: "-1"
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
data:
  helmRevision: {{ quote .Release.Revision }}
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
  - {apiGroups: [""], resources: [configmaps], verbs: [get], resourceNames: [{{ $name }}]}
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
