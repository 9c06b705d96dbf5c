# Fits the chart on one busy machine with two cores.
image: { repository: localhost/shop, pullPolicy: Never }
tls: { secretName: shop-tls }
env:
  - { name: RAFTORAL_ELECTIONTIMEOUT, value: 3s }
nodes:
  antiAffinity: preferred
  resources: { requests: { cpu: 200m, memory: 512Mi } }
workers:
  autoscaler: none
  resources: { requests: { cpu: 200m, memory: 256Mi } }
shutdown: { preStopSeconds: 3 }
