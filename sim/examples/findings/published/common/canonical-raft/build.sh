#!/bin/sh
# Builds the server. On the faulty side it lacks the workaround for the issue with the given number.
set -eu
[ "$SIDE" = faulty ] || set -- 0
gcc -O1 -g -Wall -DBUG="$1" -o server canonical-raft/server.c -lraft -luv
