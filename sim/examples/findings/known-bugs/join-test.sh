#!/bin/sh
# Joins n1's cluster, is killed just after it has received a snapshot, and fails if it cannot start again.
set -- etcd --name c1 --initial-cluster n1=http://n1:2380,c1=http://c1:2380 --initial-cluster-state existing \
  --listen-peer-urls http://0.0.0.0:2380 --initial-advertise-peer-urls http://c1:2380
etcdctl --endpoints n1:2379 member add c1 --learner --peer-urls http://c1:2380 || exit
{
  "$@" 2>&1 &
  echo $! >pid
  wait
} | {
  grep -q 'restored snapshot' || exit
  sleep 0.02
  kill -9 "$(cat pid)"
} || exit
timeout 2 "$@"
[ $? -eq 124 ]
