#!/usr/bin/env bash
# Runs all tests. `make test` calls it, and `--help` lists the options. The code is in tests/runner.
set -euo pipefail
cd "$(dirname "$0")/.."
# The runner checks the prerequisites, but Python is one of them.
python3 -c 'import sys; sys.exit(sys.version_info < (3, 10))' 2>/dev/null || tests/servers/install.sh prerequisites
exec python3 -B -m tests.runner "$@"
