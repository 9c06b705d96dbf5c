{{- $nodes := dict "root" . "role" "node" -}}
apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name }}-nodes
  labels:
    {{- include "shop.labels" $nodes | nindent 4 }}
spec:
  clusterIP: None
  # Nodes must find each other before they are ready, and a node that fails the replay check still votes.
  publishNotReadyAddresses: true
  selector:
    {{- include "shop.selector" $nodes | nindent 4 }}
  ports:
    - { name: raftoral, port: 7101, targetPort: raftoral }
---
apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name | quote }}
  labels:
    {{- include "shop.labels" $nodes | nindent 4 }}
spec:
  # Workers serve no HTTP requests, because their number follows the tasks and can be zero.
  selector:
    {{- include "shop.selector" $nodes | nindent 4 }}
  ports:
    - { name: http, port: 80, targetPort: http }
---
# Its IP address never changes, so workers reach a replaced node through it while DNS caches still have the old pod's address.
apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name }}-client
  labels:
    {{- include "shop.labels" $nodes | nindent 4 }}
spec:
  selector:
    {{- include "shop.selector" $nodes | nindent 4 }}
  ports:
    - { name: raftoral, port: 7101, targetPort: raftoral }
