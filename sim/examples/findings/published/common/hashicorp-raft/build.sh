#!/bin/sh
# Builds the server with a copy of Debian's library. On the repaired side, repair.sed first edits the named file of it.
set -eu
library=src/github.com/hashicorp/raft
mkdir -p "go/$library"
cp /usr/share/gocode/$library/*.go "go/$library"
if [ "$SIDE" = repaired ]; then
  sed -i -f repair.sed "go/$library/$1"
  if cmp -s "go/$library/$1" "/usr/share/gocode/$library/$1"; then
    echo "repair.sed does not fit $1" >&2
    exit 1
  fi
fi
GO111MODULE=off CGO_ENABLED=0 GOPATH="$PWD/go:/usr/share/gocode" go build -trimpath -o server hashicorp-raft/server.go
