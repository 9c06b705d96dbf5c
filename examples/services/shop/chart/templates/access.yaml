{{- if include "shop.managesAccess" . }}
{{- /* Nodes reload this file, so changing it restarts no pod. */}}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ .Release.Name }}-access
  labels:
    {{- include "shop.labels" (dict "root" .) | nindent 4 }}
data:
  access: |
    operator certificate {{ .Values.jobs.certificate }}
    starter,reader,worker certificate client
    {{- range .Values.tls.access }}
    {{ . }}
    {{- end }}
{{- end }}
