#!/bin/bash
# Starts as root, hands the directories to the user postgres, becomes that user, and makes the database at the first start.
set -euo pipefail
if [ "$(id -u)" = 0 ]; then
  find "$PGDATA" /var/run/postgresql ! -user postgres -exec chown postgres {} +
  chmod 700 "$PGDATA"
  exec setpriv --reuid postgres --regid postgres --init-groups "$0" "$@"
fi
if [ ! -s "$PGDATA/PG_VERSION" ]; then
  initdb --auth-local peer --auth-host md5 --pwfile <(cat "$POSTGRES_PASSWORD_FILE")
  printf '%s\n' "host all all all md5" >>"$PGDATA/pg_hba.conf"
  # The first start has no TCP port, so that a health check does not take it for the real one.
  pg_ctl --wait --options "-c listen_addresses=''" start
  psql --command "create database shop"
  pg_ctl --wait --mode fast stop
fi
# PostgreSQL does not start if a power cut has emptied this file.
rm -f "$PGDATA/postmaster.pid"
exec "$@"
