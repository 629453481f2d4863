#!/bin/sh
# Usage: vault-member.sh prepare|serve. n1 founds the cluster, and the other servers join when they first start.
set -eu
post() { curl -sSf -H "X-Vault-Token: ${token-}" "http://127.0.0.1:8200/v1/$1" -d "$2"; }
unseal() { until post sys/unseal "{\"key\": \"$1\"}" 2>/dev/null | grep -q '"sealed":false'; do sleep 1; done; }

if [ "$1" = prepare ]; then
  mkdir public
  [ "$HOST" = n1 ] || exit 0
  vault server -config vault.hcl &
  sleep 5
  keys=$(post sys/init '{"secret_shares": 1, "secret_threshold": 1}')
  token=$(echo "$keys" | sed 's/.*"root_token":"\([^"]*\)".*/\1/')
  echo "$keys" | sed 's/.*"keys":\["\([^"]*\)".*/\1/' >public/key
  unseal "$(cat public/key)"
  sleep 10
  post sys/mounts/kv '{"type": "kv"}'
  post auth/token/create '{"id": "pawl"}'
  post sys/storage/raft/autopilot/configuration '{"server_stabilization_time": "1s"}'
  kill $!
  wait
  exit
fi

# An operator unseals a server after each start. Here the others get the key from n1, and keep it.
[ "$HOST" != n1 ] || busybox httpd -f -p 8000 -h public &
(
  until [ -s public/key ] || { curl -sf n1:8000/key -o key && sync key && mv key public && sync public; }; do sleep 1; done
  unseal "$(cat public/key)"
) &
exec vault server -config vault.hcl
