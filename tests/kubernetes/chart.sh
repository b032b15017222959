#!/usr/bin/env bash
# Checks the Helm chart without a cluster: lints, unit tests, its README, and the rendered manifests against the schemas
# of three Kubernetes versions. A check whose tool is missing is reported as skipped.
set -euo pipefail
source "$(dirname "$0")/tools.sh"
"$here/install.sh"

root=$(cd "$here/../.." && pwd)
chart=$root/helm/automatosx
# The newest build of ax, if there is one.
builds=${CARGO_TARGET_DIR:-$root/target}
ax=${AX_BIN:-$({ find "$builds" -maxdepth 2 -name ax -type f -printf '%T@ %p\n' 2>/dev/null || true; } | sort -rn | sed -n '1s/^[^ ]* //p')}
# What to render: the defaults, every example, and everything switched on in both modes.
cases=("" "$chart/examples/trial.yaml" "$chart/examples/cluster.yaml" "$here/values/standalone.yaml" "$here/values/cluster.yaml"
  "$chart/examples/quorum.yaml" "$chart/examples/proxy.yaml" "$here/values/edge.yaml"
  "$chart/examples/cluster.yaml,$chart/examples/standby.yaml")
# Custom resources, for which Kubernetes has no schema.
foreign=ServiceMonitor,PrometheusRule,ScaledObject,HTTPRoute,BackendTLSPolicy
work=$(mktemp -d)
trap 'rm -r "$work"' EXIT

# `needs TOOL...` reports a skipped check and returns false if a tool is missing.
needs() {
  local tool
  for tool in "$@"; do
    has "$tool" || [ -e "$tool" ] || { echo "skipped: ${FUNCNAME[1]}, without $(basename "$tool")"; return 1; }
  done
}

lint() {
  needs helm || return 0
  local values
  for values in "${cases[@]}"; do helm lint --strict --quiet "$chart" ${values:+--values "$values"}; done
}

unit_tests() {
  needs helm-unittest || return 0
  helm-unittest --strict "$chart"
}

manifests() {
  needs helm kubeconform "$schemas" || return 0
  local version values
  for version in "${versions[@]}"; do
    for values in "${cases[@]}"; do
      helm template test "$chart" --kube-version "$version" ${values:+--values "$values"}
      echo ---
    done >"$work/$version.yaml"
    kubeconform -strict -summary -skip "$foreign" -schema-location "$schemas/$version/{{.ResourceKind}}{{.KindSuffix}}.json" \
      "$work/$version.yaml" "$chart/examples/trial-backends.yaml"
  done
}

# The schema must list the manual's settings, and ax must accept the rendered configuration.
settings() {
  python3 "$here/settings.py" "$root/docs/reference/configuration.md" "$chart/values.schema.json"
  needs helm "${ax:-ax}" || return 0
  local values
  for values in "${cases[@]}"; do
    helm template test "$chart" --show-only templates/config.yaml ${values:+--values "$values"} |
      sed -n '/^  ax\.toml: |$/,/^---$/{s/^    //p}' >"$work/ax.toml"
    AX_CLUSTER__ADMIN_TOKEN=long-enough-for-sign-in "$ax" config check --config "$work/ax.toml" >/dev/null
  done
}

# A parent chart passes its condition, `enabled`, to the schema of this chart.
subchart() {
  needs helm || return 0
  local parent=$work/parent
  mkdir -p "$parent/charts"
  cp -r "$chart" "$parent/charts"
  echo '{apiVersion: v2, name: parent, version: 1.0.0, dependencies: [{name: automatosx, version: "*", condition: automatosx.enabled}]}' \
    >"$parent/Chart.yaml"
  helm template test "$parent" --set automatosx.enabled=true | grep -c '^kind: StatefulSet' >/dev/null
  helm template test "$parent" --set automatosx.enabled=false >"$work/disabled.yaml"
  ! grep '^kind:' "$work/disabled.yaml" || { echo 'a disabled subchart renders objects'; return 1; }
}

readme() {
  needs helm-docs || return 0
  diff "$chart/README.md" <(helm-docs --dry-run --sort-values-order file --chart-search-root "$chart" --log-level warning) ||
    { echo 'the README of the chart is stale: helm-docs -s file -c helm'; return 1; }
}

release() {
  local workflows=$root/.github/workflows job
  for job in ci nightly; do
    if ! { grep -q '^  workflow_call:' "$workflows/$job.yml" && grep -q "uses: ./.github/workflows/$job.yml" "$workflows/release.yml" &&
      grep -q "needs: .*$job" "$workflows/release.yml"; }; then
      echo "a release does not wait for $job.yml"
      return 1
    fi
  done
  ! grep 'helm package.* --version' "$workflows/release.yml" || { echo 'a release overrides the version of the chart'; return 1; }
  [ "$(grep -c 'uses: actions/attest@' "$workflows/release.yml")" = "$(grep -c "if: env.ATTEST == 'true'" "$workflows/release.yml")" ] ||
    { echo 'a release attests without checking ATTEST, which fails in a private repository'; return 1; }
  needs helm || return 0
  python3 "$here/release.py" "$chart" "$root/.github/check_chart.sh"
}

for check in lint settings unit_tests manifests subchart readme release; do
  echo "== $check"
  "$check"
done
