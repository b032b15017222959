#!/usr/bin/env bash
# Checks reranking and both chat protocols against llama.cpp's server. It does not measure the quality of answers.
#
#   AX_BIN=target/release/ax tests/integrations/models.sh
#
# The default token budget is too small for tools. Set AX_MODELS__ANSWER_BUDGET=12000 to send them, which is slower.
set -euo pipefail
source "$(dirname "$0")/common.sh"
chat_port=$((port + 1)) question='where do we retry a failed request?'

start_model() { # KIND PORT
  start "$1" "$root/tests/integrations/model_server.sh" "$1" "$2"
  model_pid=$started
  eventually 900 "the $1 server is ready" curl -fsS "http://127.0.0.1:$2/health"
}

serve_shop() {
  start_ax --repo "shop=$work/shop"
  eventually 120 'the repository is indexed' finds sym:retry_request
}

# Prints the number of files, of similarity signals, and of notes about a fallback.
count_signals() { # QUESTION
  curl -fsS --get "$AX_SERVER/api/v1/search" --data-urlencode "q=type:question $1" -d explain=true -d timeout=60s | tee search.log |
    jq -c '[.files, [.files[].signals[] | select(.name == "similarity")],
      [.summary.advice[]? | select(.text | contains("ranked by their words only"))]] | map(length)'
}

need micromamba
mkdir shop
printf 'def retry_request(request):\n    while request.failed():\n        request.send()\n' >shop/retry.py
printf 'def log_request(request):\n    print(request.url, request.failed())\n' >shop/log.py
cat >ax.toml <<TOML
[models]
embeddings_url = "http://127.0.0.1:$port/v1"
embeddings_model = "all-MiniLM-L6-v2"
embeddings_timeout_ms = 60000
chat_url = "http://127.0.0.1:$chat_port/v1"
chat_model = "SmolLM2"
answer_budget = 2000
answer_timeout_seconds = 900
TOML

start_model embeddings "$port"
serve_shop
expect 'both files are reranked' '[2,2,0]' "$(count_signals "$question")"
kill "$model_pid"
wait "$model_pid" || true
# The first question's embedding is cached, so use another question.
expect 'without the server, results have a note and are not reranked' '[2,0,1]' "$(count_signals 'how is a failed request logged?')"
stop_ax

start_model chat "$chat_port"
for api in openai anthropic; do
  AX_MODELS__CHAT_API=$api serve_shop
  "$AX_BIN" ask --json "$question" >"$api.log"
  expect "the $api answer has text" true "$(jq -s 'any(.type == "text")' "$api.log")"
  expect "the $api answer ends in done" 'done' "$(jq -rs last.type "$api.log")"
  jq -c 'select(.type == "step" or .type == "done")' "$api.log"
  stop_ax
done
