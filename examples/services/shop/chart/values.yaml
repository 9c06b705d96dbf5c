# docs/kubernetes.md explains these values, and values.schema.json validates them.
# The release name is the name of the Raftoral cluster, and the prefix of the node names.

image:
  # Both are required.
  repository: ""
  tag: ""
  pullPolicy: IfNotPresent
  # Names of existing Secrets.
  pullSecrets: []

# Set either secretName or insecure.
tls:
  # An existing Secret with ca.pem, client.pem, client.key, and NAME.pem and NAME.key for each node.
  secretName: ""
  # Uses plaintext. Anyone who can reach the node port can then impersonate a member.
  insecure: false

encryption:
  # An existing Secret whose entry "keys" is a key file. Values are not encrypted without one.
  secretName: ""

# Additional environment variables of nodes and workers, in the format of a container's env.
env: []

nodes:
  # Changing this on an existing cluster needs `raftoral cluster add` or `remove`, and join: true.
  count: 3
  # Whether empty nodes join the existing cluster instead of bootstrapping one.
  join: false
  # "all" creates a cluster only if every volume is empty. Set "never" after the installation, to also cover losing all volumes.
  bootstrap: all
  # "required" keeps nodes on different machines. "preferred" also works on a single machine.
  antiAffinity: required
  storage:
    size: 10Gi
    # Empty selects the default storage class.
    className: ""
  resources:
    requests: { cpu: "1", memory: 2Gi }
    limits: { memory: 2Gi }
  nodeSelector: {}
  tolerations: []

workers:
  # Without workers, the nodes execute the tasks.
  enabled: true
  # Overrides image.tag, to update workers and nodes separately.
  imageTag: ""
  # Concurrent tasks per pod, which is also the autoscaler's target.
  concurrency: 8
  # With the autoscaler "none", minReplicas is the fixed number of pods.
  minReplicas: 1
  maxReplicas: 30
  # hpa, keda or none. Only keda can scale to zero.
  autoscaler: hpa
  # The Prometheus server that KEDA queries.
  prometheusUrl: ""
  resources:
    requests: { cpu: 500m, memory: 1Gi }
    limits: { memory: 1Gi }
  nodeSelector: {}
  tolerations: []

# The termination grace period of each pod is computed from these.
shutdown:
  # Requests keep arriving at a node until every proxy has removed its pod.
  preStopSeconds: 10
  # How long in-flight HTTP requests, tasks and side effects may take to finish.
  requestsSeconds: 30
  tasksSeconds: 20
  sideEffectsSeconds: 20

metrics:
  # Creates a PodMonitor for the Prometheus Operator. Pods always have prometheus.io annotations.
  podMonitor: false
  podMonitorLabels: {}
