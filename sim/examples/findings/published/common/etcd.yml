name: $HOST
initial-cluster: n1=http://n1:2380,n2=http://n2:2380,n3=http://n3:2380
listen-peer-urls: http://0.0.0.0:2380
initial-advertise-peer-urls: http://$HOST:2380
listen-client-urls: http://0.0.0.0:2379
advertise-client-urls: http://$HOST:2379
enable-grpc-gateway: true
# With these limits, short runs have snapshots too.
snapshot-count: 50
SnapshotCatchUpEntries: 25
