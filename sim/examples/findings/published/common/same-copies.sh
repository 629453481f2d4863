#!/bin/sh
# A probe: within 20 s, the three members must have the same copy of the set.
for _ in $(seq 10); do
  sums=$(for host in n1 n2 n3; do curl -s "http://$host:8000/copy" | cksum; done)
  [ "$(echo "$sums" | uniq | wc -l)" = 1 ] && exit 0
  sleep 2
done
echo "the members' copies differ: $(echo "$sums" | paste -sd ,)" >&2
exit 1
