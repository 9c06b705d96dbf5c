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
