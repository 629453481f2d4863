# Three nodes on one machine, for development. There is no TLS, so the ports are published on loopback only.
name: pawl

x-node: &node
  image: pawl:0.6.0
  pull_policy: never
  entrypoint:
    - pawld
    - --data=/var/lib/pawl
    - --members=1=pawl-1:7421,2=pawl-2:7421,3=pawl-3:7421
    - --peer=0.0.0.0:7421
    - --grpc=0.0.0.0:7420
    - --resp=0.0.0.0:7422
    - --http=0.0.0.0:7423
    - --rest=0.0.0.0:7424
    - --insecure
    # This cluster is thrown away, so it need not wait for `pawl init`.
    - --force-bootstrap
  # No node may depend on another's health, because bootstrap needs all three.
  healthcheck:
    test: [CMD, curl, -fsS, "http://127.0.0.1:7423/readyz"]
    interval: 5s
    timeout: 3s
    start_period: 60s
  restart: on-failure:5
  stop_grace_period: 30s
  read_only: true
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]
  ulimits:
    nofile: 65536

services:
  pawl-1:
    <<: *node
    command: [--id=1]
    ports: ["127.0.0.1:7420:7420", "127.0.0.1:7422-7424:7422-7424"]
    volumes: ["data-1:/var/lib/pawl"]
  pawl-2:
    <<: *node
    command: [--id=2]
    ports: ["127.0.0.1:7430:7420", "127.0.0.1:7432-7434:7422-7424"]
    volumes: ["data-2:/var/lib/pawl"]
  pawl-3:
    <<: *node
    command: [--id=3]
    ports: ["127.0.0.1:7440:7420", "127.0.0.1:7442-7444:7422-7424"]
    volumes: ["data-3:/var/lib/pawl"]

volumes:
  data-1:
  data-2:
  data-3:
