{{- if .Values.storage.rejectManualScaleDown }}
{{- $sets := list }}
{{- range include "tercet.sets" (dict "root" . "component" "storage") | fromJsonArray }}
  {{- $sets = append $sets .name }}
{{- end }}
# `kubectl scale` and autoscalers use the scale subresource, which would bypass the drain hook. Helm updates the StatefulSet itself.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: {{ include "tercet.globalName" . }}
  labels: {{- include "tercet.labels" (dict "root" .) | nindent 4 }}
spec:
  matchConstraints:
    namespaceSelector:
      matchLabels: {kubernetes.io/metadata.name: {{ quote .Release.Namespace }}}
    resourceRules:
      - {apiGroups: [apps], apiVersions: [v1], operations: [UPDATE], resources: [statefulsets/scale], resourceNames: {{ toJson $sets }}}
  validations:
    # Scaling to zero stops a zone, and leaves no pod there that could take its replicas. A Scale omits the field when it is zero.
    - expression: "!has(object.spec.replicas) || !has(oldObject.spec.replicas) || object.spec.replicas >= oldObject.spec.replicas"
      message: storage pods must be drained before they are removed; lower storage.replicasPerZone with helm upgrade instead
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: {{ include "tercet.globalName" . }}
  labels: {{- include "tercet.labels" (dict "root" .) | nindent 4 }}
spec:
  policyName: {{ include "tercet.globalName" . }}
  validationActions: [Deny]
{{- end }}
