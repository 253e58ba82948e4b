{{- range $component := include "tercet.components" . | splitList " " }}
{{- $context := dict "root" $ "component" $component }}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ include "tercet.name" $ }}-{{ $component }}
  labels: {{- include "tercet.labels" $context | nindent 4 }}
spec:
  # At most one pod may be unavailable across all zones. maxUnavailable would be wrong here: Kubernetes subtracts it from the size of the StatefulSets
  # that have a pod at that moment, so a zone without any pod would not count as unavailable.
  minAvailable: {{ sub (include "tercet.pods" $context | fromJsonArray | len) 1 }}
  # A storage pod that is not ready may still be part of the quorum of most of its groups.
  unhealthyPodEvictionPolicy: {{ eq $component "storage" | ternary "IfHealthyBudget" "AlwaysAllow" }}
  selector:
    matchLabels: {{- include "tercet.selector" $context | nindent 6 }}
{{- end }}
