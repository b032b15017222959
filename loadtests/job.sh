#!/usr/bin/env bash
# Runs a scenario as a Kubernetes Job against a Helm release, in kubectl's namespace. Needs helm, kubectl and jq.
#   loadtests/job.sh SCENARIO RELEASE [SETTING…]      as in loadtests/job.sh soak automatosx load.duration=20m
# Exit status: 0 thresholds met, 1 thresholds missed, 2 the clients fell behind, or an error. The Job keeps running if
# you interrupt this script.
set -euo pipefail
trap 'exit 2' ERR
cd "$(dirname "$0")"
scenario=${1:?a scenario: smoke, load, stress, spike, breakpoint, soak or failover} release=${2:?the name of a release}
shift 2
name=$release-loadtest

# The `helm test` pod has the release's image, address and CA, and the network policies allow its labels.
job=$(helm get hooks "$release" | kubectl create --dry-run=client -o json -f - | jq -es --arg name "$name" --arg file "$scenario.toml" '
  .[] | select(.kind == "Pod" and .metadata.labels["app.kubernetes.io/component"] == "test")
  | .spec.volumes += [{name: "loadtests", configMap: {name: $name}}]
  | .spec.containers[0] |= (
      .args = ["perf", "run", "/loadtests/people.toml", "/loadtests/\($file)", "--set=target.url=$(AX_SERVER)"]
        + ($ARGS.positional | map("--set=\(.)"))
      | .resources = {requests: {cpu: "500m", memory: "256Mi"}}
      | .volumeMounts += [{name: "loadtests", mountPath: "/loadtests", readOnly: true}])
  | {apiVersion: "batch/v1", kind: "Job", metadata: {name: $name},
     spec: {backoffLimit: 0, ttlSecondsAfterFinished: 86400, template: {metadata: {labels: .metadata.labels}, spec}}}
  ' --args "$@")

kubectl delete job,configmap "$name" --ignore-not-found --cascade=foreground
kubectl create configmap "$name" --from-file=people.toml,words.txt,"$scenario.toml"
kubectl create -f - <<<"$job"
until [ -n "$(kubectl get job "$name" -o 'jsonpath={.status.succeeded}{.status.failed}' || echo gone)" ]; do sleep 2; done
kubectl logs "job/$name"
status=$(kubectl get pods -l "job-name=$name" -o 'jsonpath={.items[0].status.containerStatuses[0].state.terminated.exitCode}')
exit "${status:-2}"
