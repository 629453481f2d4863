#!/bin/sh
# Fails if a counter falls below a value that SAVE has acknowledged.
saved=0
while sleep 0.2; do
  # One connection, so that the same process counts and saves. After a power cut, no answer would ever come.
  answers=$(printf 'incr counter\nsave\n' | timeout 1 redis-cli -h db 2>&1 | tr '\n' ' ')
  value=${answers% OK }
  case $value in *[!0-9]* | '') continue ;; esac
  if [ "$value" -le "$saved" ]; then
    echo "the counter was saved at $saved, and now returns $value"
    exit 1
  fi
  saved=$value
done
