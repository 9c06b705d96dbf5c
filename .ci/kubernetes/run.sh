#!/usr/bin/env bash
# run.sh CHECKOUT WORK SCENARIO...: starts a new single-machine Kubernetes in sandbox.sh, runs scenarios.py, and removes it all.
# Logs stay in WORK/logs-TIME. LIMIT is the time limit in seconds (default 1200).
set -euo pipefail
HERE=$(cd "$(dirname "$0")" && pwd)
if [ "$1" != --inside ]; then
  ROOT=$(cd "$1" && pwd); WORK=$(cd "$2" && pwd); shift 2
  STATE=$(mktemp -d "$WORK/s.XXX"); LOGS=$WORK/logs-$(date +%H%M%S); mkdir "$LOGS"
  trap 'rm -rf --one-file-system "$STATE"' EXIT
  "$HERE/sandbox.sh" "${LIMIT:-1200}" "$HERE/run.sh" --inside "$ROOT" "$WORK" "$STATE" "$LOGS" "$(python3 -c 'import sys; print(sys.executable)')" "$@" 2>&1 | tee "$LOGS/out"
  exit
fi
ROOT=$2 WORK=$3 STATE=$4 LOGS=$5 PYTHON=$6; shift 6
export PATH=$WORK/tools/bin:$PATH KUBECONFIG=$STATE/kubeconfig
cd "$STATE"
NODE=10.99.0.1
await() { local i; for i in $(seq 360); do "$@" >/dev/null 2>&1 && return; sleep 0.5; done; echo "timed out: $*"; tail -n 5 "$LOGS"/*.log; exit 1; }
start() { local name=$1; shift; "$@" >"$LOGS/$name.log" 2>&1 & }

mkdir -p "$LOGS/var" kubelet cni volumes
mount --bind "$LOGS/var" /var/log
mkdir /var/lib/kubelet; mount --bind kubelet /var/lib/kubelet
# The kubelet would write these machine-wide settings. It reads plain files instead, and protectKernelDefaults forbids writing.
for setting in vm/overcommit_memory=1 vm/panic_on_oom=0 kernel/panic=10 kernel/panic_on_oops=1 kernel/keys/root_maxkeys=1000000 kernel/keys/root_maxbytes=25000000; do
  file=$(mktemp -p /run); echo "${setting#*=}" >"$file"; mount --bind "$file" "/proc/sys/${setting%=*}"
done
mount --make-rshared /   # Only within this namespace, which sandbox.sh made private.

# There is no default route: only the pod, service and node addresses exist.
ip link add node0 type bridge; ip addr add $NODE/32 dev node0; ip link set node0 up
ip link add cni0 address 02:00:00:00:00:01 type bridge; ip addr add 10.244.0.1/24 dev cni0; ip link set cni0 up
ip route add 10.96.0.0/24 dev cni0
cat >cni/10-pods.conflist <<E
{"cniVersion":"0.4.0","name":"pods","plugins":[{"type":"bridge","bridge":"cni0","isGateway":true,"hairpinMode":true,
 "ipam":{"type":"host-local","subnet":"10.244.0.0/24","routes":[{"dst":"10.96.0.0/24"},{"dst":"$NODE/32"}]}}]}
E

cat >containerd.toml <<E
version = 2
root = "$STATE/containerd"
disabled_plugins = ["io.containerd.internal.v1.opt", "io.containerd.snapshotter.v1.aufs", "io.containerd.snapshotter.v1.zfs", "io.containerd.snapshotter.v1.btrfs", "io.containerd.snapshotter.v1.devmapper"]
[plugins."io.containerd.grpc.v1.cri"]
  sandbox_image = "localhost/pause:1"
  restrict_oom_score_adj = true
  disable_apparmor = true
  [plugins."io.containerd.grpc.v1.cri".cni]
    bin_dir = "/usr/lib/cni"
    conf_dir = "$STATE/cni"
E
start containerd containerd --config containerd.toml
start etcd etcd --data-dir /run/etcd --listen-client-urls http://127.0.0.1:2379 --advertise-client-urls http://127.0.0.1:2379 --listen-peer-urls http://127.0.0.1:2380
openssl genrsa -out accounts.key 2048 2>/dev/null
token=$(openssl rand -hex 16); echo "$token,admin,admin,system:masters" >tokens.csv
cat >kubeconfig <<E
{"apiVersion":"v1","kind":"Config","current-context":"c","contexts":[{"name":"c","context":{"cluster":"c","user":"u"}}],
 "clusters":[{"name":"c","cluster":{"server":"https://$NODE:6443","certificate-authority":"$STATE/api/apiserver.crt"}}],
 "users":[{"name":"u","user":{"token":"$token"}}]}
E
chmod 600 kubeconfig
start apiserver kube-apiserver --etcd-servers http://127.0.0.1:2379 --cert-dir api --advertise-address $NODE --bind-address $NODE \
  --service-cluster-ip-range 10.96.0.0/24 --token-auth-file tokens.csv --authorization-mode RBAC \
  --service-account-key-file accounts.key --service-account-signing-key-file accounts.key --service-account-issuer https://kubernetes.default.svc \
  --kubelet-preferred-address-types InternalIP
await ctr version
ctr -n k8s.io images import "$WORK/images.tar" >"$LOGS/import.log"
await kubectl get --raw /readyz

start controllers kube-controller-manager --kubeconfig kubeconfig --leader-elect=false --secure-port 0 \
  --service-account-private-key-file accounts.key --root-ca-file api/apiserver.crt --flex-volume-plugin-dir /run/flex
start scheduler kube-scheduler --kubeconfig kubeconfig --leader-elect=false --secure-port 0
cat >kubelet.yaml <<E
apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
address: $NODE
authentication: { anonymous: { enabled: true }, webhook: { enabled: false } }
authorization: { mode: AlwaysAllow }
containerRuntimeEndpoint: unix:///run/containerd/containerd.sock
cgroupDriver: cgroupfs
cgroupRoot: /   # The root of the sandbox's cgroup namespace.
failCgroupV1: false
failSwapOn: false
protectKernelDefaults: true
oomScoreAdj: 0
maxOpenFiles: 4096
enforceNodeAllocatable: [none]
evictionHard: { memory.available: "0%", nodefs.available: "0%", nodefs.inodesFree: "0%", imagefs.available: "0%" }
imageGCHighThresholdPercent: 100
clusterDNS: [$NODE]
clusterDomain: cluster.local
resolvConf: ""
volumePluginDir: /run/flex
E
start kubelet kubelet --config kubelet.yaml --kubeconfig kubeconfig --node-ip $NODE
cat >proxy.yaml <<E
apiVersion: kubeproxy.config.k8s.io/v1alpha1
kind: KubeProxyConfiguration
clientConnection: { kubeconfig: $STATE/kubeconfig }
mode: iptables
clusterCIDR: 10.244.0.0/24
oomScoreAdj: 0
conntrack: { maxPerCore: 0, tcpEstablishedTimeout: 0s, tcpCloseWaitTimeout: 0s }
E
start proxy kube-proxy --config proxy.yaml
# The 30 s lifetime and cache are what kubeadm configures. Nothing is forwarded.
cat >Corefile <<E
.:53 {
  bind $NODE
  errors
  kubernetes cluster.local in-addr.arpa {
    kubeconfig $STATE/kubeconfig c
    ttl 30
  }
  cache 30
}
E
start coredns coredns -conf Corefile

# Static local volumes stand in for a provisioner. Like a new ext4 volume, each belongs to root and has a lost+found.
{
  echo '{"apiVersion":"storage.k8s.io/v1","kind":"StorageClass","provisioner":"kubernetes.io/no-provisioner","volumeBindingMode":"WaitForFirstConsumer",
    "metadata":{"name":"local","annotations":{"storageclass.kubernetes.io/is-default-class":"true"}}}'
  for i in $(seq 20); do
    mkdir -m 755 volumes/v$i; mkdir -m 700 volumes/v$i/lost+found
    echo '{"apiVersion":"v1","kind":"PersistentVolume","metadata":{"name":"v'$i'"},"spec":{"storageClassName":"local","capacity":{"storage":"10Gi"},
      "accessModes":["ReadWriteOnce","ReadWriteMany"],"local":{"path":"'$STATE/volumes/v$i'"},
      "nodeAffinity":{"required":{"nodeSelectorTerms":[{"matchExpressions":[{"key":"kubernetes.io/hostname","operator":"Exists"}]}]}}}}'
  done
} | kubectl create -f - >/dev/null
kubectl label namespace default pod-security.kubernetes.io/enforce=restricted >/dev/null
await kubectl wait --for=condition=Ready node/machine --timeout=1s
await kubectl get serviceaccount default
echo "Kubernetes is up after $SECONDS s"
"$PYTHON" -B -u "$HERE/scenarios.py" "$ROOT" "$WORK" "$LOGS" "$@"
