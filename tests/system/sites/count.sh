#!/bin/sh
# Takes three numbers from n1, and fails unless they grow.
last=0
for _ in 1 2 3; do
  until number=$(pawl --endpoints n1:7420 next-sequence numbers --create); do sleep 0.5; done
  number=${number##* }
  [ "$number" -gt "$last" ] || exit 1
  last=$number
done
