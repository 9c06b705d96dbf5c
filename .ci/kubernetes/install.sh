#!/usr/bin/env bash
# install.sh WORK: installs the programs. Starts no daemon.
set -euo pipefail
WORK=$(mkdir -p "${1:?a work directory}" && cd "$1" && pwd)
rc=0; /usr/sbin/policy-rc.d containerd start 2>/dev/null || rc=$?
[ $rc = 101 ] || { echo "policy-rc.d does not forbid starting services; refusing to install containerd" >&2; exit 2; }
apt-get update -qq
DEBIAN_FRONTEND=noninteractive apt-get install -qq -y --no-install-recommends \
  containerd runc containernetworking-plugins buildah iptables conntrack busybox-static iproute2 openssl python3 >"$WORK/apt.log"
micromamba create -q -y -p "$WORK/tools" -c conda-forge \
  kubernetes-server=1.34 kubernetes-node=1.34 kubernetes-client=1.34 kubernetes-helm etcd coredns
