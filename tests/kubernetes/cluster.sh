#!/usr/bin/env bash
# Installs the Helm chart on real Kubernetes in both modes, and runs operator tasks under the load of `ax drill`. It needs root,
# and takes several minutes. After a failure, it prints the location of the Kubernetes and pod logs.
#
#   cluster.sh [standalone|declared|keys|cluster]...      AX_BIN names the `ax` to test
set -euo pipefail
source "$(dirname "$0")/tools.sh"

root=$(cd "$here/../.." && pwd)
chart=$root/helm/automatosx
ax_bin=${AX_BIN:-${CARGO_TARGET_DIR:-$root/target}/release/ax}
if [ -z "${AX_IN_NODE:-}" ]; then
  "$here/install.sh" cluster
  "$servers_dir/install.sh" etcd kafka s3
  nice python3 "$here/images.py" "$tools/images" "$kafka_jars" "$versitygw"
  nice "$root/services/ax/package/image.sh" "$ax_bin" "$tools/images"
  exec "$here/node.sh" "$tools/images" "$0" "$@"
fi

source "$root/tests/cluster/load.sh"

k() { kubectl -n test "$@"; }
address() { k get service "$1" -o 'jsonpath={.spec.clusterIP}'; }
step() { printf '\n== %s\n' "$*"; }

# `finds SERVICE WORD [FILES]` waits for a complete response with FILES files (default: 1). On a timeout, it prints the
# last response.
finds() {
  local deadline=$((SECONDS + 150)) answer
  until answer=$(curl -sS -m 5 "http://$(address "$1")/api/v1/search?q=$2" 2>&1) &&
    jq -e ".summary | .num_files == ${3:-1} and .partial == false" <<<"$answer" >/dev/null; do
    [ $SECONDS -lt $deadline ] || { echo "$2 is not in ${3:-1} files: $answer"; return 1; }
    sleep 0.2
  done
  echo "files with $2: ${3:-1}"
}

# `searching SERVICE COMMAND...` runs a command during pushes and reads of every kind. It fails if any request fails or
# is wrong.
searching() { under_load "http://$(address "$1")" "$repository" "${@:2}"; }

# The previous version of the chart, or the current chart if the git history has none.
previous_chart() {
  local changed
  if changed=$(git -C "$root" log -1 --format=%H -G'^version:' -- helm/automatosx/Chart.yaml 2>/dev/null) &&
    git -C "$root" cat-file -e "$changed^:helm/automatosx/Chart.yaml" 2>/dev/null; then
    git -C "$root" archive "$changed^" helm/automatosx | tar -x -C "$AX_IN_NODE"
    echo "$AX_IN_NODE/helm/automatosx"
  else
    say 'this clone has no earlier chart: upgrading from the present one'
    echo "$chart"
  fi
}
# Both charts get the same image. This makes the upgrade replace all pods, as a new image would.
previous=(--set pods.annotations.release=previous)

# `replacing COMMAND...` runs a command, and fails unless it replaces every pod of the chart, except those of Jobs.
replacing() {
  local before
  before=$(pods)
  "$@" || return
  ! pods | grep -Fx "$before" || { echo 'these pods were not replaced'; return 1; }
}
pods() {
  k get pods -l 'app.kubernetes.io/instance in (solo, automatosx),!job-name' -o json |
    jq -r '.items[].metadata | select(.deletionTimestamp | not) | "\(.name) \(.uid)"'
}

# A git server with a repository, in a volume that this script writes to as well.
repositories() {
  repository=$AX_IN_NODE/volumes/1/demo
  create_repository "$repository"
  push "$repository" anchorword
  k apply -f "$here/git.yaml" >/dev/null
  k rollout status deployment/git --timeout=60s
}

# An upgrade without any values would keep those from before.
upgrade_solo() { helm upgrade solo "$chart" --namespace test --reset-values --wait --timeout 3m "$@"; }
upgrade_solo_under_load() { searching solo-automatosx upgrade_solo || echo '(one pod: some failures are expected)'; }

