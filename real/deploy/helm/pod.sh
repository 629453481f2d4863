# shellcheck shell=sh
# The container's command, readiness probe and preStop hook, and the restore or recovery of a cluster.
# Usage: sh pod.sh start FLAG... | ready | wait-to-stop SECONDS | restore [FLAG...] [DIRECTORY | <BACKUP]
#        sh pod.sh send >ARCHIVE | receive <ARCHIVE | recover [FLAG...] | zone
set -eu

id=$((${POD_NAME##*-} + 1))
data=/var/lib/pawl/data
members_file=$data/members
# During a recovery, the data directories of the old cluster.
old=/var/lib/pawl/old

host_of() { echo "${POD_NAME%-*}-$(($1 - 1)).$POD_DOMAIN"; }

initial_members() { for node in $(seq "$INITIAL_MEMBERS"); do echo "$node=$(host_of "$node"):7421"; done | paste -sd,; }

# Like the kubelet's probes, this does not verify the certificate.
metrics() { curl -fsSk --noproxy '*' -m 4 "http${PAWL_TLS_CA:+s}://127.0.0.1:7423/metrics"; }

pause() {
  echo "waiting $*"
  sleep 1
}

# With --members, an initial member without data would not rejoin a cluster that only added pods remember.
# So this waits until one pod reports a cluster, or all added pods report none.
cluster_exists() {
  while true; do
    silent=
    for node in $others; do
      case $(pawl --endpoints "$(host_of "$node"):7420" --timeout 2 --format json status 2>/dev/null) in
        *'"cluster_name":"'[0-9a-f]*) return 0 ;;
        *'"cluster_name":""'*) ;;
        *) [ "$node" -le "$INITIAL_MEMBERS" ] || silent="$silent $node" ;;
      esac
    done
    [ -n "$silent" ] || return 1
    pause "to learn whether a cluster exists; no response from nodes$silent"
  done
}

must_join() {
  if [ "$id" -gt "$INITIAL_MEMBERS" ]; then
    true
  elif [ -e $members_file ]; then
    # After an unfinished join, --members would wait for `pawl init`.
    grep -q '^join:' $members_file
  else
    [ "$pod_count" -gt "$INITIAL_MEMBERS" ] && cluster_exists
  fi
}

read_machine() {
  account=${SERVICE_ACCOUNT_DIRECTORY:-/var/run/secrets/kubernetes.io/serviceaccount}
  case $KUBERNETES_SERVICE_HOST in *:*) api="[$KUBERNETES_SERVICE_HOST]" ;; *) api=$KUBERNETES_SERVICE_HOST ;; esac
  # On standard input, the token stays out of the process list.
  printf 'Authorization: Bearer %s\n' "$(cat "$account/token")" |
    curl -gfsS --noproxy '*' -m 10 --cacert "$account/ca.crt" -H @- \
      "https://$api:$KUBERNETES_SERVICE_PORT/api/v1/nodes/$NODE_NAME?pretty=false"
}

# Prints nothing without zones. A pod's volume stays in its zone, so the last answer serves while the API server is down.
zone() {
  if [ -n "${ZONE_NAMES:-}" ]; then
    echo "$ZONE_NAMES" | awk -F, -v id="$id" '{ print $((id - 1) % NF + 1) }'
  elif [ -n "${ZONE_LABEL:-}" ]; then
    kept=${ZONE_FILE:-/var/lib/pawl/zone}
    until machine=$(read_machine); do
      if [ -s "$kept" ]; then
        cat "$kept"
        return
      fi
      pause "to read the labels of $NODE_NAME" >&2
    done
    found=$(printf '%s\n' "$machine" | grep -o '"labels":{[^}]*}' | head -n 1 | tr '{,' '[\n*]' |
      awk -F'"' -v label="$ZONE_LABEL" '$2 == label { print $4 }')
    [ -n "$found" ] || refuse "the machine $NODE_NAME has no label $ZONE_LABEL"
    echo "$found"
    echo "$found" >"$kept" || true
  fi
}

