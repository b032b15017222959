# Source this file to install the plugin toolchains into the cache and add them to the PATH. Each function fails if its
# packages are unavailable.
source "$(dirname "${BASH_SOURCE[0]}")/../servers/common.sh"
templates=$(realpath "$(dirname "${BASH_SOURCE[0]}")/../../libs/plugin-cli/templates")
guests=$cache/guests
# Plugins share their compiled dependencies, and do not inherit this project's build settings.
export CARGO_TARGET_DIR=$guests/target

has_wasm_target() { [ -d "$(rustc --print target-libdir --target wasm32-unknown-unknown 2>/dev/null)" ]; }

need_rust() {
  has_wasm_target && return
  [ -d "$guests/rust" ] || timeout 60 rustup target add wasm32-unknown-unknown >/dev/null 2>&1 ||
    micromamba create -y -q -p "$guests/rust" -c conda-forge rust=1.96.0 rust-std-wasm32-unknown-unknown=1.96.0 >/dev/null 2>&1
  [ ! -d "$guests/rust" ] || PATH=$guests/rust/bin:$PATH
  has_wasm_target
}

need_python() {
  [ -x "$guests/python/bin/pip" ] || { "$servers_dir/install.sh" venv && python3 -m venv "$guests/python"; } || return
  "$guests/python/bin/pip" install --quiet --disable-pip-version-check -r "$templates/requirements.txt" || return
  PATH=$PATH:$guests/python/bin
}

need_javascript() {
  mkdir -p "$guests/javascript" && cp "$templates/javascript.json" "$guests/javascript/package.json"
  npm install --silent --prefix "$guests/javascript" || return
  PATH=$PATH:$guests/javascript/node_modules/.bin
}
