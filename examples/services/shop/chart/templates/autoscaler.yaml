{{- /* Both kinds aim at one pod for every `concurrency` tasks that are waiting or running. */ -}}
{{- $workers := .Values.workers }}
{{- if and $workers.enabled (ne $workers.autoscaler "none") }}
{{- if eq $workers.autoscaler "hpa" }}
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
{{- else }}
apiVersion: keda.sh/v1alpha1
kind: ScaledObject
{{- end }}
metadata:
  name: {{ .Release.Name }}-workers
  labels:
    {{- include "shop.labels" (dict "root" . "role" "worker") | nindent 4 }}
spec:
  scaleTargetRef: { apiVersion: apps/v1, kind: Deployment, name: {{ .Release.Name }}-workers }
  {{- if eq $workers.autoscaler "hpa" }}
  minReplicas: {{ $workers.minReplicas }}
  maxReplicas: {{ $workers.maxReplicas }}
  metrics:
    - type: External
      external:
        metric:
          name: raftoral_tasks_demand
          selector:
            matchLabels: { cluster: {{ .Release.Name | quote }} }
        target: { type: AverageValue, averageValue: "{{ $workers.concurrency }}" }
  {{- else }}
  minReplicaCount: {{ $workers.minReplicas }}
  maxReplicaCount: {{ $workers.maxReplicas }}
  triggers:
    - type: prometheus
      metadata:
        serverAddress: {{ $workers.prometheusUrl | quote }}
        query: sum(raftoral_tasks_demand{cluster="{{ .Release.Name }}"})
        threshold: "{{ $workers.concurrency }}"
  {{- end }}
{{- end }}
