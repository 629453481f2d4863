#!/bin/sh
# Fails if a counter ever returns a number that is not above the last one.
last=0
while sleep 0.2; do
  next=$(redis-cli -h db incr counter) || continue
  case $next in *[!0-9]* | '') continue ;; esac
  if [ "$next" -le "$last" ]; then
    echo "the counter went from $last to $next"
    exit 1
  fi
  last=$next
done
