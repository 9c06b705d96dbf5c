{{- /* Helm runs these before it changes anything else, and stops if one fails. */ -}}
{{- $deployed := include "shop.deployed" . | fromYaml }}
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ .Release.Name }}-members
  labels:
    {{- include "shop.labels" (dict "root" . "role" "members") | nindent 4 }}
  annotations:
    {{- /* A restore replaces the members. A rollback runs the hooks of the revision that it returns to. */}}
    helm.sh/hook: {{ $deployed.restoring | ternary "pre-rollback" "pre-upgrade,pre-rollback" }}
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
    helm.sh/hook-output-log-policy: hook-failed
spec:
  backoffLimit: 0
  # Less than Helm's default timeout, so that the members do not change after it has given up.
  activeDeadlineSeconds: 280
  template:
    {{- include "shop.job" (dict "root" . "job" "members") | nindent 4 }}
{{- if .Values.restore.from }}
---
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ .Release.Name }}-restore
  labels:
    {{- include "shop.labels" (dict "root" . "role" "restore") | nindent 4 }}
  annotations:
    helm.sh/hook: pre-install,pre-upgrade
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
    helm.sh/hook-output-log-policy: hook-failed
spec:
  backoffLimit: 0
  template:
    {{- include "shop.job" (dict "root" . "job" "restore") | nindent 4 }}
{{- end }}
{{- if or $deployed.down $deployed.restoring }}
{{- $nodes := dict "root" . "role" "node" }}
---
# A rolling update would wait forever for its first pod, which has no quorum. This placeholder has the name of the StatefulSet, so
# Helm deletes that, and the upgrade creates it again with all pods at once. The volume claims stay.
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ .Release.Name | quote }}
  labels:
    {{- include "shop.labels" $nodes | nindent 4 }}
  annotations:
    helm.sh/hook: pre-upgrade
    helm.sh/hook-weight: "1"
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded,hook-failed
spec:
  serviceName: {{ .Release.Name }}-nodes
  replicas: 0
  selector:
    matchLabels:
      {{- include "shop.selector" $nodes | nindent 6 }}
  template:
    metadata:
      labels:
        {{- include "shop.selector" $nodes | nindent 8 }}
    spec:
      {{- include "shop.podSettings" (dict "root" . "own" dict) | nindent 6 }}
      containers:
        - name: node
          {{- include "shop.containerSettings" $nodes | nindent 10 }}
{{- end }}
