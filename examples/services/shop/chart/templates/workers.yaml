{{- if .Values.workers.enabled }}
{{- $workers := dict "root" . "role" "worker" -}}
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ .Release.Name }}-workers
  labels:
    {{- include "shop.labels" $workers | nindent 4 }}
spec:
  {{- if eq .Values.workers.autoscaler "none" }}
  replicas: {{ .Values.workers.minReplicas }}
  {{- end }}
  selector:
    matchLabels:
      {{- include "shop.selector" $workers | nindent 6 }}
  template:
    {{- include "shop.pod" $workers | nindent 4 }}
{{- end }}
