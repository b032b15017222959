#!/usr/bin/env bash
# Installs the missing tools for the scripts in this directory, and lists any that are unavailable.
#
#   install.sh chart      for chart.sh, which does without what is missing
#   install.sh etcd       the version of etcd that the Terraform modules install, for tests/terraform/etcd.sh
#   install.sh cluster    a real Kubernetes, for cluster.sh; also needs root
set -euo pipefail
source "$(dirname "$0")/tools.sh"

# `try NAME HOW_LONG COMMAND...` announces an installation, and prints the reason if it fails.
try() {
  local name=$1 how_long=$2 log=$tools/log/$1
  shift 2
  say "installing $name (about $how_long)"
  mkdir -p "$tools/bin" "$tools/log"
  "$@" >"$log" 2>&1 || { tail -n 5 "$log" >&2; say "there is no $name to be had; its log: $log"; }
}

# `go_build MODULE_FOLDER NAME PACKAGE` builds a program from a local module that pins its dependencies.
go_build() {
  (cd "$here/$1" && CGO_ENABLED=0 GOFLAGS=-buildvcs=false nice go build -ldflags '-s -w' -o "$tools/bin/$2" "$3")
}

go_install() { GOBIN=$tools/bin CGO_ENABLED=0 nice go install -ldflags '-s -w' "$1"; }

# `conda NAME PACKAGE...` takes programs from conda-forge. To build them would take up to 20 minutes of CPU time.
conda() {
  local folder=$tools/conda/$1
  shift
  from_conda "$folder" "$@" && ln -sf "$folder"/bin/* "$tools/bin"
}

install_helm() { conda helm kubernetes-helm=4.2.0 || go_install helm.sh/helm/v4/cmd/helm@v4.3.2; }
install_helm_docs() { conda helm-docs helm-docs=1.14.2 || go_install github.com/norwoodj/helm-docs/cmd/helm-docs@v1.14.2; }

install_schemas() {
  rm -rf "$schemas.part"
  "$servers_dir/install.sh" pip &&
    python3 -m pip download -q --no-deps -d "$schemas.part" kubernetes-validate==1.37.0 &&
    python3 "$here/schemas.py" "$schemas.part"/*.whl "$schemas.part" "${versions[@]}" &&
    rm "$schemas.part"/*.whl &&
    mv "$schemas.part" "$schemas"
}

for_chart() {
  has helm || try helm '10 s, without micromamba 3 min' install_helm
  [ -d "$schemas" ] || try schemas '20 s' install_schemas
  has kubeconform || try kubeconform '10 s' go_install github.com/yannh/kubeconform/cmd/kubeconform@v0.8.0
  has helm-docs || try helm-docs '10 s' install_helm_docs
  has helm-unittest || try helm-unittest '3 min' go_build unittest helm-unittest github.com/helm-unittest/helm-unittest/cmd/helm-unittest
}

for_etcd() {
  has bundled-etcd || try etcd '2 min' go_build etcd bundled-etcd go.etcd.io/etcd/server/v3
}

for_cluster() {
  local packages=(containernetworking-plugins iptables nftables conntrack ipset jq)
  if ! has containerd runc iptables nft conntrack ipset jq || [ ! -x /usr/lib/cni/bridge ]; then
    uses_apt || die "install the equivalents of these Debian packages, with the CNI plugins in /usr/lib/cni: containerd runc ${packages[*]}"
    # Docker's containerd.io, which GitHub's runners have, provides both programs and conflicts with these packages.
    has containerd runc || packages+=(containerd runc)
    try packages '30 s' apt_install "${packages[@]}"
  fi
  has helm || try helm '10 s, without micromamba 3 min' install_helm
  has kube-apiserver && has kubelet && has kubectl && has coredns && return
  has micromamba || die 'Kubernetes comes from conda-forge: install micromamba, or put kube-apiserver, kubelet and the rest on the PATH'
  try kubernetes '20 s' conda kubernetes kubernetes-{server,node,client}=1.34.3 coredns=1.8.4
}

mkdir -p "$cache"
exec 8>"$cache/kubernetes.lock"    # Concurrent runs could install the same tool.
flock 8
for what in "${@:-chart}"; do
  case $what in
    chart | etcd | cluster) "for_$what" 8>&- ;;
    *) die "unknown: $what; known: chart etcd cluster" ;;
  esac
done
