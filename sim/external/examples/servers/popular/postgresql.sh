#!/bin/sh
# Starts PostgreSQL with these arguments. The first start makes the database.
for bin in /usr/lib/postgresql/*/bin; do PATH=$bin:$PATH; done
if [ ! -d pg ]; then
  initdb --no-sync -A trust pg || exit
  echo 'host all,replication all all trust' >>pg/pg_hba.conf
  sync
fi
exec postgres -D pg -h '*' -k /tmp "$@"
