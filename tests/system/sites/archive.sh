#!/bin/sh
# The steps of archive.textproto. Usage: archive.sh follow NUMBER | check
set -eu

archived() { pawl export round --from "$1" | sed 's/.*"value":"\([0-9]*\)".*/\1/'; }

# Stores the number, and runs the archiver until it has that. The short retention makes it replace its base.
follow() {
  mkdir -p bucket
  # shellcheck disable=SC2016
  pawl backup archive --follow --keep 1s --prune 'rm -f "bucket/$PAWL_BACKUP_NAME"' \
    --upload 'copy=$PAWL_BACKUP_NAME.copy && cp "$PAWL_BACKUP_FILE" "$copy" && sync "$copy" &&
      mv "$copy" "bucket/$PAWL_BACKUP_NAME" && sync bucket' &
  archiver=$!
  sleep 4
  pawl set round "$1"
  sleep 2
  kill "$archiver"
  wait "$archiver"
  echo "$1" >completed.new
  sync completed.new
  mv completed.new completed
}

case $1 in
  follow) follow "$2" ;;
  check)
    # Until its first run has ended, the archiver has promised nothing.
    if [ -e completed ]; then
      pawld restore --check archive
      [ "$(archived archive)" -ge "$(cat completed)" ]
    fi
    follow 3
    for directory in archive bucket; do
      pawld restore --check $directory
      pawld restore --into "new-$directory" $directory
      [ "$(archived $directory)" = 3 ]
    done
    ;;
esac
