"""Redis Cluster and Redis with Sentinels on loopback, in the shape of nodes.Cluster: what pawl's clients are compared with.

Both are set to notice a death within half a second; their defaults are 15 and 30 s.
"""

import subprocess
import time

from cluster import nodes, probe

NOTICES_MS = 500
WITHIN_S = 60


def wait_until(is_so, what):
    give_up = time.monotonic() + WITHIN_S
    while time.monotonic() < give_up:
        try:
            if found := is_so():
                return found
        except (OSError, probe.RespError):
            pass
        time.sleep(0.01)
    raise nodes.ClusterError(f"not within {WITHIN_S} s: {what}")


class Machine:
    """Processes that die together. Clients know it by `resp`; numbers come from `server`."""

    def __init__(self, folder, number, server_port, settings):
        """`settings` are those of each process: {name of its file: lines}; clients know the last one."""
        self.id = number
        self.folder = folder / f"machine-{number}"
        self.folder.mkdir()
        self.server = (nodes.LOOPBACK, server_port)
        self.resp = (nodes.LOOPBACK, list(settings.values())[-1]["port"])
        for name, lines in settings.items():
            (self.folder / name).write_text("".join(f"{key} {value}\n" for key, value in lines.items()))
        self.commands = [["redis-server", f"./{name}"] + ["--sentinel"] * (name == "sentinel.conf") for name in settings]
        self.processes = []

    def start(self):
        with open(self.folder / "log", "ab") as log:
            self.processes = [nodes.start(command, cwd=self.folder, stdout=log, stderr=log) for command in self.commands]

    def kill(self):
        for process in self.processes:
            process.kill()
        for process in self.processes:
            process.wait()

    def is_running(self):
        return all(process.poll() is None for process in self.processes)

    def log_tail(self):
        return "\n".join((self.folder / "log").read_text(errors="replace").splitlines()[-15:])


def server_settings(port):
    return {"port": port, "bind": nodes.LOOPBACK, "appendonly": "yes", "appendfsync": "always", "save": '""',
            "repl-diskless-sync-delay": 0}


class Peer:
    nodes = ()

    def kill(self):
        for machine in self.nodes:
            machine.kill()

    def leader(self, _deadline_s):
        """Once it has a replica that can take over."""
        leader = wait_until(lambda: self.named_by_all(self.nodes), "Redis agrees on a master")
        wait_until(lambda: "state=online" in probe.ask_once(leader.server, "INFO", "replication"), "Redis has a replica")
        # What the others know of it comes by gossip.
        time.sleep(3)
        return leader

    def wait_until_served(self, others, name):
        """Until all of `others` name the same one of them, and it gives a number."""
        wait_until(lambda: (it := self.named_by_all(others)) and probe.ask_once(it.server, "INCR", name), "Redis fails over")

    def named_by_all(self, machines):
        ports = {self.master_port(machine) for machine in machines}
        return next((machine for machine in machines if ports == {machine.server[1]}), None)

    def master_port(self, machine):
        """Of the first slots, as `machine` tells its clients."""
        raise NotImplementedError


class Cluster(Peer):
    """Three masters with a replica each, which is the least that fails over."""

    def __init__(self, folder):
        ports = nodes.free_ports(12)
        self.nodes = [
            Machine(folder, number + 1, port, {"redis.conf": server_settings(port) | {
                "cluster-enabled": "yes", "cluster-port": ports[6 + number], "cluster-node-timeout": NOTICES_MS,
                "cluster-require-full-coverage": "no", "cluster-replica-validity-factor": 0}})
            for number, port in enumerate(ports[:6])
        ]

    def start(self):
        for machine in self.nodes:
            machine.start()
            wait_until(lambda: probe.ask_once(machine.resp, "PING"), "Redis starts")
        addresses = [f"{host}:{port}" for host, port in (machine.resp for machine in self.nodes)]
        subprocess.run(["redis-cli", "--cluster", "create", *addresses, "--cluster-replicas", "1", "--cluster-yes"],
                       stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL, check=True)

    def master_port(self, machine):
        return next((master[1] for first, _, master, *_ in probe.ask_once(machine.resp, "CLUSTER", "SLOTS") if first == 0), 0)


class Sentinels(Peer):
    """Three machines, each with a server and a Sentinel."""

    def __init__(self, folder):
        ports = nodes.free_ports(6)
        first = f"{nodes.LOOPBACK} {ports[0]}"
        self.nodes = [
            Machine(folder, number + 1, port, {
                "redis.conf": server_settings(port) | ({"replicaof": first} if number else {}),
                "sentinel.conf": {"port": ports[3 + number], "bind": nodes.LOOPBACK, "sentinel monitor pawl": f"{first} 2",
                                  "sentinel down-after-milliseconds pawl": NOTICES_MS, "sentinel failover-timeout pawl": 2000}})
            for number, port in enumerate(ports[:3])
        ]

    def start(self):
        for machine in self.nodes:
            machine.start()
        for machine in self.nodes:
            for known in ("REPLICAS", "SENTINELS"):
                wait_until(lambda: len(probe.ask_once(machine.resp, "SENTINEL", known, "pawl")) == 2, "the Sentinels meet")

    def master_port(self, machine):
        return int(probe.ask_once(machine.resp, "SENTINEL", "GET-MASTER-ADDR-BY-NAME", "pawl")[1])
