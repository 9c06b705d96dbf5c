{{/* Templates that differ between nodes and workers take (dict "root" $ "role" "node" or "worker"). */}}

{{- define "shop.selector" -}}
app.kubernetes.io/name: {{ .root.Chart.Name }}
app.kubernetes.io/instance: {{ .root.Release.Name | quote }}
{{- with .role }}
app.kubernetes.io/component: {{ . }}
{{- end }}
{{- end }}

{{- define "shop.labels" -}}
{{ include "shop.selector" . }}
app.kubernetes.io/managed-by: {{ .root.Release.Service }}
{{- end }}

{{/* Follows a pod's name in its address. It includes the namespace, for clients in other namespaces. */}}
{{- define "shop.addressSuffix" -}}
.{{ .Release.Name }}-nodes.{{ .Release.Namespace }}.svc:7101
{{- end }}

{{- define "shop.addresses" -}}
{{- range $i := until (int .Values.nodes.count) -}}
{{ if $i }},{{ end }}{{ $.Release.Name }}-{{ $i }}{{ include "shop.addressSuffix" $ }}
{{- end -}}
{{- end }}

{{- define "shop.peers" -}}
{{- range $i, $address := include "shop.addresses" . | splitList "," -}}
{{ if $i }},{{ end }}{{ $.Release.Name }}-{{ $i }}={{ $address }}
{{- end -}}
{{- end }}

{{- define "shop.image" -}}
{{- $tag := eq .role "worker" | ternary .root.Values.workers.imageTag "" | default .root.Values.image.tag -}}
{{- /* Helm reads a number in a values file as a float, and would print a long one with an exponent. */ -}}
{{ .root.Values.image.repository }}:{{ kindIs "string" $tag | ternary $tag (int64 $tag) }}
{{- end }}

{{/* What is running now. Everything is false or 0 in `helm template`, where lookup finds nothing. */}}
{{- define "shop.deployed" -}}
{{- $nodes := lookup "apps/v1" "StatefulSet" .Release.Namespace .Release.Name -}}
{{- $cluster := lookup "v1" "ConfigMap" .Release.Namespace (printf "%s-cluster" .Release.Name) -}}
{{- $ready := gt (dig "status" "readyReplicas" 0 $nodes | int) 0 -}}
{{- $exists := or $nodes $cluster | empty | not -}}
replicas: {{ dig "spec" "replicas" 0 $nodes }}
managed: {{ not (empty $cluster) }}
down: {{ and $exists (not $ready) }}
bootstrapped: {{ or $ready (eq (dig "data" "bootstrap" "" $cluster) "never") }}
restoring: {{ and $exists (ne .Values.restore.from "") (ne .Values.restore.from (dig "data" "restoreFrom" "" $cluster)) }}
{{- end }}

{{/* Non-empty if the chart supplies the access file: with TLS, unless env names another. */}}
{{- define "shop.managesAccess" -}}
{{- $own := false -}}
{{- range .Values.env -}}
{{- $own = or $own (eq (replace "_" "" .name | upper) "RAFTORALACCESSFILE") -}}
{{- end -}}
{{- if and .Values.tls.secretName (not $own) }}true{{ end -}}
{{- end }}

{{/* The directory in which the restore job lists the nodes that have yet to restore. */}}
{{- define "shop.restoreRequest" -}}
/backups/{{ .Values.restore.from }}.restore.{{ .Release.Namespace }}.{{ .Release.Name }}
{{- end }}

{{/* The pod settings of nodes, workers and jobs. Takes (dict "root" $ "own" THEIR_VALUES). */}}
{{- define "shop.podSettings" -}}
{{- with .own.serviceAccountName -}}
serviceAccountName: {{ quote . }}
{{- else -}}
automountServiceAccountToken: false
{{- end }}
{{- /* Spring would read the variables of a Service named raftoral-peers as properties. */}}
enableServiceLinks: false
securityContext:
  runAsNonRoot: true
  runAsUser: 1000
  runAsGroup: 1000
  fsGroup: 1000
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: { type: RuntimeDefault }
{{- with .root.Values.image.pullSecrets }}
imagePullSecrets:
  {{- range . }}
  - name: {{ quote . }}
  {{- end }}
{{- end }}
{{- range $key := list "nodeSelector" "tolerations" "initContainers" }}
{{- with get $.own $key }}
{{ $key }}:
  {{- toYaml . | nindent 2 }}
{{- end }}
{{- end }}
{{- end }}

{{- define "shop.containerSettings" -}}
image: {{ include "shop.image" . | quote }}
imagePullPolicy: {{ .root.Values.image.pullPolicy }}
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: { drop: [ALL] }
{{- end }}
