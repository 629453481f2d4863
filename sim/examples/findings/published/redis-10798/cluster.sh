#!/bin/sh
# `create` makes n1, n2 and n3 primaries, and n4 the replica of n3. `check` succeeds if all know that n4 has taken its place.
set -eu
address() { echo "$(getent ahostsv4 "$1" | head -n 1 | cut -d ' ' -f 1):6379"; }
if [ "$1" = create ]; then
  redis-cli --cluster create "$(address n1)" "$(address n2)" "$(address n3)" --cluster-yes
  redis-cli --cluster add-node "$(address n4)" "$(address n3)" \
    --cluster-slave --cluster-master-id "$(redis-cli -h n3 cluster myid)"
  until redis-cli -h n4 role | grep -qx connected; do sleep 1; done
  exit
fi
id=$(redis-cli -h n4 cluster myid)
for host in n1 n2 n4; do
  redis-cli -h $host cluster nodes | grep -q "^$id .*master .* connected [0-9]"
done
