#!/usr/bin/env bash
# Checks alerts, their tests, their runbooks, the example for Alertmanager, and the dashboards. Takes seconds, and needs
# no cluster.
set -euo pipefail
cd "$(dirname "$0")/../.."
alerts=(helm/automatosx/alerts/*.yaml)
runbooks=docs/runbooks

fail() { echo "$*" >&2; exit 1; }

# Every alert has a runbook that the index lists, and no runbook is left over.
names=$(sed -n 's/^ *- alert: //p' "${alerts[@]}" | sort -u)
for name in $names; do
  [ -e "$runbooks/$name.md" ] || fail "$name has no runbook: write $runbooks/$name.md"
  grep -q "]($name.md)" "$runbooks/README.md" || fail "$runbooks/README.md does not list $name"
done
for page in "$runbooks"/Ax*.md; do
  grep -qx "$(basename "$page" .md)" <<<"$names" || fail "$page belongs to no alert"
done

# The generated dashboards must be up to date.
dashboards=$(mktemp -d)
trap 'rm -r "$dashboards"' EXIT
helm/automatosx/dashboards/generate.py "$dashboards"
for file in "$dashboards"/*.json helm/automatosx/dashboards/*.json; do
  cmp -s "$dashboards/$(basename "$file")" "helm/automatosx/dashboards/$(basename "$file")" ||
    fail "$(basename "$file") is not what its source says: run helm/automatosx/dashboards/generate.py"
done

# Every metric in a rule or panel must be in the manual, which is checked against the source.
for metric in $(grep -ohP '(?<![\w:])(ax|process)_[a-z_]+(?![\w(])' "${alerts[@]}" helm/automatosx/dashboards/*.json | sort -u); do
  grep -qE "^\| \`($metric|$(sed -E 's/_(bucket|count|sum)$//' <<<"$metric"))\`" docs/reference/metrics.md || fail "there is no metric $metric"
done

hash promtool amtool 2>/dev/null || PATH=$PATH:$(tests/watch/watch.sh install)
promtool check rules "${alerts[@]}" >/dev/null
promtool test rules tests/watch/alerts_test.yaml
tests/watch/panels.py rules >"$dashboards/queries.yaml"
promtool check rules "$dashboards/queries.yaml" >/dev/null

amtool check-config "$runbooks/alertmanager.yaml" >/dev/null
for severity in page ticket; do
  amtool config routes test --config.file="$runbooks/alertmanager.yaml" --verify.receivers="${severity}s" \
    severity="$severity" >/dev/null 2>&1 || fail "alertmanager.yaml sends no ${severity}s to ${severity}s"
done
