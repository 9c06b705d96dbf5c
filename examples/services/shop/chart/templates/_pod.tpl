{{/* The pod template of nodes and workers. It ends inside spec, so that the caller can add fields. */}}
{{- define "shop.pod" -}}
{{- $values := .root.Values -}}
{{- $node := eq .role "node" -}}
{{- $access := and $node (include "shop.managesAccess" .root) -}}
{{- $own := ternary $values.nodes $values.workers $node -}}
{{- /* The shutdown steps run in sequence. The last 15 s are for transferring leadership and closing. */ -}}
{{- $tasks := and $node $values.workers.enabled | ternary 0 $values.shutdown.tasksSeconds -}}
{{- $sideEffects := ternary $values.shutdown.sideEffectsSeconds 0 $node -}}
{{- $preStop := ternary $values.shutdown.preStopSeconds 0 $node -}}
{{- $grace := add $preStop $values.shutdown.requestsSeconds $tasks $sideEffects 15 -}}
metadata:
  labels:
    {{- include "shop.labels" . | nindent 4 }}
  annotations:
    {{- $scrape := dict "prometheus.io/scrape" "true" "prometheus.io/port" "8081" "prometheus.io/path" "/actuator/prometheus" }}
    {{- mergeOverwrite $scrape ($own.podAnnotations | default dict) | toYaml | nindent 4 }}
spec:
  terminationGracePeriodSeconds: {{ $grace }}
  {{- include "shop.podSettings" (dict "root" .root "own" $own) | nindent 2 }}
  containers:
    - name: {{ .role }}
      {{- include "shop.containerSettings" . | nindent 6 }}
      env:
        {{- include "shop.env" . | nindent 8 }}
        {{- with $values.env }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      ports:
        - { name: http, containerPort: 8080 }
        - { name: management, containerPort: 8081 }
        {{- if $node }}
        - { name: raftoral, containerPort: 7101 }
        {{- end }}
      {{- if $node }}
      lifecycle:
        preStop: { sleep: { seconds: {{ $preStop }} } }
      {{- end }}
      {{- /* A node opens its store before it responds, which takes longer for a large one. */}}
      startupProbe:
        httpGet: { path: /actuator/health/liveness, port: management }
        periodSeconds: 2
        timeoutSeconds: 2
        {{- /* A restore also precedes the first response, and would start again after each kill, so it gets a day. */}}
        failureThreshold: {{ if and $node $values.restore.from }}43200{{ else }}150{{ end }}
      livenessProbe:
        httpGet: { path: /actuator/health/liveness, port: management }
        periodSeconds: 10
        timeoutSeconds: 5
      readinessProbe:
        httpGet: { path: /actuator/health/readiness, port: management }
        periodSeconds: 2
        timeoutSeconds: 2
      resources:
        {{- toYaml $own.resources | nindent 8 }}
      volumeMounts:
        {{- /* RocksDB unpacks its native library there, and Tomcat keeps its work directory there. */}}
        - { name: tmp, mountPath: /tmp }
        {{- if $node }}
        - { name: data, mountPath: /data }
        {{- end }}
        {{- if $values.tls.secretName }}
        - { name: tls, mountPath: /secrets/tls, readOnly: true }
        {{- end }}
        {{- if $access }}
        - { name: raftoral-access, mountPath: /etc/raftoral-access, readOnly: true }
        {{- end }}
        {{- if $values.encryption.secretName }}
        - { name: encryption, mountPath: /secrets/encryption, readOnly: true }
        {{- end }}
        {{- if and $node $values.restore.from }}
        - { name: backups, mountPath: /backups }
        {{- end }}
        {{- with $own.volumeMounts }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
  volumes:
    - { name: tmp, emptyDir: {} }
    {{- if and $node $values.restore.from }}
    - { name: backups, persistentVolumeClaim: { claimName: {{ $values.backup.claimName | quote }} } }
    {{- end }}
    {{- if $access }}
    - { name: raftoral-access, configMap: { name: {{ .root.Release.Name }}-access } }
    {{- end }}
    {{- with $own.volumes }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
    {{- with $values.tls.secretName }}
    - name: tls
      secret:
        secretName: {{ quote . }}
        defaultMode: 288 {{- /* 0440 */}}
        {{- if $node }}
        {{- /* The items cover the largest cluster, so that scaling restarts no pod. A node without its certificate fails to start. */}}
        optional: true
        {{- end }}
        {{- /* Workers get no node keys, and no pod gets the CA's key if the Secret contains it. */}}
        items:
          - { key: ca.pem, path: ca.pem }
          {{- if $values.tls.identities }}
          - { key: raftoral-identities, path: raftoral-identities }
          {{- end }}
          {{- if $node }}
          {{- range $i := until 7 }}
          {{- $name := printf "%s-%d" $.root.Release.Name $i }}
          - { key: {{ $name }}.pem, path: {{ $name }}.pem }
          - { key: {{ $name }}.key, path: {{ $name }}.key }
          {{- end }}
          {{- else }}
          - { key: client.pem, path: client.pem }
          - { key: client.key, path: client.key }
          {{- end }}
    {{- end }}
    {{- with $values.encryption.secretName }}
    - name: encryption
      secret:
        secretName: {{ quote . }}
        defaultMode: 288 {{- /* 0440 */}}
        items:
          - { key: keys, path: keys }
    {{- end }}
{{- end }}
