#!/usr/bin/env bash
# Runs llama.cpp's server with a small model on 127.0.0.1:PORT. The server is ready when /health returns 200.
#
#   model_server.sh embeddings PORT   all-MiniLM-L6-v2 at /v1/embeddings: 384 dimensions, up to 512 tokens per input
#   model_server.sh chat PORT         SmolLM2 at /v1/chat/completions and /v1/messages: 8192 tokens of context
#
# The first run installs llama.cpp and the model into the cache, and needs micromamba and pip.
# Set LLAMA_ARG_THREADS to use more than one thread, and LLAMA_API_KEY to require an API key.
set -euo pipefail
source "$(dirname "$0")/../servers/common.sh"

llama_version=9222
converter_packages=(gguf==0.19.0 huggingface-hub==2.9.0 numpy==2.4.6 safetensors==0.8.0)
llama_server=$cache/llama.cpp-$llama_version/bin/llama-server

# SmolLM2's own template omits tools, and llama.cpp derives its tool call parser and grammar from the template.
# The model is too small to call a tool without examples, so this template adds three calls of the request's first tool.
chat_template=$(cat <<'JINJA'
{%- for message in messages %}
  {%- if tools and loop.index0 == (1 if messages[0].role == 'system' else 0) %}
    {{- '<|im_start|>system\nYou can call these tools:' }}
    {%- for tool in tools %}{{ '\n' }}{{ tool.function | tojson }}{% endfor %}
    {{- '<|im_end|>\n' }}
    {%- set example = tools[0].function %}
    {%- for question, word in [['Where is main?', 'main'], ['How does login work?', 'login'], ['Explain the cache.', 'cache']] %}
      {{- '<|im_start|>user\n' + question + '<|im_end|>\n<|im_start|>assistant\n' }}
      {{- '<tool_call>\n{"name": "' + example.name + '", "arguments": {' }}
      {%- for key in example.parameters.required or [] %}"{{ key }}": "{{ word }}"{{ '' if loop.last else ', ' }}{% endfor %}
      {{- '}}\n</tool_call><|im_end|>\n<|im_start|>user\nResult: lib/' + word + '.c\nSummarize the result.<|im_end|>\n' }}
      {{- '<|im_start|>assistant\nThe code is in lib/' + word + '.c.<|im_end|>\n' }}
    {%- endfor %}
  {%- endif %}
  {%- if message.role == 'tool' %}
    {{- '<|im_start|>user\nResult: ' + message.content + '\nSummarize the result.' }}
  {%- else %}
    {{- '<|im_start|>' + message.role + '\n' }}{{ message.content or '' }}
  {%- endif %}
  {%- for call in message.tool_calls or [] %}
    {{- '<tool_call>\n{"name": "' + call.function.name + '", "arguments": ' }}
    {{- call.function.arguments | tojson }}{{ '}\n</tool_call>' }}
  {%- endfor %}
  {{- '<|im_end|>\n' }}
{%- endfor %}
{%- if add_generation_prompt %}{{ '<|im_start|>assistant\n' }}{% endif %}
JINJA
)

usage() { die 'usage: model_server.sh embeddings|chat PORT'; }

install_server() {
  say "installing llama.cpp $llama_version (about 20 s, 1 GB on disk) to ${llama_server%/bin/*}"
  from_conda "${llama_server%/bin/*}" "llama.cpp=$llama_version=cpu*" || die 'cannot install llama.cpp; it needs micromamba'
}

install_model() {
  say "downloading and converting $repository (about 1 min) to $model"
  local part=$model.part
  rm -rf "$part"
  python3 -m pip install -q --no-compile --only-binary :all: --target "$part" "${converter_packages[@]}"
  HF_HUB_DISABLE_PROGRESS_BARS=1 PYTHONPATH=$part \
    python3 "$(dirname "$0")/model_to_gguf.py" "$repository" "$revision" "$part/model.gguf"
  mv "$part/model.gguf" "$model"
  rm -rf "$part"
}

[[ $# = 2 && $2 =~ ^[0-9]+$ ]] || usage
case $1 in
  embeddings)
    repository=sentence-transformers/all-MiniLM-L6-v2 revision=1110a243fdf4706b3f48f1d95db1a4f5529b4d41
    flags=(--embeddings --ctx-size 512 --batch-size 512 --ubatch-size 512)
    ;;
  chat)
    repository=HuggingFaceTB/SmolLM2-135M-Instruct revision=12fd25f77366fa6b3b4b768ec3050bf629380bac
    flags=(--ctx-size 8192 --temp 0 --jinja --chat-template "$chat_template")
    ;;
  *) usage ;;
esac
model=$cache/${repository#*/}-${revision:0:12}.gguf

if [ ! -x "$llama_server" ] || [ ! -e "$model" ]; then
  mkdir -p "$cache"
  {
    flock 9
    [ -x "$llama_server" ] || install_server
    [ -e "$model" ] || install_model
  } 9>"$cache/install.lock"
fi

# llama.cpp's threads spin while they wait for each other, which wastes CPU time on a busy machine.
export LLAMA_ARG_THREADS=${LLAMA_ARG_THREADS:-1}
exec "$llama_server" --model "$model" --alias "$repository" --host 127.0.0.1 --port "$2" \
  --parallel 1 --cache-ram 0 --no-webui "${flags[@]}"
