#!/usr/bin/env bash
# Reviews a real breaking change: Werkzeug 3.0.0 removed `url_quote`, which Flask 2.2.2 imports. The sources come from PyPI.
#
#   AX_BIN=target/release/ax tests/integrations/review.sh
#
# Set SARIF_SCHEMA to the absolute path of sarif-schema-2.1.0.json to validate the SARIF report. This needs Python's jsonschema.
set -euo pipefail
source "$(dirname "$0")/common.sh"
export GIT_CONFIG_GLOBAL=/dev/null

commit_release() { # PACKAGE VERSION
  python3 -m pip download -q --no-deps --no-binary "$1" --dest "sdist-$1-$2" "$1==$2"
  git -C "$1" rm -rq --ignore-unmatch .
  tar -xzf "sdist-$1-$2"/*.tar.gz -C "$1" --strip-components 1 --no-same-owner
  git -C "$1" add .
  git -C "$1" -c user.name=Ada -c user.email=ada@example.org commit -qm "Release $2"
}

is_indexed() { # REPOSITORY
  local version
  version=$(curl -fsS "$AX_SERVER/api/v1/repos/$1" | jq -er '.progress | select(.phase == "done") | .version') &&
    curl -fsS "$AX_SERVER/api/v1/symbols?q=x&wait_for=$version" | jq -e '.summary.partial | not'
}

check_review() { # DESCRIPTION
  local status=0 review=("$AX_BIN" review --repo werkzeug next~..next --timeout 5m)
  "${review[@]}" --json --check >report.json || status=$?
  expect "$1, --check fails" 1 $status
  expect "$1, Flask's use of url_quote is reported" flask:src/flask/app.py "$(jq -r '
    [.interface_changes[] | select(.name == "url_quote" and .change == "removed") | .callers[] | "\(.repo):\(.path)"]
    | unique | join(" ")' report.json)"
  "${review[@]}" --format sarif >report.sarif
  expect "$1, SARIF names url_quote" true "$(jq 'any(.runs[].results[]; .message.text | contains("url_quote"))' report.sarif)"
  [ -z "${SARIF_SCHEMA:-}" ] || python3 -W ignore -m jsonschema -i report.sarif "$SARIF_SCHEMA"
}

need git
python3 -m pip --version >/dev/null || skip 'pip is not installed'
git init -qb main flask
commit_release flask 2.2.2
git init -qb main werkzeug
commit_release werkzeug 2.3.8
git -C werkzeug checkout -qb next
commit_release werkzeug 3.0.0
git -C werkzeug checkout -q main

touch ax.toml
start_ax --repo "flask=$work/flask" --repo "werkzeug=$work/werkzeug"
for repo in flask werkzeug; do eventually 300 "$repo is indexed" is_indexed $repo; done
check_review 'before the merge'
git -C werkzeug merge -q next
eventually 120 'the merge is searchable' finds 'repo:werkzeug branch:main file:PKG-INFO "Version: 3.0.0"'
eventually 120 'the merge is indexed' is_indexed werkzeug
check_review 'after the merge'
