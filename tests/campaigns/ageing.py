#!/usr/bin/env python3
"""Runs ten of the manual's procedures in random orders, each order on one secured cluster that is never reset.

The commands come from the manual's pages. Only hosts, node IDs, paths and example numbers are replaced, and systemctl
starts and stops a process. No node's configuration is edited later, unless the manual says so. Meanwhile a client
takes numbers and locks. Story N uses the order that the seed N gives.
"""

import concurrent.futures
import contextlib
import functools
import itertools
import json
import os
import pathlib
import random
import re
import shutil
import signal
import subprocess
import sys
import textwrap
import threading
from collections.abc import Callable, Iterator

from cluster import campaign, nodes
from cluster.campaign import require, wait_for

ORDERS = 20
HOSTS = "abcdef"


def blocks(page: str, heading: str) -> list[str]:
    section = (campaign.ROOT / "docs" / page).read_text().split(f"\n## {heading}\n")[1].split("\n## ")[0]
    return [textwrap.dedent(it) for it in re.findall(r"^ *```sh\n(.*?)^ *```$", section, re.MULTILINE | re.DOTALL)]


class Machine:
    """A host with its own files and ports. `flags` stands for its configuration file."""

    def __init__(self, site: "Site", node_id: int) -> None:
        self.site, self.id = site, node_id
        self.peer, self.grpc = (f"{nodes.LOOPBACK}:{port}" for port in nodes.free_ports(2))
        self.root = site.folder / f"machine-{len(site.machines)}"
        self.data = self.root / "pawl"
        self.data.mkdir(parents=True)
        self.flags = {"--id": str(node_id), "--data": str(self.data), "--peer": self.peer, "--resp": "off",
                      "--grpc": self.grpc.replace(nodes.LOOPBACK, "0.0.0.0"), "--election-ms": "1000",
                      "--tls-ca": f"{site.folder}/certs/ca.crt", "--tls-cert": f"{self.root}/node.crt",
                      "--tls-key": f"{self.root}/node.key"}
        self.process: subprocess.Popen[bytes] | None = None
        self.install_certificate()
        site.machines.append(self)

    def install_certificate(self) -> None:
        for suffix in "crt", "key":
            shutil.copy(max(self.site.folder.glob(f"certs/node-*.{suffix}")), self.root / f"node.{suffix}")

    def start(self) -> None:
        """Returns once the node has begun to log, because the next command waits for it only briefly."""
        with open(self.root / "log", "ab") as log:
            before = log.tell()
            command = [self.site.programs / "pawld", *itertools.chain.from_iterable(self.flags.items())]
            self.process = nodes.start(command, stdout=log, stderr=log)
        wait_for(lambda: (self.root / "log").stat().st_size > before, f"node {self.id} did not start")

    def stop(self, how: signal.Signals = signal.SIGTERM) -> None:
        if self.process is not None:
            self.process.send_signal(how)
            self.process.wait(60)


class Site:
    """All machines that the cluster has ever had, and the operator's workstation."""

    def __init__(self, programs: pathlib.Path, folder: pathlib.Path) -> None:
        self.programs, self.folder = programs, folder
        self.machines: list[Machine] = []
        self.members: list[Machine] = []
        self.ids = itertools.count(4)

    def environment(self) -> dict[str, str]:
        certs = self.folder / "certs"
        return dict(os.environ, PATH=f"{self.programs}:{os.environ['PATH']}", PAWL_TLS_CA=f"{certs}/ca.crt",
                    PAWL_TLS_CERT=f"{certs}/client-admin.crt", PAWL_TLS_KEY=f"{certs}/client-admin.key",
                    PAWL_ENDPOINTS=",".join(it.grpc for it in self.members))

    def shell(self, line: str) -> subprocess.CompletedProcess[str]:
        return subprocess.run(["sh", "-ec", line], cwd=self.folder, env=self.environment(), timeout=180, text=True,
                              stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)

    def run(self, line: str) -> str:
        """Repeats a command that is still in progress or finds no leader, as the manual says to."""
        for attempt in range(6):
            if (done := self.shell(line)).returncode not in (2, 69):
                break
        was_removed = attempt > 0 and "is not a member" in done.stdout
        require(done.returncode == 0 or was_removed, f"`{line}` exited with {done.returncode}:\n{done.stdout}")
        return done.stdout

    def await_health(self) -> None:
        def is_healthy() -> bool:
            done = self.shell("sleep 0.3; pawl --format json health")
            return done.returncode == 0 and len(json.loads(done.stdout)["nodes"]) == len(self.members)

        with contextlib.suppress(nodes.ClusterError):
            return wait_for(is_healthy, "")
        require(False, f"the cluster did not become healthy:\n{self.shell('pawl health; pawl status').stdout}")

    def type(self, block: str, on: Machine, roles: list[Machine]) -> None:
        """In the block, host a and ID 1 stand for the first of `roles`, and so on."""
        for line in filter(None, (it.partition("#")[0].strip() for it in block.splitlines())):
            line = re.sub(r"(?<=[ ,])(?<!sleep )[1-6](?=[ =;]|$)", lambda it: str(roles[int(it[0]) - 1].id), line)
            line = re.sub(r"\b([a-f]):7421", lambda it: roles[HOSTS.index(it[1])].peer, line)
            line = re.sub(r"\b([a-f]):7420", lambda it: roles[HOSTS.index(it[1])].grpc, line)
            line = re.sub(r"scp -r ([a-f]):/var/lib", lambda it: f"cp -r {roles[HOSTS.index(it[1])].root}", line)
            line = re.sub(r" (/var/lib(?=/)|(?=/old|/backup))", f" {on.root}", line).replace("-o pawl -g pawl ", "")
            if line == "systemctl stop pawld":
                on.stop()
            elif line == "systemctl start pawld":
                on.start()
            elif line.startswith("pawld --id"):
                on.flags.update(zip(line.split()[1::2], line.split()[2::2]))
                on.start()
            else:
                self.run(line)

    def new_members(self) -> None:
        self.members = [Machine(self, node_id) for node_id in (1, 2, 3)]
        for machine in self.members:
            machine.flags["--members"] = ",".join(f"{it.id}={it.peer}" for it in self.members)

    def deploy(self) -> None:
        self.run(f"pawl certs certs --node {nodes.LOOPBACK} --client admin")
        self.new_members()
        for machine in self.members:
            machine.start()
        self.run("pawl --timeout 60 init")
        [application] = [it for it in blocks("deploy.md", "Three nodes") if "role add" in it]
        self.type(application, self.members[0], self.members)
        self.run("pawl create-sequence shop/invoices")


class Client:
    """Takes numbers and fencing tokens as the user of deploy.md."""

    def __init__(self, site: Site) -> None:
        self.site = site
        self.numbers, self.tokens = [0], [0]
        # The values at which the operator has resumed the sequence.
        self.resumed_at: set[int] = set()
        self.stopping = threading.Event()

    def call(self, command: str) -> subprocess.CompletedProcess[str]:
        pawl = "env -u PAWL_TLS_CERT -u PAWL_TLS_KEY pawl --token-file shop.token"
        return self.site.shell(f"{pawl} {command}")

    def work(self) -> None:
        order = 0
        while not self.stopping.wait(0.4):
            done = self.call(f"next-sequence shop/invoices --idempotency-key order-{order}")
            order += done.returncode not in (2, 69)
            if done.returncode == 0:
                self.numbers.append(int(re.findall(r"invoices (\d+)", done.stdout)[0]))
            done = self.call("lock shop/job 5s -- sh -c 'echo token $PAWL_LOCK_TOKEN'")
            self.tokens += map(int, re.findall(r"^token (\d+)", done.stdout, re.MULTILINE))

    def advance(self) -> None:
        goals = [(it, len(it) + 1) for it in (self.numbers, self.tokens)]
        wait_for(lambda: all(len(it) >= goal for it, goal in goals), "the client got no number or no lock")
        for before, after in itertools.pairwise(self.numbers):
            require(after == before + 1 or (after > before and after in self.resumed_at), f"{after} follows {before}")
        require(all(a < b for a, b in itertools.pairwise(self.tokens)), f"a token went back: {self.tokens}")

    @contextlib.contextmanager
    def running(self) -> Iterator[None]:
        with concurrent.futures.ThreadPoolExecutor(1) as pool:
            worker = pool.submit(self.work)
            try:
                yield
            finally:
                self.stopping.set()
                worker.result()


