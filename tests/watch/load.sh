#!/usr/bin/env bash
# Starts five concurrent searches and one commit every second, regardless of response times, until it is killed.
#
#   load.sh SERVER REPOSITORY
set -euo pipefail
server=$1 repository=$2
trap 'kill $(jobs -p)' EXIT

searches() {
  while sleep 1; do
    curl --parallel --parallel-immediate -m 5 "$server/api/v1/search?q=line+OR+99&cache=false&limit=[1-5]" &>/dev/null &
  done
}

commits() {
  cd "$repository"
  for ((number = 0; ; number++)); do
    echo "line $number" >>"file-$((number % 16)).txt"
    git add -A
    git -c user.name=drill -c user.email=drill@localhost commit -qm "$number"
    sleep 1
  done
}

searches &
commits
