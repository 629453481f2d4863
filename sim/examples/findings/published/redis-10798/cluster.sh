#!/bin/sh
# `create` makes n1, n2 and n3 primaries, and n4 the replica of n3.
# `check` fails if n4 has taken over slots, and n1 or n2 does not know that.
set -eu
address() { echo "$(getent ahostsv4 "$1" | head -n 1 | cut -d ' ' -f 1):6379"; }
if [ "$1" = create ]; then
  redis-cli --cluster create "$(address n1)" "$(address n2)" "$(address n3)" --cluster-yes
  redis-cli --cluster add-node "$(address n4)" "$(address n3)" \
    --cluster-slave --cluster-master-id "$(redis-cli -h n3 cluster myid)"
  until redis-cli -h n4 role | grep -qx connected; do sleep 1; done
  # Redis does not sync a change of its role.
  for host in n1 n2 n3 n4; do redis-cli -h $host cluster saveconfig; done
  exit
fi
id=$(redis-cli -h n4 cluster myid)
gives_slots_to_n4() { redis-cli -h "$1" cluster nodes | grep -q "^$id .*master .* connected [0-9]"; }
! gives_slots_to_n4 n4 || { gives_slots_to_n4 n1 && gives_slots_to_n4 n2; }
