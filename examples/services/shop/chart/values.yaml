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
  # An existing Secret with ca.pem, and NAME.pem and NAME.key for each node, for "client" and for "operator".
  secretName: ""
  # Whether that Secret also has raftoral-identities, which maps existing certificates (see docs/security.md).
  identities: false
  # Further lines of the access file, such as "operator certificate mia" (see docs/security.md).
  # The certificate "client", which the workers use, has the roles starter, reader and worker.
  access: []
  # Uses plaintext. Anyone who can reach the node port can then impersonate a member.
  insecure: false

encryption:
  # An existing Secret whose entry "keys" is a key file. Values are not encrypted without one.
  secretName: ""

# Additional environment variables of nodes and workers, in the format of a container's env.
# Set RAFTORAL_RETENTION here: by default, finished runs are kept until the volumes are full.
env: []

nodes:
  # An upgrade or a rollback adds and removes the members.
  count: 3
  # "all" creates a cluster if every volume is empty, and "never" does not. "auto" is "all" until an upgrade finds a ready node.
  bootstrap: auto
  # "required" keeps nodes on different machines. "preferred" also works on a single machine.
  antiAffinity: required
  # Moves work away from a slow or failing node. Such a node can become unready, which delays rollouts and evictions.
  avoidSlowNodes: true
  storage:
    size: 10Gi
    # Empty selects the default storage class.
    className: ""
  resources:
    requests: { cpu: "1", memory: 2Gi }
    limits: { memory: 2Gi }
  nodeSelector: {}
  tolerations: []
  podAnnotations: {}
  # An existing service account. Without one, pods get no API token.
  serviceAccountName: ""
  # These three have the format of a pod's fields.
  initContainers: []
  volumes: []
  volumeMounts: []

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
  podAnnotations: {}
  serviceAccountName: ""
  initContainers: []
  volumes: []
  volumeMounts: []

backup:
  # Enables scheduled backups: an existing ReadWriteMany volume claim that user 1000 can write to.
  claimName: ""
  schedule: "0 * * * *"
  # The number of backups to keep.
  keep: 48
  timeoutSeconds: 3000

restore:
  # A file on the backup volume. Setting or changing this replaces the cluster's state, once.
  # The restored workflows are held until you resume them.
  from: ""

# The jobs that change the members, take backups and request restores. They run in the nodes' image.
jobs:
  # Where the image has Raftoral's jars, or a jar whose manifest lists them.
  classPath: /app/*
  # The name of their certificate in tls.secretName. It gets the operator role.
  certificate: operator
  resources:
    requests: { cpu: 100m, memory: 512Mi }
    limits: { memory: 512Mi }
  nodeSelector: {}
  tolerations: []
  podAnnotations: {}
  serviceAccountName: ""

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
