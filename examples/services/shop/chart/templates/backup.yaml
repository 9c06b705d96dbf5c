{{- if .Values.backup.claimName }}
apiVersion: batch/v1
kind: CronJob
metadata:
  name: {{ .Release.Name | trunc 45 }}-backup
  labels:
    {{- include "shop.labels" (dict "root" . "role" "backup") | nindent 4 }}
spec:
  schedule: {{ .Values.backup.schedule | quote }}
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      backoffLimit: 2
      # A job that cannot start would otherwise block all later ones.
      activeDeadlineSeconds: {{ .Values.backup.timeoutSeconds }}
      template:
        {{- include "shop.job" (dict "root" . "job" "backup") | nindent 8 }}
{{- end }}
