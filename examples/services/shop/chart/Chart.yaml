apiVersion: v2
name: shop
description: A Spring Boot service that embeds Raftoral, as a StatefulSet of nodes and autoscaled workers
type: application
version: 0.2.0
# The preStop sleep action is enabled by default from 1.30.
kubeVersion: ">=1.30.0-0"