class Operator:
    def __init__(self, site: Site, client: Client, choices: random.Random) -> None:
        self.site, self.client, self.choices = site, client, choices

    def shuffled(self) -> list[Machine]:
        return self.choices.sample(self.site.members, len(self.site.members))

    def replace_a_disk(self) -> None:
        machine = self.shuffled()[0]
        machine.stop(signal.SIGKILL)
        shutil.rmtree(machine.data)
        others = [it for it in self.site.members if it is not machine]
        if "--members" in machine.flags and all(it.id > 3 for it in others):
            del machine.flags["--members"]
            machine.flags["--join"] = others[0].peer
        self.site.type(blocks("repair.md", "Replace a disk")[0], machine, [])

    def stop_and_copy(self, machine: Machine) -> None:
        machine.stop()
        self.site.run(f"cd {machine.root}; rm -rf backup pawl.old; mkdir backup")
        self.site.type(blocks("backups.md", "Copy a data directory")[0], machine, [])

    def put_back_an_old_copy(self) -> None:
        machine = self.shuffled()[0]
        self.stop_and_copy(machine)
        machine.start()
        self.site.await_health()
        self.client.advance()
        machine.stop()
        self.site.type(blocks("repair.md", "Restore or move a data directory")[0], machine, [])
        machine.start()

    def move_all_directories(self) -> None:
        for machine in self.site.members:
            self.stop_and_copy(machine)
        for machine in self.site.members:
            self.site.type(blocks("repair.md", "Restore or move a data directory")[0], machine, [])
            machine.start()
        wait_for(lambda: self.site.shell("sleep 0.3; pawl init --force").returncode == 0, "no copy was confirmed")

    def replace_a_node(self) -> None:
        roles = [*self.shuffled(), Machine(self.site, next(self.site.ids))]
        self.site.type(blocks("membership.md", "Replace a node")[0], roles[3], roles)
        self.site.members = sorted(roles[:2] + roles[3:], key=lambda it: it.id)
        roles[2].stop()

    def add_and_remove_a_node(self) -> None:
        old, new = self.shuffled(), Machine(self.site, next(self.site.ids))
        third = "".join(blocks("membership.md", "Add a node")[0].splitlines(keepends=True)[2:])
        self.site.type(third, new, [*old[:2], new])
        self.site.members.append(new)
        self.site.await_health()
        roles = self.shuffled()
        self.site.type(blocks("membership.md", "Remove a node")[0], roles[2], roles)
        self.site.members.remove(roles[2])
        roles[2].stop()

    def change_an_address(self) -> None:
        old = self.shuffled()[0]
        new = Machine(self.site, old.id)
        # The configuration moves with the node.
        new.flags = old.flags | new.flags
        old.stop()
        self.site.run(f"cp -a {old.data}/. {new.data}")
        self.site.members[self.site.members.index(old)] = new
        self.site.type(blocks("membership.md", "Change an address")[0].replace("new-c", "c"), new, [new] * 3)

    def restart_with_new_certificates(self) -> None:
        self.site.run(f"pawl certs certs --node {nodes.LOOPBACK}")
        before, _, after = blocks("upgrade.md", "Rolling upgrade")[0].splitlines()
        for machine in self.shuffled():
            machine.install_certificate()
            self.site.type(f"{before}\nsystemctl stop pawld\nsystemctl start pawld\n{after}", machine, [machine] * 2)

    def back_up(self) -> None:
        self.site.type(blocks("backups.md", "Back up to one file")[0].partition("pawl backup - ")[0],
                       self.site.members[0], self.site.members)
        self.client.advance()

    def set_data_aside(self) -> None:
        for machine in self.site.members:
            shutil.rmtree(machine.root / "pawl.old", ignore_errors=True)
            self.site.type(blocks("recovery.md", "Restore a backup")[0], machine, [])

    def start_and_resume(self) -> None:
        start, resume = blocks("recovery.md", "Restore a backup")[2:]
        for machine in self.site.members:
            self.site.type(start, machine, [])
        self.site.await_health()
        self.client.resumed_at.add(value := self.client.numbers[-1] + 1000)
        self.site.type(resume.replace("invoices 500000", f"shop/invoices {value}"), self.site.members[0], [])

    def restore_a_backup(self) -> None:
        self.back_up()
        self.set_data_aside()
        self.site.type(blocks("recovery.md", "Restore a backup")[1], self.site.members[0], self.site.members)
        self.start_and_resume()

    def recover_from_quorum_loss(self) -> None:
        first = self.site.members[0]
        self.set_data_aside()
        shutil.rmtree(first.root / "old", ignore_errors=True)
        self.site.type(blocks("recovery.md", "Quorum loss")[0], first, self.site.members)
        self.start_and_resume()

    def fail_over_to_another_site(self) -> None:
        self.back_up()
        old = self.site.members
        for machine in old:
            machine.stop(signal.SIGKILL)
        self.site.new_members()
        new = self.site.members
        self.site.type(blocks("recovery.md", "Restore a backup")[1], new[0], new)
        self.start_and_resume()
        self.site.type(blocks("recovery.md", "Fail over to another site")[0], new[0], old + new)
        for machine in old:
            machine.start()
        for machine in old:
            wait_for(lambda: "was replaced" in (machine.root / "log").read_text(), "an old node did not yield")
        # The client lists both sites for a while.
        self.site.members = old + new
        self.client.advance()
        self.site.members = new
        for machine in old:
            machine.stop()

    def procedures(self) -> list[Callable[[], None]]:
        all_ten = [self.replace_a_disk, self.put_back_an_old_copy, self.move_all_directories, self.replace_a_node,
                   self.add_and_remove_a_node, self.change_an_address, self.restart_with_new_certificates,
                   self.restore_a_backup, self.recover_from_quorum_loss, self.fail_over_to_another_site]
        return self.choices.sample(all_ten, len(all_ten))


def age(programs: pathlib.Path, seed: int, folder: pathlib.Path) -> str:
    site, done = Site(programs, folder), []
    client = Client(site)
    try:
        site.deploy()
        with client.running():
            client.advance()
            for procedure in Operator(site, client, random.Random(seed)).procedures():
                done.append(procedure.__name__)
                procedure()
                site.await_health()
                client.advance()
    except (nodes.ClusterError, subprocess.TimeoutExpired) as error:
        raise nodes.ClusterError(f"in the last of {', '.join(done)}: {error}") from error
    finally:
        for machine in site.machines:
            machine.stop(signal.SIGKILL)
    return f"{len(client.numbers) - 1} numbers and {len(client.tokens) - 1} tokens, none repeated"


def make_stories(programs: pathlib.Path, _: pathlib.Path) -> dict[str, Callable[[pathlib.Path], str]]:
    return {f"order-{seed:02}": functools.partial(age, programs, seed) for seed in range(1, ORDERS + 1)}


if __name__ == "__main__":
    sys.exit(campaign.main("ageing", __doc__, make_stories))
