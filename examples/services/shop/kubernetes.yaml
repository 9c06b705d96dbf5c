# Deploys one image without Helm: three nodes, and 9 to 30 clients that serve HTTP requests and scale on CPU usage.
# Without the last two objects, the nodes serve all requests. See docs/kubernetes.md.
apiVersion: v1
kind: Service
metadata:
  name: shop-nodes
spec:
  clusterIP: None
  # The nodes have to find each other before any of them is ready.
  publishNotReadyAddresses: true
  selector: { app: shop }
  ports:
    - { name: raftoral, port: 7101 }
---
apiVersion: v1
kind: Service
metadata:
  name: shop
spec:
  # Nodes and clients.
  selector: { serves: shop }
  ports:
    - { name: http, port: 80, targetPort: http }
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: shop
spec:
  maxUnavailable: 1
  selector:
    matchLabels: { app: shop }
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: shop
spec:
  serviceName: shop-nodes
  replicas: 3
  # A sequential start would deadlock: the first pod is not ready without a quorum.
  podManagementPolicy: Parallel
  selector:
    matchLabels: { app: shop }
  template:
    metadata:
      labels: { app: shop, serves: shop }
    spec:
      # Spread the nodes across machines, so that a machine failure stops only one.
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: { app: shop }
      # Longer than preStop, spring.lifecycle.timeout-per-shutdown-phase, raftoral.worker.shutdown-timeout and
      # raftoral.shutdown.drain-timeout together.
      terminationGracePeriodSeconds: 95
      # Spring would read the variables of a Service named raftoral-peers as properties.
      enableServiceLinks: false
      # Buildpack images do not run as root, so fsGroup makes the volume writable. The other settings, here and on the
      # containers, satisfy the restricted Pod Security Standard.
      securityContext:
        fsGroup: 1000
        fsGroupChangePolicy: OnRootMismatch
        runAsNonRoot: true
        seccompProfile: { type: RuntimeDefault }
      containers:
        - name: shop
          image: shop:1
          securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: [ALL] } }
          env:
            - name: RAFTORAL_NODE
              valueFrom: { fieldRef: { fieldPath: metadata.name } }
            - { name: RAFTORAL_LISTEN, value: "0.0.0.0:7101" }
            - { name: RAFTORAL_DATADIR, value: /data }
            # One surviving volume prevents the others from creating a second cluster.
            - { name: RAFTORAL_BOOTSTRAP, value: all }
            # A build that cannot replay the open runs stays unready, which stops the rollout.
            - { name: RAFTORAL_REPLAYCHECK, value: enforce }
            # Or raftoral.ssl.bundle, with a certificate for each pod.
            - { name: RAFTORAL_INSECURE, value: "true" }
            - name: SPRING_APPLICATION_JSON
              value: >-
                {"raftoral.peers": {
                  "shop-0": "shop-0.shop-nodes:7101",
                  "shop-1": "shop-1.shop-nodes:7101",
                  "shop-2": "shop-2.shop-nodes:7101"}}
            - { name: SERVER_PORT, value: "8080" }
            # Buildpacks would leave 10 MiB for network buffers, and nothing for RocksDB.
            - { name: JAVA_TOOL_OPTIONS, value: "-XX:MaxDirectMemorySize=256m" }
            - { name: BPL_JVM_HEAD_ROOM, value: "15" }
          ports:
            - { name: http, containerPort: 8080 }
            - { name: raftoral, containerPort: 7101 }
          lifecycle:
            # Requests arrive until every proxy has removed the pod. Before Kubernetes 1.30: exec, with a command that sleeps.
            preStop: { sleep: { seconds: 10 } }
          # A node opens its store before it answers, and a large one takes longer.
          startupProbe:
            httpGet: { path: /actuator/health/liveness, port: http }
            periodSeconds: 1
            failureThreshold: 300
          livenessProbe:
            httpGet: { path: /actuator/health/liveness, port: http }
          readinessProbe:
            httpGet: { path: /actuator/health/readiness, port: http }
            periodSeconds: 2
          resources:
            # RocksDB uses about 220 MiB in addition to the heap and the network buffers.
            requests: { cpu: "1", memory: 2Gi }
            limits: { memory: 2Gi }
          volumeMounts:
            - { name: data, mountPath: /data }
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests:
            storage: 10Gi
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: shop-clients
spec:
  # The autoscaler sets the number of replicas.
  selector:
    matchLabels: { app: shop-clients }
  template:
    metadata:
      labels: { app: shop-clients, serves: shop }
    spec:
      terminationGracePeriodSeconds: 65
      enableServiceLinks: false
      securityContext: { runAsNonRoot: true, seccompProfile: { type: RuntimeDefault } }
      containers:
        - name: shop
          image: shop:1
          securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: [ALL] } }
          env:
            - { name: RAFTORAL_MODE, value: client }
            - { name: RAFTORAL_CLIENT_ADDRESSES, value: "shop-0.shop-nodes:7101,shop-1.shop-nodes:7101,shop-2.shop-nodes:7101" }
            - { name: RAFTORAL_INSECURE, value: "true" }
            - { name: SERVER_PORT, value: "8080" }
          ports:
            - { name: http, containerPort: 8080 }
          lifecycle:
            preStop: { sleep: { seconds: 10 } }
          startupProbe:
            httpGet: { path: /actuator/health/liveness, port: http }
            periodSeconds: 1
            failureThreshold: 60
          livenessProbe:
            httpGet: { path: /actuator/health/liveness, port: http }
          readinessProbe:
            httpGet: { path: /actuator/health/readiness, port: http }
            periodSeconds: 2
          resources:
            requests: { cpu: 500m, memory: 768Mi }
            limits: { memory: 768Mi }
---
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata:
  name: shop-clients
spec:
  scaleTargetRef: { apiVersion: apps/v1, kind: Deployment, name: shop-clients }
  minReplicas: 9
  maxReplicas: 30
  metrics:
    - type: Resource
      resource:
        name: cpu
        target: { type: Utilization, averageUtilization: 70 }
