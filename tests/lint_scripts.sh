#!/usr/bin/env bash
# Lints and type-checks the shell scripts, the Python code and the web UI's JavaScript.
set -euo pipefail
source "$(dirname "$0")/servers/common.sh"
cd "$(dirname "$0")/.."
tests/servers/install.sh linters
# SC2174: a mode is meant for the deepest folder only.
git ls-files '*.sh' .ci/run | xargs shellcheck -x -P SCRIPTDIR -s bash -S warning -e SC2174
git ls-files '*.py' | xargs "$linters/bin/ruff" check --no-cache --line-length 120
git ls-files '*.py' | PYTHONPATH=$linters xargs python3 -m mypy --strict --ignore-missing-imports --cache-dir /dev/null
tests/browser/run.sh lint
