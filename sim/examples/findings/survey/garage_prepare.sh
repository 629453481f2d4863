#!/bin/sh
# Gives a new Garage node its layout, a bucket and a key.
set -e
garage server &
until garage status; do sleep 0.2; done
garage layout assign --zone one --capacity 1G "$(garage node id --quiet | cut -d @ -f 1)"
garage layout apply --version 1
garage bucket create pawl
garage key import --yes GK000000000000000000000000 "$(printf %064d 0)"
garage bucket allow --read --write pawl --key GK000000000000000000000000
kill $!
wait
