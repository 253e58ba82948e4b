{{- range $component := include "tercet.components" . | splitList " " }}
{{- range $set := include "tercet.sets" (dict "root" $ "component" $component) | fromJsonArray }}
{{- $values := get $.Values $component }}
{{- $context := dict "root" $ "component" $component "zone" $set.zone "values" $values }}
{{- $usesS3 := has $component (list "archiver" "scrubber" "backup" "streams") }}
{{- $usesKeys := has $component (list "router" "trigger") }}
{{- $mountsKeys := or $usesKeys (eq $component "console") }}
{{- $usesRootKey := and $.Values.encryption.rootKey (or $usesS3 $usesKeys (eq $component "storage")) }}
{{- $mountsRootKey := and $usesRootKey $.Values.encryption.secretName }}
{{- $mountsS3 := and $usesS3 $.Values.s3.secretName }}
{{- $usesKms := and $usesRootKey (contains "aws-kms:" $.Values.encryption.rootKey) }}
{{- $usesScratch := has $component (list "scrubber" "backup") }}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $set.name }}
  labels: {{- include "tercet.labels" $context | nindent 4 }}
spec:
  serviceName: {{ include "tercet.name" $ }}-{{ $component }}
  replicas: {{ $set.replicas }}
  # A pod's readiness depends on other pods, so none may wait for another one to be ready.
  podManagementPolicy: Parallel
  # RollingUpdate ignores disruption budgets, and would restart all zones at once. The rollout hook replaces the pods instead.
  updateStrategy: {type: OnDelete}
  selector:
    matchLabels: {{- include "tercet.selector" $context | nindent 6 }}
  template:
    metadata:
      labels: {{- include "tercet.selector" $context | nindent 8 }}
      {{- with $values.podAnnotations }}
      annotations: {{ toJson . }}
      {{- end }}
    spec:
      {{- if and (or $usesS3 $usesKms (eq $component "trigger")) ($.Values.serviceAccount).name }}
      serviceAccountName: {{ quote $.Values.serviceAccount.name }}
      {{- end }}
      automountServiceAccountToken: {{ and (eq $component "router") (ne $.Values.webIdentity.kubernetesIssuer "") }}
      terminationGracePeriodSeconds: {{ add 60 ($values.shutdownDelaySeconds | default 0) }}
      {{- with merge (dict) $set.nodeSelector ($values.nodeSelector | default dict) }}
      nodeSelector: {{ toJson . }}
      {{- end }}
      {{- include "tercet.podSettings" $context | nindent 6 }}
      containers:
        - name: {{ $component }}
          {{- include "tercet.containerSettings" $context | nindent 10 }}
          {{- if eq $component "router" }}
          command: {{- include "tercet.script" (dict "root" $ "file" "router.sh") | nindent 12 }}
          {{- else }}
          command: [tercet-{{ $component }}]
          {{- end }}
          args: {{- include "tercet.args" $context | nindent 12 }}
          env:
            - name: POD_NAME
              valueFrom: {fieldRef: {fieldPath: metadata.name}}
            {{- if $mountsS3 }}
            - {name: AWS_SHARED_CREDENTIALS_FILE, value: /s3/credentials}
            {{- end }}
            {{- if or $usesRootKey (eq $component "replicator") }}
            # A variable, so that the `tercet` command in this pod also finds the key.
            - {name: TERCET_ROOT_KEY, value: {{ quote $.Values.encryption.rootKey }}}
            {{- end }}
            {{- if eq $component "canary" }}
            - name: TERCET_ACCESS_KEY
              valueFrom: {secretKeyRef: {name: {{ quote $.Values.credentials.secretName }}, key: canary-access-key}}
            - name: TERCET_SECRET_KEY
              valueFrom: {secretKeyRef: {name: {{ quote $.Values.credentials.secretName }}, key: canary-secret-key}}
            {{- else if eq $component "console" }}
            # A variable, because earlier images would reject the flag.
            - {name: TERCET_CREDENTIALS_FILE, value: /credentials/credentials}
            {{- else if eq $component "router" }}
            - name: CANARY_ID
              valueFrom: {secretKeyRef: {name: {{ quote $.Values.credentials.secretName }}, key: canary-access-key}}
            - name: CANARY_SECRET
              valueFrom: {secretKeyRef: {name: {{ quote $.Values.credentials.secretName }}, key: canary-secret-key}}
            - {name: TERCET_CANARY_CREDENTIALS, value: "$(CANARY_ID):$(CANARY_SECRET)"}
            {{- end }}
          ports:
            - {name: admin, containerPort: 7001}
            - {name: rpc, containerPort: 7100}
            {{- if eq $component "router" }}
            - {name: https, containerPort: 8000}
            {{- else if eq $component "replicator" }}
            - {name: region, containerPort: 7400}
            {{- end }}
          # A storage node verifies its log before it listens, which can take minutes.
          startupProbe:
            httpGet: {path: /livez, port: admin}
            periodSeconds: 2
            timeoutSeconds: 2
            failureThreshold: 900
          livenessProbe:
            httpGet: {path: /livez, port: admin}
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            {{- if eq $component "storage" }}
            # /readyz also returns 200, with a remark, while a new process has not heard from any other node.
            # The disruption budget must not count such a pod, because it is not part of a quorum yet.
            exec:
              command: [sh, -c, 'state=$(tercet health 7001); echo "$state"; [ "$state" = ready ]']
            {{- else }}
            httpGet: {path: /readyz, port: admin}
            {{- end }}
            periodSeconds: 3
            timeoutSeconds: 5
            failureThreshold: 3
          {{- with $values.shutdownDelaySeconds }}
          lifecycle:
            preStop:
              exec: {command: [sleep, "{{ . }}"]}
          {{- end }}
          volumeMounts:
            {{- include "tercet.volumeMounts" $ | nindent 12 }}
            {{- if or $usesScratch (eq $component "storage") }}
            - {name: data, mountPath: /var/lib/tercet}
            {{- end }}
            {{- if $mountsS3 }}
            - {name: s3, mountPath: /s3, readOnly: true}
            {{- end }}
            {{- if $mountsRootKey }}
            - {name: keys, mountPath: /keys, readOnly: true}
            {{- end }}
            {{- if $mountsKeys }}
            - {name: credentials, mountPath: /credentials, readOnly: true}
            {{- end }}
            {{- if eq $component "router" }}
            - {name: run, mountPath: /run/tercet}
            {{- else if eq $component "replicator" }}
            - {name: region, mountPath: /region, readOnly: true}
            {{- end }}
      volumes:
        {{- include "tercet.volumes" $context | nindent 8 }}
        {{- if $usesScratch }}
        - {name: data, emptyDir: {}}
        {{- end }}
        {{- if $mountsS3 }}
        - name: s3
          secret: {secretName: {{ quote $.Values.s3.secretName }}, defaultMode: 0440}
        {{- end }}
        {{- if $mountsRootKey }}
        - name: keys
          secret: {secretName: {{ quote $.Values.encryption.secretName }}, defaultMode: 0440}
        {{- end }}
        {{- if $mountsKeys }}
        - name: credentials
          secret:
            secretName: {{ quote $.Values.credentials.secretName }}
            defaultMode: 0440
            items: [{key: credentials, path: credentials}]
        {{- end }}
        {{- if eq $component "router" }}
        - {name: run, emptyDir: {medium: Memory}}
        {{- else if eq $component "replicator" }}
        - name: region
          secret: {secretName: {{ quote $.Values.region.secretName }}, defaultMode: 0440}
        {{- end }}
  {{- if eq $component "storage" }}
  volumeClaimTemplates:
    - apiVersion: v1
      kind: PersistentVolumeClaim
      metadata: {name: data}
      spec:
        accessModes: [ReadWriteOnce]
        resources: {requests: {storage: {{ $values.size }}}}
        {{- with $values.storageClassName }}
        storageClassName: {{ quote . }}
        {{- end }}
  {{- end }}
{{- end }}
{{- end }}
