#!/usr/bin/env python3
"""Three real nodes hand out numbers while their disks lose power, one at a time and all at once.

Each node has an ext4 file system of its own, on a loop device. A cut stops that file system at once, without writing what
waits in its cache or in its journal (EXT4_IOC_SHUTDOWN): what the node had not made durable is gone. Then the process is killed,
the file system mounted again, and the node started with the same command line. Clients ask for numbers all the time. A number
that was acknowledged and lost would be handed out again, so none may come twice, and at the end the sequence must stand at the
last one or behind it.

Needs root, and a kernel that mounts loops.

Exit: 0 nothing was lost, 1 something was or a node did not come back, 64 wrong usage, 77 this machine cannot mount.
"""

import argparse
import fcntl
import os
import pathlib
import random
import shutil
import struct
import subprocess
import sys
import tempfile
import threading
import time

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.dont_write_bytecode = True

from cluster import nodes, probe  # noqa: E402

EXT4_IOC_SHUTDOWN = 0x8004587D
WITHOUT_FLUSH = struct.pack("I", 2)
IMAGE_BYTES = 1 << 30
SERVED_WITHIN_S = 30
SEQUENCE = "cut"


class Disk:
    """A file system in a file, mounted where a node has its data."""

    def __init__(self, folder, node_id):
        self.image = folder / f"disk-{node_id}.img"
        self.place = folder / f"node-{node_id}"
        self.place.mkdir()
        with open(self.image, "wb") as image:
            image.truncate(IMAGE_BYTES)
        subprocess.run(["mkfs.ext4", "-q", "-F", self.image], check=True)
        self.is_mounted = False

    def mount(self):
        subprocess.run(["mount", "-o", "loop", self.image, self.place], check=True, capture_output=True)
        self.is_mounted = True

    def unmount(self):
        if self.is_mounted:
            subprocess.run(["umount", self.place], check=True)
        self.is_mounted = False

    def cut(self):
        place = os.open(self.place, os.O_RDONLY)
        try:
            fcntl.ioctl(place, EXT4_IOC_SHUTDOWN, WITHOUT_FLUSH)
        finally:
            os.close(place)


class Clients:
    """Ask for numbers, each on its own connection, at any node, until they are to stop."""

    def __init__(self, cluster, count, value_bytes):
        self.value = "x" * value_bytes
        self.cluster = cluster
        self.is_over = threading.Event()
        self.numbers = [[] for _ in range(count)]
        self.threads = [threading.Thread(target=self.ask, args=(mine,)) for mine in self.numbers]
        for thread in self.threads:
            thread.start()

    def ask(self, mine):
        while not self.is_over.is_set():
            try:
                with probe.Connection(random.choice(self.cluster.nodes).resp, 2.0) as connection:
                    while not self.is_over.is_set():
                        mine.append(connection.ask("INCR", SEQUENCE))
                        if self.value:
                            connection.ask("SET", f"ballast-{mine[-1] % 1000}", self.value)
            except (OSError, probe.RespError):
                time.sleep(0.01)

    def stop(self):
        self.is_over.set()
        for thread in self.threads:
            thread.join()
        return [number for mine in self.numbers for number in mine]


def cut(struck):
    """Power goes and comes back: [(node, disk)]."""
    for _, disk in struck:
        disk.cut()
    for node, disk in struck:
        if node.is_running():
            node.kill()
        disk.unmount()
        disk.mount()
        node.start()


def run(chosen, folder, disks):
    cluster = nodes.Cluster(chosen.bin / "pawld", chosen.bin / "pawl", folder, 3)
    cluster.use_storage(chosen.storage)
    try:
        for disk in disks:
            disk.mount()
        cluster.start()
        cluster.leader(SERVED_WITHIN_S)
        pairs = list(zip(cluster.nodes, disks))
        clients = Clients(cluster, chosen.clients, chosen.value_bytes)
        try:
            for number in range(1, chosen.cuts + chosen.all + 1):
                time.sleep(random.uniform(0.1, 0.6))
                cut(pairs if number > chosen.cuts else [random.choice(pairs)])
                served_s, _ = probe.first_number(cluster.nodes, "probe", SERVED_WITHIN_S)
                if served_s is None or any(probe.wait_until_serving(node, SERVED_WITHIN_S) is None for node in cluster.nodes):
                    raise nodes.ClusterError(f"cut {number}: not served again\n{cluster.log_tails()}")
        finally:
            numbers = clients.stop()
        stands_at = int(probe.ask_once(cluster.leader(SERVED_WITHIN_S).resp, "GET", SEQUENCE))
    finally:
        cluster.kill()
    repeated = len(numbers) - len(set(numbers))
    lost = sum(number > stands_at for number in numbers)
    print(f"power-cut: {chosen.cuts} cuts of one disk, {chosen.all} of all; {len(numbers)} numbers acknowledged, {repeated} repeated,"
          f" {lost} behind the sequence's end")
    return 0 if numbers and repeated == lost == 0 else 1


def main():
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--cuts", type=int, default=10, help="how often one disk loses power (10)")
    parser.add_argument("--all", type=int, default=5, help="how often all do, after that (5)")
    parser.add_argument("--clients", type=int, default=8)
    parser.add_argument("--value-bytes", type=int, default=0, help="also write values, so that cuts hit checkpoints")
    parser.add_argument("--storage", choices=("rocksdb", "sqlite"), help="back end of the nodes (pawld's default)")
    parser.add_argument("--bin", type=pathlib.Path, default=ROOT / "build/release/bin", help="folder of the programs")
    chosen = parser.parse_args()
    folder = pathlib.Path(tempfile.mkdtemp(prefix="pawl-power-cut-"))
    disks = []
    code = 1
    try:
        disks += [Disk(folder, node_id) for node_id in (1, 2, 3)]
        disks[0].mount()
        disks[0].unmount()
        code = run(chosen, folder, disks)
    except subprocess.CalledProcessError as error:
        print(f"power-cut: {' '.join(map(str, error.cmd))}: {error.stderr}", file=sys.stderr)
        code = 77
    except nodes.ClusterError as error:
        print(f"power-cut: FAILED: {error}", file=sys.stderr)
    finally:
        for disk in disks:
            disk.unmount()
        if code != 1:
            shutil.rmtree(folder)
    if code == 1:
        print(f"power-cut: disks and logs are in {folder}")
    return code


if __name__ == "__main__":
    sys.exit(main())
