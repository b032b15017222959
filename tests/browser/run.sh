#!/usr/bin/env bash
# Tests the web UI in Chromium. AX_BIN is the `ax` binary that serves it.
#   run.sh test        the tests
#   run.sh lint        types and lints of the scripts
#   run.sh site DIR    links and accessibility of the static manual that `make docs` built
#   run.sh pictures    those of the README, over this repository
#   run.sh lighthouse  scores and times of the three main pages; needs Node.js 22
set -euo pipefail
cd "$(dirname "$0")/../.."
AX_BIN=$(realpath -m "${AX_BIN:-${CARGO_TARGET_DIR:-target}/debug/ax}")
export AX_BIN PATH=$PWD/tests/browser/node_modules/.bin:$PATH
tests/servers/install.sh browser
npm=(npm --prefix tests/browser --silent --no-audit --no-fund)
# The lints and the tests can start at the same time.
{
  flock 9
  [ tests/browser/node_modules -nt tests/browser/package-lock.json ] || "${npm[@]}" ci
} 9<tests/browser/package.json
case ${1:-test} in
  test)
    tests/servers/install.sh haproxy
    node --test --test-reporter="${REPORTER:-spec}" --test-concurrency=1 "${@:2}" tests/browser/*.test.js
    ;;
  lint) tsc -p tests/browser && oxlint --deny-warnings extension libs/web/assets tests/browser/*.js tools/docs/theme ;;
  site) node tests/browser/site.js "${@:2}" ;;
  pictures) node tests/browser/pictures.js ;;
  lighthouse)
    [ -n "${CHROMIUM:-}" ] || tests/servers/install.sh headless
    "${npm[@]}" install --no-save lighthouse@13.8.0
    CHROMIUM=${CHROMIUM:-$(command -v chromium-headless-shell)} node tests/browser/lighthouse.js
    ;;
  *) echo "run.sh: unknown: $1; known: test lint site pictures lighthouse" >&2; exit 2 ;;
esac
