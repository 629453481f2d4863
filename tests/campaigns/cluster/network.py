"""Nodes on machines of their own, as far as the network goes: each in a namespace, behind a router that can drop what
two of them say to each other. The script is the router, and reaches all. Needs iproute2, and no privileges."""

import os
import subprocess
import sys
import time

from . import nodes


def is_available():
    os.environ["PATH"] += ":/usr/sbin"
    return subprocess.run(["unshare", "--map-root-user", "--net", "ip", "link", "set", "lo", "up"]).returncode == 0


def become_router():
    """Runs this script anew in a network of its own, and returns there."""
    if os.environ.get("PAWL_IS_ROUTER"):
        subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
        with open("/proc/sys/net/ipv4/ip_forward", "w") as forwards:
            forwards.write("1")
        return
    environment = os.environ | {"PAWL_IS_ROUTER": "1", "PATH": os.environ["PATH"] + ":/usr/sbin"}
    os.execvpe("unshare", ["unshare", "--map-root-user", "--net", sys.executable, *sys.argv], environment)


def address_of(node_id):
    return f"10.0.{node_id}.2"


def ip(commands, prefix=()):
    subprocess.run([*prefix, "ip", "-batch", "-"], input="\n".join(commands), text=True, check=True)


class Network:
    """For the nodes of one cluster, which was made with `host_of=address_of` and is not started yet."""

    def __init__(self, cluster):
        self.machines, self.rules = {}, []
        for node in cluster.nodes:
            machine = self.machines[node.id] = nodes.start(["unshare", "--net", "sleep", "infinity"])
            while os.readlink(f"/proc/{machine.pid}/ns/net") == os.readlink("/proc/self/ns/net"):
                time.sleep(0.001)
            there, link, router = ["nsenter", "--net", f"--target={machine.pid}"], f"to-{node.id}", f"10.0.{node.id}.1"
            ip([f"link add name {link} type veth peer name wire netns {machine.pid}", f"address add {router}/24 dev {link}",
                f"link set dev {link} up"])
            ip(["link set dev lo up", f"address add {address_of(node.id)}/24 dev wire", "link set dev wire up",
                f"route add default via {router}"], there)
            # These addresses are not on loopback.
            node.command[:0] = [*there, "env", "PAWLD_INSECURE=1"]
            node.command.append("--force-bootstrap")

    def cut(self, pairs):
        """From now on just these pairs of nodes hear nothing of each other, and are not told so."""
        rules = [f"from {address_of(a.id)} to {address_of(b.id)} blackhole" for pair in pairs for a, b in (pair, pair[::-1])]
        ip([f"rule add {rule}" for rule in rules if rule not in self.rules] + [f"rule del {rule}" for rule in self.rules if rule not in rules])
        self.rules = rules

    def close(self):
        self.cut([])
        ip(f"link del dev to-{node_id}" for node_id in self.machines)
        for machine in self.machines.values():
            machine.kill()
            machine.wait()
