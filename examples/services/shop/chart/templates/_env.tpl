{{/* The environment variables that the chart sets. */}}
{{- define "shop.env" -}}
{{- $values := .root.Values -}}
{{- $node := eq .role "node" -}}
- { name: SPRING_PROFILES_INCLUDE, value: kubernetes }
- { name: SERVER_PORT, value: "8080" }
- { name: MANAGEMENT_SERVER_PORT, value: "8081" }
- { name: MANAGEMENT_ENDPOINTS_WEB_EXPOSURE_INCLUDE, value: "health,prometheus" }
- { name: SPRING_LIFECYCLE_TIMEOUTPERSHUTDOWNPHASE, value: "{{ $values.shutdown.requestsSeconds }}s" }
- { name: RAFTORAL_CLUSTER, value: {{ .root.Release.Name | quote }} }
{{- if $node }}
- name: RAFTORAL_NODE
  valueFrom: { fieldRef: { fieldPath: metadata.name } }
- { name: RAFTORAL_LISTEN, value: "0.0.0.0:7101" }
- { name: RAFTORAL_ADVERTISE, value: "$(RAFTORAL_NODE){{ include "shop.addressSuffix" .root }}" }
- { name: RAFTORAL_KUBERNETES_MANAGED, value: "true" }
- name: RAFTORAL_PEERS
  valueFrom: { configMapKeyRef: { name: {{ .root.Release.Name }}-cluster, key: peers } }
- name: RAFTORAL_BOOTSTRAP
  valueFrom: { configMapKeyRef: { name: {{ .root.Release.Name }}-cluster, key: bootstrap } }
{{- if $values.restore.from }}
- { name: RAFTORAL_KUBERNETES_RESTOREREQUEST, value: {{ include "shop.restoreRequest" .root | quote }} }
{{- end }}
{{- if not $values.nodes.avoidSlowNodes }}
- { name: RAFTORAL_AVOIDSLOWNODES, value: "false" }
{{- end }}
- { name: RAFTORAL_DATADIR, value: /data }
{{- if include "shop.managesAccess" .root }}
- { name: RAFTORAL_ACCESSFILE, value: /etc/raftoral-access/access }
{{- end }}
{{- /* A build that cannot replay the open runs stays unready, which stops the rollout. */}}
- { name: RAFTORAL_REPLAYCHECK, value: enforce }
- { name: RAFTORAL_SHUTDOWN_DRAINTIMEOUT, value: "{{ $values.shutdown.sideEffectsSeconds }}s" }
{{- else }}
- { name: RAFTORAL_MODE, value: client }
- name: RAFTORAL_CLIENT_ADDRESSES
  valueFrom: { configMapKeyRef: { name: {{ .root.Release.Name }}-cluster, key: addresses } }
{{- end }}
{{- if and $node $values.workers.enabled }}
- { name: RAFTORAL_WORKER_ENABLED, value: "false" }
{{- else }}
- { name: RAFTORAL_WORKER_CONCURRENCY, value: "{{ $values.workers.concurrency }}" }
- { name: RAFTORAL_WORKER_SHUTDOWNTIMEOUT, value: "{{ $values.shutdown.tasksSeconds }}s" }
{{- end }}
{{- if $values.tls.secretName }}
{{- $identity := ternary "$(RAFTORAL_NODE)" "client" $node }}
- { name: RAFTORAL_SSL_BUNDLE, value: raftoral }
- { name: SPRING_SSL_BUNDLE_PEM_RAFTORAL_KEYSTORE_CERTIFICATE, value: "file:/secrets/tls/{{ $identity }}.pem" }
- { name: SPRING_SSL_BUNDLE_PEM_RAFTORAL_KEYSTORE_PRIVATEKEY, value: "file:/secrets/tls/{{ $identity }}.key" }
- { name: SPRING_SSL_BUNDLE_PEM_RAFTORAL_TRUSTSTORE_CERTIFICATE, value: "file:/secrets/tls/ca.pem" }
- { name: SPRING_SSL_BUNDLE_PEM_RAFTORAL_RELOADONUPDATE, value: "true" }
{{- if $values.tls.identities }}
- { name: RAFTORAL_SSL_IDENTITIES, value: /secrets/tls/raftoral-identities }
{{- end }}
{{- else }}
- { name: RAFTORAL_INSECURE, value: "true" }
{{- end }}
{{- if $values.encryption.secretName }}
- { name: RAFTORAL_ENCRYPTIONKEYS, value: /secrets/encryption/keys }
{{- end }}
{{- end }}
