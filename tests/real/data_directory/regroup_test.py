"""`pawld recover --groups` and `pawld restore --groups` move every kind of data to another group count."""

import hashlib
import json
import os
import pathlib
import shutil
import subprocess
import time

import support
from backup_test import BackupTest
from support import ask, flag, nodes, probe, set_flag, stop, uuid7, wait_for

ROOT = pathlib.Path(__file__).resolve().parents[3]
HOUR_MS = 3_600_000
RANGED = "ranged:events"
TENANTS = [f"tenant{number}" for number in range(8)]


def digest_of(directory):
    files = sorted(it for it in directory.rglob("*") if it.is_file())
    return [(it, hashlib.sha256(it.read_bytes()).digest()) for it in files]


class Regrouping(BackupTest):
    def json(self, node, *words):
        return [json.loads(line) for line in self.pawl(node, "--format", "json", *words).splitlines()]

    def fill(self, node):
        """Writes every kind of data. Returns the writes that have an idempotency key, with their responses."""
        self.tokens = {}
        for tenant in TENANTS:
            for command in (f"SET {tenant}/plain {tenant}", f"SET {tenant}/expiring x PX {HOUR_MS}",
                            f"SET {tenant}/large {tenant * 100}", f"INCRBY {tenant}/counter 5",
                            f"PEXPIRE {tenant}/counter {HOUR_MS}"):
                self.assertIn(ask(node, command), ("OK", 5, 1))
            session = ask(node, f"LOCK.ACQUIRE {tenant}/session {HOUR_MS}")
            self.tokens[tenant] = ask(node, f"LOCK.ACQUIRE {tenant}/lock {HOUR_MS} GUARD {tenant}/session {session}")
            self.pawl(node, "set", f"{tenant}/member", "up", "--session", f"{tenant}/session:{session}")
        for words in ("stream create orders --partitions 4", f"range split {RANGED} g", f"range split {RANGED} p",
                      "set --space app version 1", "set --space app version 2", "user add ada --no-password"):
            self.pawl(node, *words.split())
        for partition in range(4):
            self.pawl(node, "stream", "append", "orders", f"record-{partition}", "--partition", partition)
            self.pawl(node, "stream", "commit", "orders", "billing", 1, "--partition", partition)
        writes = [f"next-sequence {tenant}/invoices --create" for tenant in TENANTS[:4]]
        writes += [f"increment --space {RANGED} {key} 1" for key in ("a", "k", "z")]
        writes += ["set queue- first --sequential", "increment --space app visits 1", "delete tenant0/plain",
                   "batch-sequences tenant1/invoices 1 tenant2/invoices 1", "delete-sequence tenant3/invoices"]
        keyed = [(*it.split(), "--idempotency-key", uuid7() if at % 2 else f"key-{at}") for at, it in enumerate(writes)]
        return [(words, self.json(node, *words)) for words in keyed]

    def contents(self, node):
        def without_time(item):
            """A time to live counts only as present."""
            if isinstance(item, list):
                return list(map(without_time, item))
            if isinstance(item, dict):
                return {name: bool(it) if name in ("ttl_ms", "left_ms") else without_time(it)
                        for name, it in item.items()}
            return item

        reads = ("scan", "scan --space app", f"scan --space {RANGED}", "scan --space app --revision 2",
                 "list-sequences", "list-locks", "stream describe orders --consumer billing",
                 "stream read orders --partition 3", "user list")
        return {words: without_time(self.json(node, *words.split())) for words in reads}

    def check_retries(self, node, writes):
        for words, response in writes:
            with self.subTest(" ".join(words)):
                again = self.json(node, *words)
                for it in again:
                    it.pop("incarnation_ended", None)
                self.assertEqual(again, response)

    def regrouped(self, old, groups, size=1):
        """Stops the old cluster, and returns the new one, not yet started."""
        for node in old.nodes:
            stop(node)
        new = self.cluster(size)
        sources = [node.data for node in old.nodes]
        before = list(map(digest_of, sources))
        self.report = self.pawld("recover", "--groups", groups, "--into", new.nodes[0].data, "--members",
                                 flag(new.nodes[0], "--members"), *sources)
        self.assertIn("No acknowledged write is missing", self.report)
        self.assertRegex(self.report, r"The data is .* minutes old: .* last written at \d{4}-")
        self.assertNotIn("SUSPENDED", self.report)
        self.assertEqual(list(map(digest_of, sources)), before)
        return new

    def check_chain(self, size, *steps, flags=()):
        """Each step is a group count and a number of nodes."""
        cluster = self.started(size, *flags)
        writes = self.fill(cluster.nodes[0])
        expected = self.contents(cluster.nodes[0])
        for groups, size in steps:
            cluster = self.regrouped(cluster, groups, size)
            for node in cluster.nodes:
                node.command += flags
            cluster.start()
            node = cluster.nodes[-1]
            wait_for(lambda: cluster.ask("health").returncode == 0, "all members")
            self.assertEqual(len(cluster.group_leaders()), groups)
            self.check_retries(node, writes)
            self.assertEqual(self.contents(node), expected)
        self.assertEqual(ask(node, "SEQ.NEXT tenant1/invoices"), 3)
        self.assertIn("queue-0000000002", self.pawl(node, "set", "queue-", "second", "--sequential"))
        self.assertGreater(ask(node, "PTTL tenant1/counter"), HOUR_MS // 2)
        self.assertEqual(ask(node, "LOCK.ACQUIRE tenant1/lock 1000"), "-LOCKHELD")
        ask(node, f"LOCK.RELEASE tenant1/session {self.tokens['tenant1'] - 1}")
        self.assertEqual(ask(node, "GET tenant1/member"), None)
        self.assertGreater(ask(node, "LOCK.ACQUIRE tenant1/lock 1000"), self.tokens["tenant1"])


class Quick(Regrouping):
    def test_up_and_down(self):
        self.check_chain(1, (16, 1), (1, 1))

    def test_the_limit_on_free_form_keys_follows_the_count(self):
        def limit_of(node):
            stop(node)
            support.serve_metrics(node)
            node.start()
            ask(node, "SEQ.LIST")
            return support.metric(node, 'pawl_limit_max{limit="free_form_keys"}')

        [node] = self.started(1, "--groups", "16").nodes
        self.assertEqual(limit_of(node), 1_000_000)
        for order in range(40):
            ask(node, f"SEQ.NEXT shop{order}/invoices CREATE KEY order-{order}")
        self.pawl(node, "backup", self.file)
        stop(node)
        into = self.directory() / "new"
        for command, source in ("recover", node.data), ("restore", self.file):
            with self.subTest(command):
                self.assertIn("would hold 40 idempotency records", self.pawld(
                    command, "--groups", 1, "--remembered-free-keys", 40, "--into", into, source, status=65))
                self.assertFalse(into.exists())
        self.assertEqual(limit_of(self.restored(self.file, "--groups", 1)), 4_000_000)

    def test_refusals_create_nothing(self):
        cluster = self.started(1)
        [node] = cluster.nodes
        session = ask(node, f"LOCK.ACQUIRE session {HOUR_MS}")
        ask(node, f"LOCK.ACQUIRE job {HOUR_MS} GUARD session {session}")
        self.pawl(node, "backup", self.file)
        stop(node)
        into = self.directory() / "new"
        for groups, status, error in ((2, 65, "job has the session session"), (0, 64, "from 1 to"),
                                      (16385, 64, "from 1 to")):
            with self.subTest(error):
                self.assertIn(error, self.pawld("recover", "--groups", groups, "--into", into, node.data,
                                                status=status))
                self.assertFalse(into.exists())
        # A restore fences all holders, so their sessions are no obstacle.
        restored = self.restored(self.file, "--groups", 2)
        self.assertEqual(ask(restored, "INCR new"), "-EXHAUSTED")
        self.assertEqual(len(self.json(restored, "group", "list")[0]["groups"]), 2)


PYTHON_CLIENT = """
import sys, pawl
client = pawl.Client(sys.argv[1], timeout=120)
while True:
    print(client.next("python/numbers", create=True), flush=True)
"""
GO_CLIENT = """
package main

import ("context"; "fmt"; "log"; "os"; "strings"; "time"; "pawl")

func main() {
    client, err := pawl.New(pawl.Config{Endpoints: strings.Split(os.Args[1], ","), Timeout: 2 * time.Minute})
    for err == nil {
        var number int64
        if number, err = client.Next(context.Background(), pawl.NextOp{Name: "go/numbers", Create: true}); err == nil {
            fmt.Println(number)
        }
    }
    log.Fatal(err)
}
"""


class Long(Regrouping):
    def test_between_clusters_of_three(self):
        self.check_chain(3, (2, 3), (1, 3), (5, 3))

    def test_sqlite(self):
        self.check_chain(1, (3, 1), (2, 1), flags=("--storage", "sqlite"))

    def start_clients(self, cluster):
        """Each takes numbers without a pause, and writes them to a file."""
        directory = self.directory()
        (directory / "main.go").write_text(GO_CLIENT)
        (directory / "go.mod").write_text("module client\ngo 1.19\nrequire pawl v0.0.0\nreplace pawl => ./pawl\n")
        shutil.copytree(ROOT / "real/clients/go", directory / "pawl")
        subprocess.run(["go", "build", "-o", "client"], cwd=directory, check=True)
        commands = {"go": [str(directory / "client"), ",".join(node.rest for node in cluster.nodes)],
                    "python": ["/usr/bin/python3", "-B", "-c", PYTHON_CLIENT, cluster.endpoints]}
        for name, command in commands.items():
            with open(directory / name, "w") as numbers:
                client = nodes.start(command, stdout=numbers,
                                     env=dict(os.environ, PYTHONPATH=str(ROOT / "real/clients/python")))
            self.addCleanup(client.wait)
            self.addCleanup(client.kill)
        return [directory / name for name in commands]

    def await_numbers(self, files):
        sizes = [it.stat().st_size for it in files]
        wait_for(lambda: all(it.stat().st_size > size + 20 for it, size in zip(files, sizes)), "further numbers", 120)

    def test_one_node_becomes_six_in_three_zones(self):
        cluster = self.cluster(6)
        for node in cluster.nodes:
            node.serve_rest()
        first, members = cluster.nodes[0], flag(cluster.nodes[0], "--members")
        set_flag(first, "--members", None)
        first.command.append("--alone")
        first.start()
        writes = self.fill(first)
        values = {f"bulk{number}": os.urandom(50_000).hex() for number in range(2000)}
        with probe.Connection(first.resp, 60) as connection:
            for key, value in values.items():
                connection.socket.sendall(
                    f"*3\r\n$3\r\nSET\r\n${len(key)}\r\n{key}\r\n${len(value)}\r\n{value}\r\n".encode())
                self.assertEqual(connection.read(), "OK")
        files = self.start_clients(cluster)
        self.await_numbers(files)

        began = time.monotonic()
        stop(first)
        old = first.data.rename(first.data.with_suffix(".old"))
        self.assertIn("No acknowledged write is missing",
                      self.pawld("recover", "--groups", 16, "--into", first.data, "--members", members, old))
        first.command.remove("--alone")
        set_flag(first, "--members", members)
        zones = {name: cluster.nodes[at::3] for at, name in enumerate(("east", "west", "north"))}
        for name, zone in zones.items():
            for node in zone:
                set_flag(node, "--zone", name)
        cluster.start()
        self.await_numbers(files)
        print(f"the clients stood still for {time.monotonic() - began:.1f} s")

        for name, zone in zones.items():
            wait_for(lambda: all(cluster.ask("health", *words).returncode == 0 for words in ((), ("--zone", name))),
                     f"zone {name} to be safe to stop", 300)
            for node in zone:
                node.kill()
            survivor = next(node for node in cluster.nodes if node.is_running())
            self.await_numbers(files)
            for key in list(values)[::10] if name != "north" else values:
                self.assertTrue(ask(survivor, f"GET {key}") == values[key], key)
            self.check_retries(survivor, writes)
            for node in zone:
                node.start()
        for file in files:
            numbers = list(map(int, file.read_text().split("\n")[:-1]))
            self.assertEqual(numbers, list(range(1, len(numbers) + 1)))


if __name__ == "__main__":
    support.main()