standalone() {
  step 'standalone: the chart with nothing set, in its previous version'
  helm install solo "$(previous_chart)" "${previous[@]}" --namespace test --wait --timeout 3m >/dev/null
  # The Service starts routing shortly after the pod is ready.
  curl -fsS --retry 10 --retry-all-errors "http://$(address solo-automatosx)/" | grep -o '<title>.*</title>'
  k exec solo-automatosx-0 -- /usr/bin/ax repos add git://git/demo --history all --wait
  finds solo-automatosx anchorword

  step 'standalone: upgrade'
  replacing upgrade_solo_under_load
  helm status solo --namespace test -o json | jq -e '.version == 2 and .info.status == "deployed"' >/dev/null
  finds solo-automatosx anchorword
  helm test solo --namespace test | grep Phase

  step 'standalone: uninstall and install again'
  helm uninstall solo --namespace test --wait >/dev/null
  helm install solo "$chart" --namespace test --wait --timeout 3m >/dev/null
  finds solo-automatosx anchorword

  step 'standalone: HTTPS, for the client in the pod and for the load test'
  certificate solo-automatosx.test.svc
  upgrade_solo --set certificates.query.existingSecret=page,certificates.query.ca=ca.crt >/dev/null
  k exec statefulset/solo-automatosx -c ax -- ax search anchorword
  "$root/loadtests/job.sh" smoke solo
  helm uninstall solo --namespace test --wait >/dev/null
}

declared() {
  # A connection ignores manually added repositories, so it needs a separate repository.
  local repository=$AX_IN_NODE/volumes/1/listed values=$AX_IN_NODE/declared.json generated key
  git init -q --bare --initial-branch=main "$repository"
  push "$repository" listedword
  generated=$("$ax_bin" keys generate ci --scope admin --json)
  key=$(jq -r .key <<<"$generated")
  jq '{keys: .keys, connections: {few: {kind: "list", urls: ["git://git/listed"]}}}' <<<"$generated" >"$values"

  step 'declared: a key and a connection are applied'
  helm install solo "$chart" --namespace test --values "$values" --wait --timeout 3m >/dev/null
  finds solo-automatosx listedword
  removal_says "$key" AX-H002    # The key is valid, but a declared connection can only be removed from the values.

  step 'declared: taken out, they go'
  replacing upgrade_solo
  finds solo-automatosx listedword 0    # after a minute
  removal_says "$key" AX-A014
  helm uninstall solo --namespace test --wait >/dev/null
}

# `removal_says KEY CODE` asks to remove the connection, and fails unless it is refused with that code.
removal_says() {
  local answer
  answer=$(curl -sS -m 10 -X DELETE -H "Authorization: Bearer $1" "http://$(address solo-automatosx)/api/v1/connections/few")
  grep -o "$2" <<<"$answer" || { echo "not $2: $answer"; return 1; }
}

keys() {
  local key pod
  step 'keys: the job, the test and the client in the pod get in, and nobody else'
  helm install locked "$chart" --namespace test --values "$here/values/declared.yaml" --set signIn=keys \
    --set 'networkPolicy.monitoring[0].ipBlock.cidr=0.0.0.0/0' --wait --timeout 3m >/dev/null
  helm test locked --namespace test | grep Phase
  key=$(k exec locked-automatosx-0 -- /usr/bin/ax keys create test --repo '**' --json | jq -r .secret)
  pod=$(k get pod locked-automatosx-0 -o 'jsonpath={.status.podIP}')
  answers 200 -H "Authorization: Bearer $key" "http://$pod:7080/api/v1/search?q=anchorword"
  answers 401 "http://$pod:7080/api/v1/search?q=anchorword"
  answers 401 "http://$pod:7080/metrics"
  answers 200 "http://$pod:7087/metrics"

  step 'keys: an upgrade that forgets them is refused'
  { helm upgrade locked "$chart" --namespace test --reset-values 2>&1 || true; } | grep 'this release has sign-in'
  helm uninstall locked --namespace test --wait >/dev/null
}

# `answers STATUS ARGUMENT...` fails unless curl gets that status.
answers() {
  local status
  status=$(curl -sS -m 10 -o /dev/null -w '%{http_code}' "${@:2}")
  echo "$status ${*: -1}"
  [ "$status" = "$1" ]
}

# `certificate NAME` makes the secret `page`, as cert-manager would.
certificate() (
  cd "$AX_IN_NODE/pki"
  new=(openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes)
  "${new[@]}" -keyout ca.key -out ca.crt -subj /CN=authority 2>/dev/null
  "${new[@]}" -keyout tls.key -out tls.crt -subj /CN=page -CA ca.crt -CAkey ca.key \
    -addext "subjectAltName=DNS:$1" -addext basicConstraints=CA:false 2>/dev/null
  k create secret generic page --from-file=ca.crt,tls.crt,tls.key >/dev/null
)

# `mitigate ALERT` runs the helm command of a runbook, with `ax` defined as in the runbooks.
mitigate() { CHART=$chart bash -ec "$(grep '^helm ' "$root/docs/runbooks/$1.md" || echo false)"; }
eval "$(grep '^ax() ' "$root/docs/runbooks/README.md")"

