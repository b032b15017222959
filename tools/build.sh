#!/usr/bin/env bash
# Builds the everyday binary, and shows the progress with an estimate of the remaining time. `make build` calls it.
set -euo pipefail
cd "$(dirname "$0")/.."

# Cargo counts finished build steps, but the large crates come last. Entry N is the percentage of a first build's time
# that has passed when N × 5 % of the steps are done. The last entry leaves time for the last step, which is a long one.
time_at_step=(0 2 4 6 9 12 13 15 17 20 22 24 28 31 34 40 50 62 72 80 92)
# The CPU time of a first build on a typical machine. It gives the estimate until the real speed is known.
typical_cpu_seconds=1700

# Sets `progress` to the finished share of the build time, from 0 to 1000.
update_progress() { # DONE TOTAL
  local steps=$(($1 * 1000 / $2))
  local index=$((steps < 1000 ? steps / 50 : 19))
  local from=${time_at_step[index]} to=${time_at_step[index + 1]}
  progress=$((from * 10 + (to - from) * (steps - index * 50) / 5))
}

# Sets `finish_at` to the expected value of SECONDS at the end of the build, if there is a basis for an estimate.
update_estimate() {
  local gained=$((progress - first_progress))
  if ((gained >= 100)); then
    finish_at=$((SECONDS + (1000 - progress) * SECONDS / gained))
  elif ((first_progress < 100)); then
    finish_at=$((SECONDS + (1000 - progress) * typical_cpu_seconds / $(nproc) / 1000))
  else
    finish_at=''
  fi
}

# A terminal gets one line that is rewritten every second. A log gets a new line every 30 seconds.
show_status() {
  local interval=30
  [ ! -t 2 ] || interval=1
  ((SECONDS - shown_at >= interval)) || return 0
  shown_at=$SECONDS
  local text="Downloading dependencies"
  if [ -n "$crates" ]; then
    text="Building ax: step $step"
    if [ -n "$finish_at" ]; then
      local minutes=$(((finish_at - SECONDS + 30) / 60))
      if ((minutes > 1)); then text+=", about $minutes minutes left"; else text+=', about a minute left'; fi
    fi
    text+=" (compiling $crates)"
  fi
  if [ -t 2 ]; then printf '\r\e[K\e[?7l%s\e[?7h' "$text" >&2; else echo "$text" >&2; fi
}

clear_status() { [ ! -t 2 ] || printf '\r\e[K' >&2; }

# Reads cargo's output. Progress lines become the status; everything else, such as an error, is passed on.
follow_cargo() {
  local progress=0 first_progress=0 shown_at=0 crates='' step finish_at line='' part status started=''
  local bar='^ *Building \[.*\] +([0-9]+)/([0-9]+)(: (.*[^ ]))? *$'
  local routine='^ *(Compiling|Download(ing|ed)|Updating|Fetch|Building|Finished|Timing) |^ +$'
  while :; do
    status=0
    IFS= read -r -t 1 part || status=$?
    line+=$part
    if ((status == 0)); then
      line=${line//$'\e[K'/}
      if [[ $line =~ $bar ]]; then
        # The download does not count towards the speed, nor do steps that an earlier build has already done.
        [ -n "$started" ] || started=yes SECONDS=0 shown_at=0
        step="${BASH_REMATCH[1]} of ${BASH_REMATCH[2]}" crates=${BASH_REMATCH[4]:-$crates}
        update_progress "${BASH_REMATCH[1]}" "${BASH_REMATCH[2]}"
        ((SECONDS > 1)) || first_progress=$progress
        update_estimate
      elif [[ -n $line && ! $line =~ $routine ]]; then
        clear_status
        printf '%s\n' "$line" >&2
      fi
      line=''
    elif ((status <= 128)); then
      break # This is the end of the output. A larger status is a timeout.
    fi
    show_status
  done
  clear_status
}

if [ ! -e "${CARGO_TARGET_DIR:-target}/release/ax" ]; then
  echo "Building ax on $(nproc) cores. The first build compiles every dependency; later builds reuse them." >&2
fi
CARGO_TERM_COLOR=never CARGO_TERM_PROGRESS_WHEN=always CARGO_TERM_PROGRESS_WIDTH=160 \
  tools/cargo.sh build --locked --release --config tools/everyday.toml --timings -p ax 2>&1 | stdbuf -oL tr '\r' '\n' | follow_cargo
if ((SECONDS > 5)); then echo "Built ${CARGO_TARGET_DIR:-target}/release/ax in $((SECONDS / 60)) min $((SECONDS % 60)) s." >&2; fi
