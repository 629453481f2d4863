#!/bin/sh
# Process 1 of a test machine (machines.py). Makes a root from copy-on-write views of this system, and runs a command in it.
# Usage: enter_root.sh WORK NAME COMMAND...
set -eu
[ $$ = 1 ]
work=$1 name=$2
shift 2

hostname "$name"
mkdir -p "$work/$name/root"
mount -t tmpfs -o mode=755 root "$work/$name/root"
cd "$work/$name/root"
mkdir dev mnt old proc root run sys
mkdir -m 1777 tmp
for tree in usr etc var; do
  mkdir -p $tree ../$tree ../$tree.work
  mount -t overlay -o "lowerdir=/$tree,upperdir=../$tree,workdir=../$tree.work" overlay $tree
done
cp -P /bin /sbin /lib* .
mount -t proc proc proc
mount --bind -o ro proc/sys proc/sys
mount -t sysfs -o ro sysfs sys
mount -t cgroup2 cgroup2 sys/fs/cgroup
for empty in dev run var/lib/apt/lists; do mount -t tmpfs -o mode=755 tmpfs $empty; done
cp -a /dev/null /dev/zero /dev/full /dev/random /dev/urandom /dev/tty /dev/fd /dev/std* dev
ln -s pts/ptmx dev/ptmx
mount --bind "$work/homes" mnt
mount --bind "$work/homes/$name" root
mount --bind "$work/hosts" etc/hosts
pivot_root . old
umount -l /old

echo 'hosts: files' >/etc/nsswitch.conf
# None of this system's services may start, and nothing may keep the package from stopping its own.
rm -rf /etc/systemd/system/* /lib/systemd/system/*.wants /lib/systemd/system-generators
rm -rf /usr/sbin/policy-rc.d /var/lib/man-db/auto-update /etc/hostname /etc/pawl /var/lib/pawl
: >/etc/machine-id
touch /run/entered
exec setpriv --bounding-set -sys_boot,-sys_module,-sys_rawio,-sys_time "$@"
