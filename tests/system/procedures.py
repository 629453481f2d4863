"""The manual's procedures. Each starts and ends with a healthy cluster, while the faults and the clients go on."""

import asyncio
import datetime
import pathlib
import random
import re
import signal
import time

from cluster import GRPC, PASSWORD_FILE, Node, replace_file, run
from report import check, log, now, reached

STORAGES = "rocksdb", "sqlite"
# A node reads its certificates every two seconds, and loads them once two readings agree.
RELOAD_SECONDS = 4.5
# Without -f, sync succeeds on a disk that has failed.
SYNC = "sync -f ."
# The operator overlooks a clock that is ahead by fewer seconds.
CLOCK_TOLERANCE = 30


def digest_of(inspection):
    return [line for line in inspection.output.splitlines() if line.startswith((b"log:", b"after", b"term", b"group"))]


class Operator:
    def __init__(self, cluster, books):
        self.cluster, self.books = cluster, books
        self.password = "first password"
        # That of the simulated year.
        self.epoch = 6
        self.groups = None
        # Set in runs whose data exceeds the size thresholds.
        self.large = None

    async def on_all(self, action):
        await asyncio.gather(*map(action, self.cluster.nodes))

    async def deploy(self, program, groups):
        """docs/deploy.md"""
        cluster, self.groups = self.cluster, groups
        storages = random.choice([["rocksdb"], ["sqlite"], STORAGES])
        cluster.nodes = [Node(id, host, random.choice(storages), program, data=cluster.new_directory())
                         for id, host in enumerate(cluster.hosts[:-1], 1)]
        await asyncio.gather(*(cluster.shell(host, f"mkdir -p var && {SYNC}") for host in cluster.hosts))
        if cluster.is_secure:
            directory = await cluster.new_certificates()
            await cluster.trust(directory)
            await cluster.use_certificates(directory)
        for node in cluster.nodes:
            node.flags = ["--members", cluster.members(), f"--groups={groups}"]
            reached(node.storage)
        reached(f"groups: {groups}")
        await self.on_all(cluster.start)
        # An earlier try may have succeeded, and the previous release does not wait for the command.
        await cluster.until("init", accepts=lambda done: done.status == 0 or "exists already" in done.errors)
        await cluster.healthy()
        await self.set_up_logins()

    async def set_up_logins(self):
        if not self.cluster.is_secure:
            return
        replace_file(PASSWORD_FILE, self.password.encode())
        commands = ["user add admin --no-password", "user grant admin admin", "role add app",
                    "role grant app read,write,allocate,lock '' --space '*'", "user add app --no-password",
                    "user grant app app", f"user passwd app --new-password-file {PASSWORD_FILE}", "auth enable"]
        await self.cluster.until("--keep-going", input="\n".join(commands), accepts=lambda done: all(
            "already-exists" in line for line in done.errors.splitlines()))
        reached("TLS and logins")

    async def restart(self, node, program):
        """docs/upgrade.md"""
        await self.cluster.until("health", node.id)
        await self.cluster.stop(node)
        node.program = program
        await self.cluster.start(node)
        await self.cluster.healthy()

    async def rolling_restart(self):
        for node in self.cluster.nodes:
            await self.restart(node, node.program)

    async def upgrade(self):
        nodes, previous = self.cluster.nodes, self.cluster.nodes[0].program
        if random.random() < 0.5:
            tried = random.sample(nodes, random.randint(1, len(nodes)))
            for program in "pawld", previous:
                for node in tried:
                    await self.restart(node, program)
            reached("rollback")
        for node in nodes:
            await self.restart(node, "pawld")
        await self.cluster.until("upgrade", "finalize")
        await self.cluster.healthy()

    async def catch_up(self, node, last_index):
        """Starts a node whose log of group 0 ends there. Returns whether that certainly took a large snapshot."""
        needs_snapshot = False
        if self.large and self.books.generation == 0:
            others = [other for other in self.cluster.nodes if other is not node]
            firsts = await asyncio.gather(*(self.cluster.metric(it, "pawl_log_first_index") for it in others))
            needs_snapshot = all(first and first > last_index + 1 for first in firsts)
        await self.cluster.start(node)
        await self.cluster.healthy()
        if needs_snapshot:
            reached(f"a large snapshot with groups: {self.groups}")
        return needs_snapshot

    async def return_after_outage(self):
        """docs/membership.md"""
        cluster, node = self.cluster, random.choice(self.cluster.nodes)
        await cluster.stop(node, random.choice([signal.SIGTERM, signal.SIGKILL]))
        lasts = await asyncio.gather(*(cluster.metric(it, "pawl_log_last_index") for it in cluster.nodes))
        await self.large.burst()
        if await self.catch_up(node, max(last or 0 for last in lasts) or float("inf")):
            reached("a member misses more than the log keeps")

    async def replace_disk(self, node=None):
        """docs/repair.md"""
        node = node or random.choice(self.cluster.nodes)
        await self.cluster.stop(node, signal.SIGKILL)
        node.data, node.storage = self.cluster.new_directory(), random.choice(STORAGES)
        node.flags = self.cluster.join_flags(node)
        await self.catch_up(node, last_index=0)

    async def replace_member(self):
        """docs/membership.md"""
        cluster = self.cluster
        old = random.choice(cluster.nodes)
        spare = next(host for host in cluster.hosts if all(node.host != host for node in cluster.nodes))
        new = Node(max(node.id for node in cluster.nodes) + 1, spare, old.storage, old.program,
                   data=cluster.new_directory())
        new.flags = cluster.join_flags(new)
        await (cluster.stop(old, signal.SIGKILL) if random.random() < 0.5 else cluster.start(old, may_exit=[65]))
        await cluster.start(new)
        cluster.nodes = [*(node for node in cluster.nodes if node is not old), new]
        await cluster.until("member", "replace", old.id, new.id,
                            accepts=lambda done: done.status == 0 or f"node {old.id} is not a member" in done.errors)
        await cluster.healthy()
        await cluster.stop(old)

    async def move_directories(self):
        """docs/repair.md"""
        async def move(node):
            await self.cluster.stop(node)
            old, node.data = node.data, self.cluster.new_directory()
            await self.cluster.shell(node.host, f"rm -rf {node.data} && cp -a {old} {node.data} && {SYNC}")
            await self.cluster.start(node)

        nodes = self.cluster.nodes
        moved = random.choice([nodes, random.sample(nodes, 1)])
        await asyncio.gather(*map(move, moved))
        # Copies that are a majority wait for the operator, except under the previous release.
        deadline = self.cluster.deadline()
        while len(moved) > 1 and (await self.cluster.pawl("health")).status != 0 and now() < deadline:
            await self.cluster.pawl("init", "--force")
            await asyncio.sleep(0.7)
        await self.cluster.healthy()

    async def corrupt_disk(self):
        """Deletes a file or changes a byte of one node, and then follows docs/repair.md."""
        cluster, node = self.cluster, random.choice(self.cluster.nodes)
        await cluster.stop(node, random.choice([signal.SIGTERM, signal.SIGKILL]))
        inspect = f"{node.program} inspect {node.data}"
        before = await cluster.shell(node.host, f"{SYNC} && {inspect} && {SYNC}")
        listing = await cluster.shell(node.host, f"find {node.data} -type f -size +0 -printf '%p %s\\n'")
        sizes = dict(sorted(map(str.split, listing.output.decode().splitlines())))
        path = random.choice([*sizes, *(path for path in sizes if "/log/" in path)])
        offset = random.randrange(min(int(sizes[path]), 1 << 20))
        damage = random.choice([f"rm -f {path}", f"printf '~' | dd of={path} bs=1 seek={offset} conv=notrunc"])
        await cluster.shell(node.host, f"{damage} && {SYNC}")
        after = await cluster.shell(node.host, inspect, may_fail=True)
        check("corruption is detected", after.status in (65, 74) or digest_of(after) == digest_of(before),
              f"after {damage}, inspect gives {after}")
        await cluster.start(node, may_exit=[65, 74])
        deadline = cluster.deadline()
        while await cluster.is_running(node):
            if (await cluster.pawl("health")).status == 0:
                await cluster.shell(node.host, f"rm -rf {node.data}/damaged && {SYNC}")
                return await cluster.start(node)
            check("operation completes", now() < deadline, f"node {node.id} is not rebuilt after {damage}")
            await asyncio.sleep(0.7)
        await self.replace_disk(node)

    async def rotate_password(self):
        """docs/access.md"""
        cluster = self.cluster
        replace_file("old-password", self.password.encode())
        self.password = f"password {next(cluster.numbers)}"
        replace_file("new-password", self.password.encode())
        await cluster.until("user", "passwd", "app", "--new-password-file", "new-password")
        replace_file(PASSWORD_FILE, self.password.encode())
        await cluster.healthy()
        for login in [], ["--user", "app", "--password-file", "old-password"]:
            done = await run("pawl", "--endpoints", f"{random.choice(cluster.nodes).host}:{GRPC}", "--timeout", "2s",
                             *cluster.tls_flags(), *login, "set", "intruder", "1")
            check("login is required", done.status != 0, login)

    async def replace_ca(self):
        """docs/tls.md"""
        cluster, new = self.cluster, await self.cluster.new_certificates()
        await cluster.trust(cluster.certificates, new)
        await asyncio.sleep(RELOAD_SECONDS)
        await cluster.use_certificates(new)
        await asyncio.sleep(RELOAD_SECONDS)
        await cluster.trust(new)
        await cluster.healthy()

    async def restore(self):
        """docs/recovery.md"""
        cluster, began = self.cluster, now()
        await cluster.until("backup", "pawl.backup")
        damaged = bytearray(pathlib.Path("pawl.backup").read_bytes())
        damaged[random.randrange(len(damaged))] ^= 1 << random.randrange(8)
        replace_file("damaged.backup", damaged)
        for command in "pawl verify-backup", "pawld restore --check":
            done = await run(*command.split(), "damaged.backup")
            check("corruption is detected", done.status in (65, 74), f"{command} gives {done}")
        await asyncio.sleep(random.uniform(0, 1.5))
        await self.on_all(lambda node: cluster.stop(node, signal.SIGKILL))
        lost = self.books.lose_data(kept_until=began)
        first = await self.choose_first_member()
        await self.rebuild(first, "restore", "pawl.backup", {"pawl.backup": pathlib.Path("pawl.backup").read_bytes()})
        await self.resume(lost)

    async def recover(self):
        """docs/recovery.md: from one directory that lacks writes, or from the final ones of a majority."""
        cluster, nodes = self.cluster, self.cluster.nodes
        survivors = random.sample(nodes, random.choice([1, len(nodes) // 2 + 1]))
        await cluster.stop(survivors[0], signal.SIGKILL)
        await asyncio.sleep(random.uniform(0, 2))
        await self.on_all(lambda node: cluster.stop(node, signal.SIGKILL))
        lost = self.books.lose_data(kept_until=None) if len(survivors) == 1 else None
        self.books.history_may_be_compacted = True
        first = await self.choose_first_member()
        for node in survivors:
            if node is not first:
                packed = await cluster.shell(node.host, f"tar -c --exclude=reserve {node.data} | gzip -1")
                await cluster.shell(first.host, f"tar -xzf node.tgz && {SYNC}", {"node.tgz": packed.output})
        await self.rebuild(first, "recover", " ".join(node.data for node in survivors))
        reached("recovery with loss" if lost else "recovery without loss")
        if lost:
            await self.resume(lost)

    async def choose_first_member(self):
        """The manual asks for a correct clock on the machine that restores. That one gets the lowest ID."""
        async def seconds_ahead(node):
            return int((await self.cluster.shell(node.host, "date +%s")).output) - time.time()

        nodes = self.cluster.nodes
        lowest = min(nodes, key=lambda node: node.id)
        if await seconds_ahead(lowest) < CLOCK_TOLERANCE:
            return lowest
        offsets = await asyncio.gather(*map(seconds_ahead, nodes))
        best = nodes[offsets.index(min(offsets))]
        best.id, lowest.id = lowest.id, best.id
        reached("restore on another machine")
        return best

    async def wait_for_keyed_writes(self):
        """Waits for a healthy cluster, and then until the time that it names after a restore on a wrong clock."""
        while until := re.search(r"keys fail until (\S+Z)", (await self.cluster.until("health")).output.decode()):
            reached("restore on a clock that is ahead")
            await asyncio.sleep(max(datetime.datetime.fromisoformat(until[1]).timestamp() - time.time(), 0.7))

    async def rebuild(self, first, command, sources, files=None):
        """Into all members at once, or into one node to which the others are added."""
        cluster, nodes = self.cluster, self.cluster.nodes
        for node in nodes:
            node.data, node.flags = cluster.new_directory(), ["--members", cluster.members()]
        command = f"{first.program} {command} --into {first.data} --storage {first.storage}"
        usage = (await run(*command.split()[:2], "--help")).output
        command += " --final" if b"--final" in usage else ""
        has_members = b"--members" in usage and random.random() < 0.7
        members = f"--members {cluster.members()}" if has_members else ""
        command = f"rm -rf {first.data} {first.data}.* && {command} {members} {sources}"
        done = await cluster.shell(first.host, command, files, may_fail=True)
        if "give --epoch" in done.errors:
            self.epoch += 1
            done = await cluster.shell(first.host, f"{command} --epoch {self.epoch}")
        check("command succeeds", done.status == 0, f"{command}: {done}")
        log(done.output.decode())
        if has_members:
            await self.on_all(cluster.start)
            return await self.wait_for_keyed_writes()
        first.id, first.flags = int(re.search(rb"pawld --id (\d+)", done.output)[1]), []
        cluster.nodes = [first]
        await cluster.start(first)
        await self.wait_for_keyed_writes()
        for id, node in enumerate((node for node in nodes if node is not first), first.id + 1):
            node.id, node.flags = id, cluster.join_flags(node)
            await cluster.start(node)
            cluster.nodes = [*cluster.nodes, node]
            await cluster.until("member", "add", id)
        if self.groups > 1:
            await cluster.until("group", "replicas", len(nodes))
        await cluster.healthy()
        reached("members are added")

    async def resume(self, lost):
        cluster = self.cluster
        await self.set_up_logins()
        await self.books.check_restored(lost, cluster)
        # The clients are back before the operator has finished.
        await asyncio.sleep(random.uniform(0.5, 2))
        lines = [f"resume sequence {name} {self.books.generation * 1_000_000}" for name in lost.sequences]
        # A line that an earlier try has carried out is refused as invalid.
        await cluster.until("--keep-going", input="\n".join(lines), accepts=lambda done: done.status == 0 or all(
            "invalid-argument" in line for line in done.errors.splitlines()))
        await cluster.until("resume", "new-sequences", "new-spaces", "streams", "locks")
        await self.books.create_streams(cluster)

    def choices(self):
        always = [self.rolling_restart, self.replace_disk, self.replace_member, self.move_directories,
                  self.corrupt_disk, self.corrupt_disk, self.restore, self.recover]
        secure = [self.rotate_password, self.replace_ca] * self.cluster.is_secure
        return always + secure + [self.return_after_outage] * bool(self.large)

    async def perform(self, procedure):
        log(f"== {procedure.__name__}")
        await procedure()
        reached(procedure.__name__.replace("_", " "))
