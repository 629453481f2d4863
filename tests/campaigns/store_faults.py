"""The store campaign's faults. Each lasts for the body of a `with` statement."""

import contextlib
import random
import signal

from operated import require, terminate, wait_for
from cluster import network
from power_cut import Disk

NAMES = ("kill", "kill-all", "power-cut", "power-cut-all", "pause", "partition", "cut-link", "upgrade")


def needs_disks(names):
    return any(name.startswith("power-cut") for name in names)


def needs_network(names):
    return "partition" in names or "cut-link" in names


class Faults:
    def __init__(self, cluster, names, cleanup, old_programs=None):
        """Prepares the disks, the network or the versions of a cluster that has not started yet."""
        self.cluster = cluster
        self.nodes = cluster.nodes
        self.disks = {}
        if needs_disks(names):
            for node in self.nodes:
                disk = self.disks[node.id] = Disk(cluster.folder, node.id)
                cleanup.callback(disk.unmount)
                disk.mount()
        if needs_network(names):
            self.network = cleanup.enter_context(contextlib.closing(network.Network(cluster)))
        if "upgrade" in names:
            old, new = str(old_programs / "pawld"), self.nodes[0].command[0]
            self.upgrades = [(node, pawld) for pawld in (new, old, new) for node in self.nodes]
            for node in self.nodes:
                node.command[0] = old

    def inject(self, name):
        if name == "upgrade":
            return self.upgrade()
        if name == "cut-link":
            return self.cut_link()
        faults = {"kill": self.kill, "power-cut": self.power_cut, "pause": self.pause, "partition": self.partition}
        return faults[name.removesuffix("-all")](self.nodes if name.endswith("-all") else [random.choice(self.nodes)])

    @contextlib.contextmanager
    def kill(self, victims):
        for node in victims:
            node.kill()
        yield
        for node in victims:
            node.start()

    @contextlib.contextmanager
    def upgrade(self):
        """The next step: upgrade each node, roll each back, upgrade each again, and from then on finalize."""
        if not self.upgrades:
            done = self.cluster.ask("--timeout", "50", "upgrade", "finalize")
            require(done.returncode == 0, f"finalization failed: {done}")
            yield
            return
        node, pawld = self.upgrades.pop(0)
        terminate(node)
        yield
        node.command[0] = pawld
        node.start()

    @contextlib.contextmanager
    def power_cut(self, victims):
        disks = [self.disks[node.id] for node in victims]
        for disk in disks:
            require(disk.place.is_mount(), f"{disk.place} is not a file system of its own")
            disk.cut()
        with self.kill(victims):
            for disk in disks:
                disk.unmount()
                disk.mount()
            yield

    @contextlib.contextmanager
    def pause(self, victims):
        for node in victims:
            node.process.send_signal(signal.SIGSTOP)
        yield
        for node in victims:
            node.process.send_signal(signal.SIGCONT)

    @contextlib.contextmanager
    def partition(self, victims):
        """Cuts some or all links of the victims. Clients still reach every node."""
        links = [(victim, other) for victim in victims for other in self.nodes if other not in victims]
        self.network.cut(random.sample(links, random.randint(1, len(links))))
        yield
        self.network.cut([])

    @contextlib.contextmanager
    def cut_link(self):
        """Cuts one link of three nodes until the node that still reaches both others leads every group."""
        one, other, third = random.sample(self.nodes, 3)
        self.network.cut([(one, other)])
        wait_for(lambda: set(self.cluster.group_leaders()) == {third.id}, f"node {third.id} did not take every group")
        yield
        self.network.cut([])
