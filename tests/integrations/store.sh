#!/usr/bin/env bash
# Runs `ax serve` and the contract tests of libs/store against a real object store.
#
#   AX_BIN=target/release/ax tests/integrations/store.sh minio|seaweedfs|azurite
set -euo pipefail
source "$(dirname "$0")/common.sh"
server=${1:?name a store: minio, seaweedfs or azurite}
user=tester secret=$(openssl rand -hex 16) # Azurite needs base64, and 32 hex digits are valid base64.

create_s3_bucket() {
  curl -fsS -m 30 -X PUT --aws-sigv4 aws:amz:us-east-1:s3 -u "$user:$secret" \
    -H "x-amz-content-sha256: $(openssl dgst -sha256 -r </dev/null | cut -d ' ' -f 1)" "$endpoint/bucket"
}

# Signs the request with the account key: https://learn.microsoft.com/rest/api/storageservices/authorize-with-shared-key
create_az_bucket() {
  local date version=2023-11-03 key signature
  date=$(LC_ALL=C date -u '+%a, %d %b %Y %T GMT')
  key=$(base64 -d <<<"$secret" | od -An -v -tx1 | tr -d ' \n')
  signature=$(printf 'PUT\n\n\n\n\n\n\n\n\n\n\n\nx-ms-date:%s\nx-ms-version:%s\n/%s/%s/bucket\nrestype:container' \
    "$date" $version "$user" "$user" | openssl dgst -sha256 -mac HMAC -macopt "hexkey:$key" -binary | base64)
  curl -fsS -m 30 -X PUT -H "x-ms-date: $date" -H "x-ms-version: $version" \
    -H "Authorization: SharedKey $user:$signature" "$endpoint/bucket?restype=container"
}

case $server in
  minio) need_from_conda minio "$minio" ;;
  seaweedfs) need_from_conda seaweedfs "$weed" ;;
  azurite) "$servers_dir/install.sh" azurite ;;
  *) die "unknown store '$server'" ;;
esac
start "$server" "$servers_dir/$server.sh" --data "$work/store" --port "$port" --access-key "$user" --secret-key "$secret"
if [ "$server" = azurite ]; then
  url=az://bucket endpoint=http://127.0.0.1:$port/$user user_setting=account
else
  url=s3://bucket endpoint=http://127.0.0.1:$port user_setting=access_key
fi
eventually 120 "$server has created the bucket" "create_${url%%:*}_bucket"

cat >ax.toml <<TOML
[store]
url = "$url/serve"
endpoint = "$endpoint"
$user_setting = "$user"
secret_key = "$secret"
TOML
start_ax --demo
eventually 120 'the demo repositories are searchable' finds 'fn charge_card'
stop_ax

need cargo
cd "$root"
TEST_STORE_URL=$url TEST_STORE_ENDPOINT=$endpoint TEST_STORE_USER=$user TEST_STORE_SECRET=$secret \
  tools/cargo.sh test --workspace --test all -- --ignored contract::external:: | tee "$work/tests.txt"
# Cargo succeeds when a filter matches no test.
grep -q '^test result: ok\. [1-9]' "$work/tests.txt" || die 'no contract test ran'
