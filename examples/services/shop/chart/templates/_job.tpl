{{/* The pod template of a job. Takes (dict "root" $ "job" "members", "backup" or "restore"). */}}
{{- define "shop.job" -}}
{{- $values := .root.Values -}}
{{- $release := .root.Release.Name -}}
{{- $role := dict "root" .root "role" .job -}}
metadata:
  labels:
    {{- include "shop.labels" $role | nindent 4 }}
  {{- with $values.jobs.podAnnotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  restartPolicy: Never
  {{- include "shop.podSettings" (dict "root" .root "own" $values.jobs) | nindent 2 }}
  containers:
    - name: {{ .job }}
      {{- include "shop.containerSettings" $role | nindent 6 }}
      command:
        - java
        - -XX:TieredStopAtLevel=1
        - --enable-native-access=ALL-UNNAMED
        {{- /* Without Spring, the service's logging library would print debug messages. */}}
        - -Dslf4j.provider=org.slf4j.helpers.NOP_FallbackServiceProvider
        - -Dslf4j.internal.verbosity=WARN
        - -cp
        - {{ $values.jobs.classPath | quote }}
        - io.raftoral.workflow.node.kubernetes.ChartJobs
        - {{ .job }}
        {{- /* An image of 0.10.0 holds only with this argument. */}}
        {{- if eq .job "restore" }}
        - --hold
        {{- end }}
      env:
        - { name: RAFTORAL_CLUSTER, value: {{ quote $release }} }
        - { name: RAFTORAL_PEERS, value: {{ include "shop.peers" .root | quote }} }
        {{- if $values.tls.secretName }}
        - { name: RAFTORAL_TLS_DIR, value: /secrets/tls }
        - { name: RAFTORAL_TLS_NAME, value: {{ $values.jobs.certificate | quote }} }
        {{- else }}
        - { name: RAFTORAL_INSECURE, value: "true" }
        {{- end }}
        {{- /* A hook runs before Helm updates the ConfigMap, so it reads the deployed values there. */}}
        {{- if eq .job "members" }}
        - name: RAFTORAL_DEPLOYED_PEERS
          valueFrom: { configMapKeyRef: { name: {{ $release }}-cluster, key: peers, optional: true } }
        {{- else if eq .job "restore" }}
        - name: RAFTORAL_DEPLOYED_RESTORE_FROM
          valueFrom: { configMapKeyRef: { name: {{ $release }}-cluster, key: restoreFrom, optional: true } }
        - { name: RAFTORAL_RESTORE_FROM, value: {{ $values.restore.from | quote }} }
        - { name: RAFTORAL_RESTORE_REQUEST, value: {{ include "shop.restoreRequest" .root | quote }} }
        {{- else }}
        - { name: RAFTORAL_BACKUP_DIR, value: /backups }
        - { name: RAFTORAL_BACKUP_KEEP, value: "{{ int $values.backup.keep }}" }
        {{- end }}
      resources:
        {{- toYaml $values.jobs.resources | nindent 8 }}
      volumeMounts:
        - { name: tmp, mountPath: /tmp }
        {{- if $values.tls.secretName }}
        - { name: tls, mountPath: /secrets/tls, readOnly: true }
        {{- end }}
        {{- if ne .job "members" }}
        - { name: backups, mountPath: /backups }
        {{- end }}
  volumes:
    - { name: tmp, emptyDir: {} }
    {{- with $values.tls.secretName }}
    - name: tls
      secret:
        secretName: {{ quote . }}
        defaultMode: 288 {{- /* 0440 */}}
        items:
          {{- range list "ca.pem" (print $values.jobs.certificate ".pem") (print $values.jobs.certificate ".key") }}
          - { key: {{ . }}, path: {{ . }} }
          {{- end }}
          {{- if $values.tls.identities }}
          - { key: raftoral-identities, path: raftoral-identities }
          {{- end }}
    {{- end }}
    {{- if ne .job "members" }}
    - { name: backups, persistentVolumeClaim: { claimName: {{ $values.backup.claimName | quote }} } }
    {{- end }}
{{- end }}
