#!/bin/sh
# The steps of the scenarios that need no cluster. Usage: offline.sh STEP [COMMAND...]
set -eu

# Runs the command while a node serves the directory.
with_node() {
  pawld --data "$1" --storage "$STORAGE" &
  node=$!
  shift
  "$@"
  kill "$node"
  wait "$node"
}

write_data() {
  pawl set greeting hello
  pawl next-sequence numbers --create
  pawl backup pawl.backup
}

has_data() { [ "$(pawl get greeting)" = hello ]; }

# Exit code 124 would say that it is still running.
is_refused() {
  code=0
  timeout 2 pawld --data new --storage "$STORAGE" || code=$?
  [ "$code" != 124 ] && [ "$code" != 0 ]
}

step=$1
shift
case $step in
  setup) with_node old write_data ;;
  check)
    # What an interrupted command has left is empty, or refused and replaced by the same command, or complete.
    if [ -n "${PAWL_INTERRUPTED:-}" ]; then
      if [ -e new/unfinished ]; then
        is_refused
        "$@"
      elif [ ! -e new ] || [ -z "$(ls new)" ]; then
        "$@"
      fi
    fi
    with_node new has_data
    ;;
esac