start() {
  # Process 1 ignores signals for which it has no handler.
  trap 'exit 0' TERM
  while [ -n "${AWAIT_RECOVERY:-}" ]; do pause "for a recovery: reinstall without recover=true when it is done"; done
  if [ "$id" = 1 ] && [ -n "${AWAIT_RESTORE:-}" ]; then
    # A restore holds the lock until it exits.
    until [ -e $data/marks ] && [ ! -e $data/unfinished ] && flock -n $data/LOCK true; do
      pause "for a backup: run pod.sh restore in this pod"
    done
  fi
  own_zone=$(zone)
  set -- ${own_zone:+"--zone=$own_zone"} "$@"
  pod_count=$(cat "${0%/*}/pod-count")
  others=$(seq "$pod_count" | sed "/^$id\$/d")
  if ! must_join; then
    exec pawld --id="$id" --peer=0.0.0.0:7421 --members="$(initial_members)" "$@"
  fi
  own=$(host_of "$id")
  until getent hosts "$own" >/dev/null; do pause "for $own to resolve"; done
  peers=$(for node in $others; do echo "$(host_of "$node"):7421"; done | paste -sd,)
  exec pawld --id="$id" --peer="$own:7421" ${peers:+"--join=$peers"} "$@"
}

refuse() {
  echo "pod.sh: $*" >&2
  exit 64
}

restore() {
  if [ "$id" != 1 ] || [ -z "${AWAIT_RESTORE:-}" ]; then
    refuse "run this in pod ${POD_NAME%-*}-0 of a release with restore=true"
  fi
  last=
  for last; do :; done
  [ -d "$last" ] || set -- "$@" -
  exec pawld restore --into $data --members "$(initial_members)" "$@"
}

# Sets this pod's data aside, so that it later joins the recovered cluster with an empty directory.
begin_recovery() {
  [ -n "${AWAIT_RECOVERY:-}" ] || refuse "run this in a release with recover=true"
  # The sources of a recovery that has failed are in place, and pawld replaces what it has written.
  [ ! -e $data/unfinished ] || return 0
  if [ -e $old/recovered ] || { [ -e $members_file ] && [ -e "$old/node-$id" ]; }; then
    refuse "$old holds the sources of an earlier recovery; to recover again, move it away, and keep it until then"
  fi
  mkdir -p $old
  [ ! -e $members_file ] || mv $data "$old/node-$id"
}

send() {
  [ "$id" != 1 ] || refuse "this pod's data is already in place; run pod.sh recover"
  begin_recovery
  [ -d "$old/node-$id" ] || refuse "this pod has no data"
  exec tar -C $old -cf - "node-$id"
}

begin_recovery_in_first_pod() {
  [ "$id" = 1 ] || refuse "run this in pod ${POD_NAME%-*}-0"
  begin_recovery
}

# A directory gets its name only when it has arrived completely.
receive() {
  begin_recovery_in_first_pod
  rm -rf $old/incoming
  mkdir $old/incoming
  tar -C $old/incoming -xf -
  mv $old/incoming/node-* $old/
}

recover() {
  begin_recovery_in_first_pod
  # The other pods' directories were copied while no node ran.
  pawld recover --final --into $data --members "$(initial_members)" "$@" $old/node-*
  touch $old/recovered
}

# /readyz fails on every node when one group has no leader, although the other groups still serve.
ready() {
  metrics | awk '{ value[$1] = $2 } END {
    leaderless = value["pawl_groups_leaderless"]
    serves_rest = leaderless > 0 && leaderless < value["pawl_groups"] && value["pawl_groups_catching_up"] == 0
    exit !(value["pawl_ready"] || serves_rest)
  }'
}

# A cluster of one or two can never spare a node, and a node that knows no leader is in no quorum.
may_be_needed() {
  metrics | awk '{ value[$1] = $2 } /^pawl_member_connected/ { members++ } END {
    exit !(members >= 3 && value["pawl_groups_leaderless"] < value["pawl_groups"])
  }'
}

wait_to_stop() {
  deadline=$(($(date +%s) + $1))
  # An election or a failed lookup must not end the wait, so it takes three such checks in a row.
  misses=0
  while [ "$misses" -lt 3 ] && [ "$(date +%s)" -lt "$deadline" ] && ! pawl --timeout 3 health "$id" >/dev/null 2>&1; do
    # The domain disappears when the release is uninstalled.
    if may_be_needed && getent hosts "$POD_DOMAIN" >/dev/null; then
      misses=0
      pause "until node $id is safe to stop"
    else
      misses=$((misses + 1))
      sleep 1
    fi
  done
}

action=$1
shift
case $action in
  start) start "$@" ;;
  ready) ready ;;
  restore) restore "$@" ;;
  send) send ;;
  receive) receive ;;
  recover) recover "$@" ;;
  zone) zone ;;
  wait-to-stop) wait_to_stop "$1" ;;
  *) refuse "unknown action $action" ;;
esac
