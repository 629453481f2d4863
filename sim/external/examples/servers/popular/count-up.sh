#!/bin/sh
# Runs its arguments again and again. That command must add one to a counter and print it, or fail.
# Fails if the counter ever goes back, which means that an acknowledged write is lost.
last=0
while sleep 0.25; do
  next=$("$@") || continue
  if [ "$next" -le "$last" ]; then
    echo "the counter went from $last to $next"
    exit 1
  fi
  last=$next
  echo "the counter is $next"
done
