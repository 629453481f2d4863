scope: pawl
name: $HOST
restapi: {listen: "0.0.0.0:8008", connect_address: "$HOST:8008"}
etcd3: {host: "dcs:2379"}
bootstrap: {dcs: {synchronous_mode: false, synchronous_mode_strict: true, postgresql: {use_pg_rewind: true}}}
postgresql:
  listen: "0.0.0.0:5432"
  connect_address: "$HOST:5432"
  data_dir: /data/pg
  authentication: {superuser: {username: pawl}, replication: {username: pawl}}
