{{- /* Containers read these values when they start, so changing them restarts no pod. */ -}}
{{- $deployed := include "shop.deployed" . | fromYaml }}
{{- $bootstrap := .Values.nodes.bootstrap }}
{{- if eq $bootstrap "auto" }}
{{- $bootstrap = or $deployed.bootstrapped .Values.restore.from .Values.nodes.join | empty | ternary "all" "never" }}
{{- end }}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ .Release.Name }}-cluster
  labels:
    {{- include "shop.labels" (dict "root" .) | nindent 4 }}
data:
  peers: {{ include "shop.peers" . | quote }}
  addresses: "{{ .Release.Name }}-client.{{ .Release.Namespace }}.svc:7101,{{ include "shop.addresses" . }}"
  bootstrap: {{ $bootstrap }}
  restoreFrom: {{ .Values.restore.from | quote }}
