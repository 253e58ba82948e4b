{{/* What the pods of the daemons and of the hooks have in common. `values` are those of the component, or `hooks`. */}}

{{/* Takes root and values. */}}
{{- define "tercet.podSettings" -}}
# The daemons read TERCET_* variables as options, and service links would add variables with that prefix.
enableServiceLinks: false
{{- with .root.Values.podSecurityContext }}
securityContext: {{ toJson . }}
{{- end }}
{{- with .root.Values.priorityClassName }}
priorityClassName: {{ quote . }}
{{- end }}
{{- with .root.Values.image.pullSecrets }}
imagePullSecrets:
  {{- range . }}
  - name: {{ quote . }}
  {{- end }}
{{- end }}
{{- with .values.tolerations }}
tolerations: {{ toJson . }}
{{- end }}
{{- end }}

{{/* Takes root and values. */}}
{{- define "tercet.containerSettings" -}}
{{- $image := .root.Values.image -}}
image: "{{ $image.repository }}:{{ $image.tag | default .root.Chart.AppVersion }}"
imagePullPolicy: {{ $image.pullPolicy }}
terminationMessagePolicy: FallbackToLogsOnError
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: {drop: [ALL]}
{{- with .values.resources }}
resources: {{ toJson . }}
{{- end }}
{{- end }}

{{- define "tercet.volumeMounts" -}}
- {name: config, mountPath: /etc/tercet, readOnly: true}
- {name: tls, mountPath: /tls, readOnly: true}
{{- end }}

{{/* Takes root and values. */}}
{{- define "tercet.volumes" -}}
- name: config
  configMap: {name: {{ include "tercet.name" .root }}}
- name: tls
  secret: {secretName: {{ .values.tlsSecretName | default .root.Values.tls.secretName | quote }}, defaultMode: 0440}
{{- end }}

{{/* Takes root and file. A command that runs a script of files/. The kubelet expands $(NAME) and reduces $$ to $, so each $ is doubled. */}}
{{- define "tercet.script" -}}
{{ list "bash" "-c" (.root.Files.Get (print "files/" .file) | replace "$" "$$") .file | toYaml }}
{{- end }}

{{/* Takes root, name, events, args and optionally serviceAccount. A Job that runs files/NAME.sh; it is kept for a day, for its log. */}}
{{- define "tercet.hook" -}}
{{- $context := dict "root" .root "component" .name "values" .root.Values.hooks -}}
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ include "tercet.name" .root }}-{{ .name }}
  labels: {{- include "tercet.labels" $context | nindent 4 }}
  annotations:
    helm.sh/hook: {{ .events }}
    helm.sh/hook-delete-policy: before-hook-creation
spec:
  backoffLimit: 1
  # Status 3 means that the cluster has degraded. A second attempt would take the degraded cluster as its baseline.
  podFailurePolicy:
    rules:
      - {action: FailJob, onExitCodes: {containerName: {{ .name }}, operator: In, values: [3]}}
  ttlSecondsAfterFinished: 86400
  template:
    metadata:
      labels: {{- include "tercet.selector" $context | nindent 8 }}
      {{- with $context.values.podAnnotations }}
      annotations: {{ toJson . }}
      {{- end }}
    spec:
      restartPolicy: Never
      # The script can be killed at any point, and must not outlive the Job that replaces it.
      terminationGracePeriodSeconds: 1
      {{- if .serviceAccount }}
      serviceAccountName: {{ .serviceAccount }}
      {{- else }}
      automountServiceAccountToken: false
      {{- end }}
      {{- with $context.values.nodeSelector }}
      nodeSelector: {{ toJson . }}
      {{- end }}
      {{- include "tercet.podSettings" $context | nindent 6 }}
      containers:
        - name: {{ .name }}
          {{- include "tercet.containerSettings" $context | nindent 10 }}
          command: {{- include "tercet.script" (dict "root" .root "file" (print .name ".sh")) | nindent 12 }}
          args: {{- toYaml .args | nindent 12 }}
          volumeMounts: {{- include "tercet.volumeMounts" . | nindent 12 }}
      volumes: {{- include "tercet.volumes" $context | nindent 8 }}
{{- end }}
