#!/usr/bin/env bash
# A real Kubernetes of one node, in its own network, process and mount namespaces:
#
#   node.sh IMAGES COMMAND...    brings it up, runs COMMAND with KUBECONFIG set, and ends everything with it
#
# IMAGES is a folder of OCI archives (images.py); there is no registry. No route leaves the cluster's network, and no port,
# firewall rule or kernel setting of the machine is touched. It needs root, and what install.sh puts there for `cluster`.
# NetworkPolicies and autoscalers are accepted, but have no effect.
set -euo pipefail
source "$(dirname "$0")/tools.sh"

if [ "${AX_IN_NODE:-}" = "" ]; then
  [ "$(id -u)" = 0 ] || die 'needs root'
  AX_IN_NODE=$(mktemp -d "$tools/node.XXXXXX")
  export AX_IN_NODE
  status=0
  unshare --mount --net --pid --fork --mount-proc --kill-child "$0" "$@" || status=$?
  find /sys/fs/cgroup/*/kubepods -depth -type d -exec rmdir {} + 2>/dev/null || true
  [ $status = 0 ] || { cp -r "$AX_IN_NODE/log" "$AX_IN_NODE.log"; say "logs of Kubernetes: $AX_IN_NODE.log"; }
  rm -rf "$AX_IN_NODE"
  exit $status
fi

home=$AX_IN_NODE images=$1
shift
address=10.10.0.1                # the node's address
mkdir -p "$home"/{pki,etcd,cni,kubelet,log,containerd,volumes}
export KUBECONFIG=$home/kubeconfig AWS_EC2_METADATA_DISABLED=true

start() {
  local name=$1
  shift
  "$@" >"$home/log/$name" 2>&1 &
}

await() {
  local deadline=$((SECONDS + 120))
  until "$@" >/dev/null 2>&1; do
    [ $SECONDS -lt $deadline ] || die "this did not succeed within 120 s: $*"
    sleep 0.3
  done
}

# Files that container tools write to these directories disappear with the namespace.
mkdir -p /var/lib/cni
for folder in /run /var/log /var/lib/cni; do mount -t tmpfs tmpfs "$folder"; done
ip link set lo up
ip link add node0 type veth peer name node1
ip addr add $address/24 dev node0
ip link set node0 up
ip link set node1 up
ip route add 10.96.0.0/16 dev node0
# The kubelet would change three machine-wide kernel settings, so show it fake files with the values that it expects.
for setting in vm/overcommit_memory=1 kernel/panic=10 kernel/panic_on_oops=1; do
  shown=$home/$(basename "${setting%=*}")
  echo "${setting#*=}" >"$shown"
  mount --bind "$shown" "/proc/sys/${setting%=*}"
done

start etcd etcd --data-dir "$home/etcd" --listen-client-urls http://127.0.0.1:2379 \
  --advertise-client-urls http://127.0.0.1:2379 --listen-peer-urls http://127.0.0.1:2380 --unsafe-no-fsync
openssl genrsa -out "$home/pki/sa.key" 2048 2>/dev/null
openssl rsa -in "$home/pki/sa.key" -pubout -out "$home/pki/sa.pub" 2>/dev/null
token=$(openssl rand -hex 16)
echo "$token,admin,admin,system:masters" >"$home/pki/tokens"
# Kubernetes 1.35 enables PodTopologyLabelsAdmission by default. It copies the zone of the node to its pods.
start apiserver kube-apiserver --etcd-servers=http://127.0.0.1:2379 --advertise-address=$address \
  --cert-dir="$home/pki" --token-auth-file="$home/pki/tokens" --authorization-mode=Node,RBAC \
  --service-cluster-ip-range=10.96.0.0/16 --service-account-issuer=https://kubernetes.default.svc \
  --service-account-key-file="$home/pki/sa.pub" --service-account-signing-key-file="$home/pki/sa.key" \
  --kubelet-preferred-address-types=InternalIP --feature-gates=PodTopologyLabelsAdmission=true
await test -s "$home/pki/apiserver.crt"
cat >"$KUBECONFIG" <<YAML
{apiVersion: v1, kind: Config, current-context: c, contexts: [{name: c, context: {cluster: c, user: u}}],
 clusters: [{name: c, cluster: {server: "https://$address:6443", certificate-authority: $home/pki/apiserver.crt}}],
 users: [{name: u, user: {token: $token}}]}
YAML
await kubectl get --raw /readyz
start controllers kube-controller-manager --kubeconfig="$KUBECONFIG" --leader-elect=false \
  --service-account-private-key-file="$home/pki/sa.key" --root-ca-file="$home/pki/apiserver.crt" --bind-address=127.0.0.1
start scheduler kube-scheduler --kubeconfig="$KUBECONFIG" --leader-elect=false --bind-address=127.0.0.1

cat >"$home/cni/10.conflist" <<JSON
{"cniVersion": "0.4.0", "name": "pods", "plugins": [
 {"type": "bridge", "bridge": "cni0", "isGateway": true, "hairpinMode": true,
  "ipam": {"type": "host-local", "dataDir": "$home/ipam", "ranges": [[{"subnet": "10.244.0.0/24"}]],
           "routes": [{"dst": "0.0.0.0/0"}]}},
 {"type": "portmap", "capabilities": {"portMappings": true}}]}
JSON
cat >"$home/containerd.toml" <<TOML
version = 2
root = "$home/containerd/root"
state = "$home/containerd/state"
[grpc]
  address = "$home/containerd.sock"
[plugins."io.containerd.grpc.v1.cri"]
  sandbox_image = "localhost/pause:1"
  restrict_oom_score_adj = true
  [plugins."io.containerd.grpc.v1.cri".cni]
    bin_dir = "/usr/lib/cni"
    conf_dir = "$home/cni"
TOML
start containerd containerd -c "$home/containerd.toml"
await ctr -a "$home/containerd.sock" version
for image in "$images"/*.tar; do ctr -a "$home/containerd.sock" -n k8s.io images import "$image" >>"$home/log/images"; done
cat >"$home/kubelet.yaml" <<YAML
apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
authentication: {anonymous: {enabled: true}, webhook: {enabled: false}}
authorization: {mode: AlwaysAllow}
containerRuntimeEndpoint: unix://$home/containerd.sock
cgroupDriver: cgroupfs
failCgroupV1: false
failSwapOn: false
oomScoreAdj: 0
localStorageCapacityIsolation: false
clusterDomain: cluster.local
clusterDNS: [$address]
resolvConf: ""
evictionHard: {memory.available: 100Mi}
YAML
start kubelet kubelet --config="$home/kubelet.yaml" --kubeconfig="$KUBECONFIG" --root-dir="$home/kubelet" \
  --hostname-override=node --node-ip=$address --node-labels=topology.kubernetes.io/zone=zone-a
cat >"$home/proxy.yaml" <<YAML
apiVersion: kubeproxy.config.k8s.io/v1alpha1
kind: KubeProxyConfiguration
clientConnection: {kubeconfig: $KUBECONFIG}
mode: nftables
clusterCIDR: 10.244.0.0/16
hostnameOverride: node
oomScoreAdj: 0
conntrack: {maxPerCore: 0, min: 0, tcpEstablishedTimeout: 0s, tcpCloseWaitTimeout: 0s}
YAML
printf '.:53 {\n bind %s\n kubernetes cluster.local {\n  kubeconfig %s\n }\n}\n' $address "$KUBECONFIG" >"$home/Corefile"
start dns coredns -conf "$home/Corefile"
start proxy kube-proxy --config="$home/proxy.yaml"
await kubectl wait --for=condition=Ready node/node --timeout=1s

# Local directories stand in for provisioned volumes.
{
  cat <<YAML
apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata: {name: local, annotations: {storageclass.kubernetes.io/is-default-class: "true"}}
provisioner: kubernetes.io/no-provisioner
volumeBindingMode: WaitForFirstConsumer
YAML
  for number in {1..40}; do
    mkdir "$home/volumes/$number"
    cat <<YAML
---
apiVersion: v1
kind: PersistentVolume
metadata: {name: volume-$number}
spec:
  capacity: {storage: 50Gi}
  accessModes: [ReadWriteOnce]
  storageClassName: local
  local: {path: $home/volumes/$number}
  nodeAffinity:
    required: {nodeSelectorTerms: [{matchExpressions: [{key: kubernetes.io/hostname, operator: In, values: [node]}]}]}
YAML
  done
} | kubectl apply -f - >/dev/null

"$@"
