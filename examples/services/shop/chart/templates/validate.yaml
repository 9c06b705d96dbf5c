{{- /* Rules that involve several values, for which a schema could not give a useful message. */ -}}

{{- if not (regexMatch "^[a-z]([-a-z0-9]{0,50}[a-z0-9])?$" .Release.Name) }}
{{- fail "The release name is used in host names: use up to 52 lower-case letters, digits and hyphens, starting with a letter." }}
{{- end }}

{{- if eq (empty .Values.tls.secretName) (empty .Values.tls.insecure) }}
{{- fail "Set either tls.secretName, to use mutual TLS, or tls.insecure=true, to use plaintext." }}
{{- end }}

{{- if and .Values.tls.secretName (eq .Values.jobs.certificate "client") }}
{{- fail "The jobs need the operator role, which workers and clients must not share. Add operator.pem and operator.key to the Secret (raftoral certs --client operator), and set jobs.certificate=operator." }}
{{- end }}

{{- with .Values.workers }}
{{- if .enabled }}
{{- if and (ne .autoscaler "none") (gt (int .minReplicas) (int .maxReplicas)) }}
{{- fail "workers.minReplicas must not exceed workers.maxReplicas." }}
{{- end }}
{{- if and (eq .autoscaler "hpa") (eq (int .minReplicas) 0) }}
{{- fail "A HorizontalPodAutoscaler cannot scale to zero. Raise workers.minReplicas, or set workers.autoscaler=keda." }}
{{- end }}
{{- if and (eq .autoscaler "keda") (not .prometheusUrl) }}
{{- fail "Set workers.prometheusUrl to the Prometheus server that KEDA should query." }}
{{- end }}
{{- end }}
{{- end }}

{{- /* Spring ignores case and underscores when it maps a variable to a property. */ -}}
{{- $reserved := list "RAFTORALKUBERNETESRESTOREREQUEST" "RAFTORALJOIN" "RAFTORALINSECURE" }}
{{- range $role := list "node" "worker" }}
{{- range include "shop.env" (dict "root" $ "role" $role) | fromYamlArray }}
{{- $reserved = append $reserved (replace "_" "" .name) }}
{{- end }}
{{- end }}
{{- range .Values.env }}
{{- if has (replace "_" "" .name | upper) $reserved }}
{{- fail (printf "Remove %s from env: the chart manages this variable." .name) }}
{{- end }}
{{- end }}

{{- if and (ne .Values.backup.schedule "0 * * * *") (not .Values.backup.claimName) }}
{{- fail "Set backup.claimName: backup.schedule has no effect without a volume for the backups." }}
{{- end }}
{{- if and .Values.restore.from (not .Values.backup.claimName) }}
{{- fail "Set backup.claimName to the volume claim that has the file in restore.from." }}
{{- end }}

{{- range concat (.Values.nodes.volumes | default list) (.Values.workers.volumes | default list) }}
{{- if has .name (list "data" "tmp" "tls" "encryption" "backups" "raftoral-access") }}
{{- fail (printf "Rename the volume %s: the chart uses this name." .name) }}
{{- end }}
{{- end }}

{{- $deployed := include "shop.deployed" . | fromYaml }}
{{- if and $deployed.replicas (not $deployed.managed) (ne (int $deployed.replicas) (int .Values.nodes.count)) }}
{{- fail (printf "Upgrade to this version of the chart with nodes.count=%d first, and change the count afterwards." (int $deployed.replicas)) }}
{{- end }}
