#!/bin/sh
# `prepare` gives every member the same empty database, so that the first start needs no state transfer.
# `serve` starts a member as systemd's unit does. One that Galera has marked as safe founds the cluster.
if [ "$1" = prepare ]; then
  mariadb-install-db --no-defaults --datadir=/data/db --auth-root-authentication-method=normal --innodb-log-file-size=8M
  printf 'version: 2.1\nuuid: 11111111-1111-1111-1111-111111111111\nseqno: 0\nsafe_to_bootstrap: 1\n' > db/grastate.dat
  /usr/sbin/mariadbd --defaults-file=/data/galera.cnf --wsrep-cluster-address=gcomm:// --wsrep-node-address=127.0.0.1 2> log &
  until grep -q 'Synchronized with group' log; do sleep 1; done
  kill $! && wait
  [ "$INDEX" = 1 ] || sed -i 's/bootstrap: 1/bootstrap: 0/' db/grastate.dat
  exit
fi
set -- /usr/sbin/mariadbd --defaults-file=/data/galera.cnf
if grep -q '^seqno: *-1' db/grastate.dat; then
  position=$("$@" --wsrep-recover 2>&1 | sed -n 's/.*WSREP: Recovered position: *//p')
  set -- "$@" ${position:+"--wsrep-start-position=$position"}
fi
if grep -q '^safe_to_bootstrap: 1' db/grastate.dat; then
  set -- "$@" --wsrep-new-cluster
fi
exec "$@"