# Query nodes get a setting with which they cannot start.
break_and_roll_back() {
  helm upgrade automatosx "$chart" --reuse-values --set config.query.ranking_file=/missing &&
    timeout 120 bash -c 'until kubectl logs automatosx-query-2 2>&1 | grep /missing; do sleep 1; done' &&
    mitigate AxSearchErrors
}

scale_out() {
  mitigate AxSearchSlow && mitigate AxPushesLate &&
    k wait statefulset/automatosx-query deployment/automatosx-indexer --for='jsonpath={.status.readyReplicas}=4' --timeout=3m
}

# `release COMMAND VALUE...` installs or upgrades the cluster.
release() {
  local command=$1 from=$2
  shift 2
  helm "$command" automatosx "$from" --namespace test --values "$from/examples/trial.yaml" --values "$here/values/declared.yaml" \
    --set query.replicas=3 --wait --timeout 5m "$@"
}

# The API server copies the zone from the node to the pod, and the chart passes it on.
pods_have_zone() {
  local workload
  for workload in statefulset/automatosx-{query,ingest} deployment/automatosx-{indexer,coordinator}; do
    k exec "$workload" -c ax -- ax config show | grep -x 'zone = "zone-a"' || { echo "$workload has no zone"; return 1; }
  done
}

cluster() {
  local service=automatosx server
  step 'cluster: install the previous version, with a declared repository'
  k apply -f "$chart/examples/trial-backends.yaml" >/dev/null
  for server in kafka etcd s3; do k rollout status "statefulset/trial-$server" --timeout=3m; done
  # The schema of that chart may lack `history`, although its templates pass the setting on.
  release install "$(previous_chart)" "${previous[@]}" --skip-schema-validation >/dev/null
  finds $service anchorword

  step 'cluster: upgrade, with values from before there was signIn'
  searching $service replacing release upgrade "$chart" --set signIn=null
  helm test automatosx --namespace test | grep Phase
  pods_have_zone
  step 'cluster: change a setting'
  searching $service replacing release upgrade "$chart" --set config.query.timeout_ms=9000
  ax config show | grep -x 'timeout_ms = 9000'
  step 'cluster: roll a bad setting back'
  searching $service break_and_roll_back
  step 'cluster: delete the pod of a query node'
  searching $service bash -c "kubectl -n test delete pod $service-query-0 && kubectl -n test rollout status statefulset/$service-query --timeout=3m"
  step 'cluster: delete the pod of an ingest process'
  searching $service bash -c "kubectl -n test delete pod $service-ingest-0 && kubectl -n test rollout status statefulset/$service-ingest --timeout=3m"
  step 'cluster: scale out'
  searching $service scale_out
  push "$repository" laterword
  finds $service laterword
  step 'cluster: scale in'
  searching $service release upgrade "$chart" --reuse-values --set query.replicas=2,indexer.replicas=1

  step 'cluster: uninstall, and install again on the same bucket'
  helm uninstall automatosx --namespace test --wait >/dev/null
  release install "$chart" --set repositories=null >/dev/null
  finds $service anchorword
  finds $service laterword

  step 'cluster: declare the repository again, and no more'
  release upgrade "$chart" >/dev/null
  release upgrade "$chart" --set repositories=null >/dev/null
  finds $service anchorword 0
  step 'cluster: a rollback brings it back'
  mitigate AxRoleMissing
  finds $service anchorword

  # This runs last, because its result is invalid on a busy machine.
  step 'cluster: the load test as a Job'
  "$root/loadtests/job.sh" smoke automatosx
}

# The last log lines of the pods, for diagnosing a failure.
keep_logs() {
  k get pods -o wide
  k get events --sort-by=.lastTimestamp | tail -n 20
  local pod
  for pod in $(k get pods -o name); do k logs "$pod" --all-containers --prefix >"$AX_IN_NODE/log/${pod#pod/}" 2>&1 || true; done
}

# The image is tagged as a local build, but the chart expects a release tag.
version=$(sed -n 's/^appVersion: *//p' "$chart/Chart.yaml")
ctr -a "$AX_IN_NODE/containerd.sock" -n k8s.io images tag "docker.io/library/automatosx:$version" \
  "$(sed -n 's/^  repository: *//p' "$chart/values.yaml"):$version" >/dev/null
kubectl create namespace test
kubectl config set-context --current --namespace=test >/dev/null
kubectl label namespace test pod-security.kubernetes.io/enforce=restricted >/dev/null
trap '[ $? = 0 ] || keep_logs' EXIT
repositories
[ $# -gt 0 ] || set -- standalone declared keys cluster
for mode in "$@"; do "$mode"; done
