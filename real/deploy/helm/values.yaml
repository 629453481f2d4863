image:
  # Required: where you pushed the image built from the Containerfile.
  repository: ""
  # Defaults to the chart's appVersion.
  tag: ""
  pullPolicy: IfNotPresent
  pullSecrets: []

# The nodes that form the cluster when you run `pawl init`. Permanent.
initialMembers: 3
# Further nodes. Each starts with --join and becomes ready after `pawl member add ID`.
addedMembers: 0
# The first pod waits for a backup instead of `pawl init`; see containers.md.
restore: false
# No pod starts its node, so that you can recover from a lost quorum; see containers.md.
recover: false
# How long a terminating pod keeps running while a group needs it for its quorum.
stopWaitSeconds: 3600
# More flags for pawld, such as --groups=4.
extraArgs: []
clusterDomain: cluster.local

tls:
  # A secret with ca.crt, tls.crt and tls.key; see containers.md. Defaults to RELEASE-tls, or with `insecure` to no TLS.
  secretName: ""
# With TLS, only this user's client certificate can run `pawl init`, and so become the first administrator.
initUser: admin
# Serves plain text, and clients without a certificate while access control is off: for a trusted network or a service mesh.
insecure: false

etcd:
  # Serves the etcd v3 API on port 2379.
  enabled: false

backup:
  # An existing volume claim for the files. It turns backups on: a pod then archives every write.
  claimName: ""
  # A secret whose key `token` is the token of a user with the backup right. Required unless `insecure` is set.
  tokenSecretName: ""
  # How many hours back the archive reaches. With a schedule, how many backups remain.
  keep: 48
  # A cron schedule, such as "0 * * * *", for single backup files in place of the archive.
  schedule: ""
  # A shell command that copies $PAWL_BACKUP_FILE to object storage. A backup then counts only if it succeeds.
  upload: ""
  # A shell command that deletes the copy of $PAWL_BACKUP_NAME when that file has expired.
  prune: ""
  # A secret whose keys become environment variables of those commands, such as rclone's settings.
  envSecretName: ""

zones:
  # Each pod takes its zone from this label of its machine, such as topology.kubernetes.io/zone, and the pods are spread over
  # its values. The chart then creates a cluster role that may read nodes.
  nodeLabel: ""
  # Instead: pod N has the Nth of these zones, starting over at the end. You must see to it that the pods run there.
  names: []

storage:
  size: 10Gi
  # Empty selects the default storage class.
  className: ""

# pawld scales its default memory budgets to a limit below 4Gi.
resources:
  requests: {cpu: 500m, memory: 2Gi}
  limits: {memory: 2Gi}

# No two pods run on machines with the same value of this label. Empty allows it.
spreadBy: kubernetes.io/hostname
nodeSelector: {}
tolerations: []
podAnnotations: {}
