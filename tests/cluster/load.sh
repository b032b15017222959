#!/usr/bin/env bash
# Runs commands under the load of `ax drill`, while a repository receives pushes. Source this file after setting `ax_bin`.

test_git() { git -c user.name=test -c user.email=test@example.org -c init.defaultBranch=main "$@"; }

# `commit_file REPOSITORY PATH TEXT` pushes one file to a bare repository.
commit_file() {
  local work
  work=$(mktemp -d)
  test_git clone -q "$1" "$work" 2>/dev/null
  mkdir -p "$(dirname "$work/$2")"
  printf '%b\n' "$3" >"$work/$2"
  git -C "$work" add .
  test_git -C "$work" commit -qm "Write $2"
  git -C "$work" push -q origin HEAD:main
  rm -rf "$work"
}

# `push REPOSITORY WORD` adds a file that contains the word.
push() { commit_file "$1" "$2.txt" "$2"; }

# `create_repository PATH` creates a bare repository with one function, which has a caller and a changed signature.
create_repository() {
  test_git init -q --bare "$1"
  commit_file "$1" README 'A shop.'
  commit_file "$1" shop/billing.py 'def charge_card(amount):\n    return amount\n\n\nFEE = charge_card(1)'
  commit_file "$1" shop/checkout.py 'from shop.billing import charge_card\n\ncharge_card(20)'
  commit_file "$1" shop/billing.py 'def charge_card(amount, tip):\n    return amount + tip\n\n\nFEE = charge_card(1, 0)'
}

# `push_while PID REPOSITORY` changes a file every two seconds, so that mirrors and shards keep changing.
push_while() {
  while [ -n "$2" ] && kill -0 "$1" 2>/dev/null; do
    commit_file "$2" counter.txt "$EPOCHREALTIME"
    sleep 2
  done
}

# `under_load SERVER REPOSITORY COMMAND...` fails if the command fails, or if any read fails or is wrong meanwhile.
# REPOSITORY receives the pushes, unless it is empty.
# shellcheck disable=SC2154 # the caller sets ax_bin
under_load() {
  local server=$1 repository=$2 folder load pusher status=0 deadline=$((SECONDS + 120))
  local drill=("$ax_bin" drill load --server "$1" --require-all)
  shift 2
  folder=$(mktemp -d)
  # The history and the symbols are indexed after the text.
  until "${drill[@]}" --duration 1ms >"$folder/report" 2>&1; do
    [ $SECONDS -lt $deadline ] || { echo "$server does not serve every read:"; cat "$folder/report"; rm -r "$folder"; return 1; }
    sleep 1
  done
  "${drill[@]}" --duration 20m --json >"$folder/report" 2>"$folder/progress" &
  load=$!
  until grep -qs 'the load is running' "$folder/progress" || ! kill -0 $load 2>/dev/null; do sleep 0.1; done
  push_while $load "$repository" &
  pusher=$!
  "$@" >"$folder/command" 2>&1 || { cat "$folder/command"; status=1; }
  sleep 5 # Catch delayed failures, and send every read once more.
  kill $load || { echo 'the load ended before the command did'; status=1; }
  wait $load || { cat "$folder/progress"; status=1; }
  wait $pusher || { echo 'a push failed'; status=1; }
  summarise_load "$folder/report" || status=1
  rm -r "$folder"
  return $status
}

# Prints the totals of a report. Fails if a read was never sent, or was not compared with its first response.
summarise_load() {
  jq -r '[.searches_during, .reads.requests[]] |
    "\(map(.count) | add) requests, \(map(.failed) | add) failed, \(map(.wrong) | add) wrong, slowest \(map(.slowest_ms) | max) ms"' "$1"
  jq -e '.reads | (.file_changed | not) and all(.requests[]; .count > 0)' "$1" >/dev/null ||
    { echo 'not every read was checked'; return 1; }
}
