#!/usr/bin/env bash
# Checks that the permissions in modules/aws are sufficient. It exercises a cluster in which each role has only those
# permissions, and fails if the S3 server denies a request. Takes about two minutes.
#   AX_BIN=target/release/ax tests/terraform/rights.sh
set -euo pipefail
source "$(dirname "$0")/providers.sh"
source "$here/../servers/common.sh"   # for $versitygw
root=$(cd "$here/../.." && pwd)
ax=$(realpath "${AX_BIN:-${CARGO_TARGET_DIR:-$root/target}/release/ax}")
[ -x "$ax" ] || fail "there is no $ax; AX_BIN names another"
"$root/tests/servers/install.sh" etcd kafka s3
port=${AX_RIGHTS_PORT:-18100}         # the first of several consecutive ports
address() { echo "127.0.0.1:$((port + $1))"; }
s3=http://$(address 0)

# `await WHAT COMMAND...` repeats a command until it succeeds. If a process has exited, its log has the reason.
await() {
  local what=$1 deadline=$((SECONDS + 120))
  shift
  until "$@" >/dev/null 2>&1; do
    [ $SECONDS -lt $deadline ] || { tail -n 5 "$work"/*.log >&2; fail "$what did not come within two minutes"; }
    sleep 0.2
  done
}

# The S3 server has a user for each role, and the policies of the mocked roles of IAM.
buckets=$work/buckets
mkdir -p "$buckets/code" "$work/users"
export ROOT_ACCESS_KEY=root ROOT_SECRET_KEY=root-secret
"$versitygw" --port "$(address 0)" --health /health --iam-dir "$work/users" --access-log "$work/requests" --keep-alive \
  posix "$buckets" >"$work/s3.log" 2>&1 &
await 'the S3 server' curl -fsS "$s3/health"
for role in coordinator indexer ingest query; do
  "$versitygw" admin --access root --secret root-secret --endpoint-url "$s3" \
    create-user --access "$role" --secret "$role-secret" --role user >/dev/null
done
export TF_DATA_DIR=$work/data
terraform -chdir="$root/terraform/examples/aws" get >/dev/null
terraform -chdir="$root/terraform/examples/aws" test -json -verbose >"$work/applied"
put() {
  curl -fsS --aws-sigv4 aws:amz:us-east-1:s3 --user root:root-secret --header 'x-amz-content-sha256: UNSIGNED-PAYLOAD' \
    --upload-file "$2" "$s3/code$1"
}
python3 "$here/mocked.py" policies "$work/applied" code >"$work/policy"
put '?policy=' "$work/policy"

cat >"$work/ax.toml" <<TOML
[cluster]
shards = 4
[changes]
backend = "kafka"
bootstrap = "$(address 1)"
[coordination]
backend = "etcd"
endpoints = ["http://$(address 3)"]
[store]
url = "s3://code"
endpoint = "$s3"
keep_seconds = 1
retention_seconds = 5
orphan_grace_seconds = 60
[ingest]
spread = 1
[coordinator]
collect_seconds = 1
TOML
"$servers_dir/kafka.sh" --data "$work/kafka" --port $((port + 1)) --controller-port $((port + 2)) >"$work/kafka.log" 2>&1 &
"$servers_dir/etcd.sh" --data "$work/etcd" --port $((port + 3)) --peer-port $((port + 4)) >"$work/etcd.log" 2>&1 &
await etcd curl -fsS "http://$(address 3)/health"
await Kafka bash -c "exec 3<>/dev/tcp/127.0.0.1/$((port + 1))"

role() {
  AX_STORE__ACCESS_KEY=$1 AX_STORE__SECRET_KEY=$1-secret AX_CLUSTER__DATA=$work/data-$1 \
    env "${@:2}" "$ax" "$1" --config "$work/ax.toml" >"$work/$1.log" 2>&1 &
}
role coordinator "AX_COORDINATOR__LISTEN=$(address 5)"
role indexer "AX_INDEXER__LISTEN=$(address 6)"
role ingest "AX_INGEST__LISTEN=$(address 7)"
role query "AX_QUERY__LISTEN=$(address 8)" "AX_QUERY__GRPC_LISTEN=$(address 9)"
AX_SERVER=http://$(address 8)
export AX_SERVER
await 'the query node' curl -fsS "$AX_SERVER/readyz"

# Add a file over 512 KiB, and enough text for a multipart upload.
repository=$work/repository
commit() { git -C "$repository" add . && git -C "$repository" -c user.name=a -c user.email=a@example.org commit -qm "$1"; }
git init -q "$repository"
for i in {1..70}; do head -c 380000 /dev/urandom | base64 >"$repository/$i.txt"; done
head -c 600000 /dev/urandom | base64 >"$repository/large.txt"
echo 'fn anchor() {}' >"$repository/a.rs"
cp -r "$root/tests/e2e/testdata/scip/money/src" "$repository"
commit first
"$ax" repos add "$repository" --wait
await 'the first file' "$ax" search anchor
git -C "$repository" rm -q a.rs
for i in {1..10}; do echo "fn step$i() {}" >"$repository/b.rs"; commit "$i"; await "push $i" "$ax" search "step$i"; done

# Retrying a quarantined change removes it from the list.
put /g1/s00003/quarantine/00000000000000000077.pb "$root/libs/store/testdata/quarantined-v1.pb"
"$ax" replay 3 77
(cd "$repository" && "$ax" scip upload "$root/tests/e2e/testdata/scip/money/index.scip" --commit HEAD --root .)
"$ax" snapshot create once
"$ax" restore once
"$ax" generation drop
"$ax" snapshot delete once
"$ax" repos remove repository
await 'the removal' bash -c "! '$ax' search step10"

# Rare operations must be covered too. Segments are garbage-collected a minute after their upload.
for made in 'indexer s3_CompleteMultipartUpload' 'ingest s3_PutObject .*/blobs/' 'query s3_DeleteObject' \
  'coordinator s3_DeleteObject .*/segments/' 'coordinator s3_DeleteObject .*/archive/'; do
  await "a request of $made" grep -E " ${made/ / .* }" "$work/requests"
done
if grep ' 403 ' "$work/requests"; then fail 'requests were refused'; fi
echo "terraform: $(wc -l <"$work/requests") requests, and none was refused"
