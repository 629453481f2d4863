#!/bin/sh
# `serve` runs a member of etcd. `replace` puts n4 in the place of n3, and may be repeated. `lead` asks for the
# leadership, which the faults may prevent.
set -eu
if [ "$1" = lead ]; then
  export ETCDCTL_API=3
  own=$(etcdctl --command-timeout 1s member list | grep "//$HOST:" | cut -d, -f1)
  leader=$(etcdctl --command-timeout 1s endpoint status --cluster | grep '[kMB], true' | cut -d, -f1)
  etcdctl --command-timeout 1s --endpoints "$leader" move-leader "$own" || true
  exit
fi
if [ "$1" = replace ]; then
  export ETCDCTL_API=3
  members=$(etcdctl member list)
  old=$(echo "$members" | grep //n3: | cut -d, -f1)
  [ -z "$old" ] || etcdctl member remove "$old"
  echo "$members" | grep -q //n4: || etcdctl member add n4 --peer-urls http://n4:2380
  # The new member exits if it asks a peer that has not yet applied the change.
  for peer in n1 n2; do etcdctl --endpoints "$peer:2379" member list | grep -q //n4:; done
  exit
fi
third=n3 state=new
[ "$HOST" != n4 ] || third=n4 state=existing
exec etcd --name "$HOST" --initial-cluster-state $state \
  --initial-cluster "n1=http://n1:2380,n2=http://n2:2380,$third=http://$third:2380" \
  --listen-peer-urls http://0.0.0.0:2380 --initial-advertise-peer-urls "http://$HOST:2380" \
  --listen-client-urls http://0.0.0.0:2379 --advertise-client-urls "http://$HOST:2379"
