"""Ranged spaces on real clusters: commands, moves under load, backups and recovery."""

import base64
import collections
import concurrent.futures
import contextlib
import itertools
import json
import shutil
import subprocess
import threading
import unittest
import uuid

from api_fixture import VALUE_MAX, ApiTest, b64, request
from fixture import BIN, ClusterTest, nodes, wait_for

GROUPS = 4
TRANSIENT = ("NOT_LEADER", "OVERLOADED", "LEADERSHIP_LOST", "TIMED_OUT")


class Space:
    """A ranged space, used through one node."""

    def __init__(self, node, name):
        self.node, self.name = node, "ranged:" + name

    def call(self, route, body=None, **query):
        """Retries under one idempotency key."""
        has_key = not route.startswith(("GET", "POST /v1/transactions:"))
        headers = {"Idempotency-Key": str(uuid.uuid4())} if has_key else {}
        responses = []

        def attempt():
            with contextlib.suppress(ConnectionRefusedError):
                response = request(self.node, route, body, headers, **query)
                if response.status == 200 or response["code"] not in TRANSIENT:
                    responses.append(json.loads(response.body))
            return responses

        wait_for(attempt, f"{route} did not succeed")
        assert responses[0].get("code", "CONFLICT") == "CONFLICT", responses[0]
        return responses[0]

    def step(self, operation, key, **fields):
        return {operation: {"space": self.name, "key": b64(key.encode()), **fields}}

    def put(self, key, value, **query):
        return self.call(f"PUT /v1/keys/{key}", value, space=self.name, **query)

    def change(self, command, key, **fields):
        return self.call(f"POST /v1/ranges:{command}", self.step(command, key, **fields)[command])

    def ranges(self):
        return self.call("GET /v1/ranges", space=self.name)["ranges"]

    def settled(self):
        wait_for(lambda: not any("moving_to" in it for it in self.ranges()), "a move does not finish")
        return self.ranges()

    def rotate(self):
        """Starts moving every range to the next group."""
        for it in self.settled():
            self.change("move", base64.b64decode(it["start"]).decode(), group=(it["group"] + 1) % GROUPS)

    def entries(self, **query):
        found = {}
        while True:
            page = self.call("GET /v1/keys", space=self.name, **query)
            found |= {base64.b64decode(it["key"]).decode(): it for it in page["entries"]}
            if not page["next"]:
                return found
            query |= {"start": base64.b64decode(page["next"]), "revision": page["revision"]}

    def values(self, **query):
        return {key: base64.b64decode(it["value"]) for key, it in self.entries(**query).items()}


class RangeTest(ApiTest, ClusterTest):
    flags = ["--groups", str(GROUPS)]

    def rebuilt(self, command, *sources):
        """Starts a node on the result of `pawld restore` or `pawld recover`."""
        cluster = nodes.Cluster(BIN / "pawld", BIN / "pawl", self.directory(), 1)
        self.addCleanup(cluster.kill)
        node = cluster.nodes[0]
        output = subprocess.check_output([BIN / "pawld", command, "--into", node.data, *sources], text=True,
                                         stderr=subprocess.STDOUT, timeout=120)
        node.command[node.command.index("--id") + 1] = output.split("pawld --id ")[1].split()[0]
        members = node.command.index("--members")
        del node.command[members:members + 2]
        node.serve_rest()
        node.start()
        return node


class Quick(RangeTest):
    def test_commands_and_their_errors(self):
        def run(line, code=0):
            return self.pawl(self.node.grpc, *line.split(), code=code)

        space = Space(self.node, "c")
        space.put("n", "paid")
        home = space.ranges()[0]["group"]
        other = (home + 1) % GROUPS
        run(f"range split ranged:c m --group {other}")
        space.settled()
        self.assertEqual(run("range list ranged:c"),
                         f'start to "m": group {home}, 0 keys, 0 bytes\n"m" to end: group {other}, 1 key, 5 bytes\n')
        self.assertIn("same group", run("range merge ranged:c m", code=1))
        run(f"range move ranged:c --group {other}")
        space.settled()
        run("range merge ranged:c m")
        self.assertEqual([it["group"] for it in space.ranges()], [other])
        for route in ("GET /v1/ranges?space=plain", "POST /v1/ranges:move?space=ranged:c",
                      f"POST /v1/ranges:move?space=ranged:c&group={GROUPS}",
                      f"GET /v1/events?space=ranged:c&group={GROUPS}",
                      "PUT /v1/keys/k?space=ranged:c&ephemeral=true", "GET /v1/keys?space=ranged:c&ephemeral=true",
                      "PUT /v1/keys/k?space=ranged:c&sequential=true",
                      "POST /v1/space:compact?space=ranged:c&revision=1"):
            self.rest(route, status=400, code="INVALID_ARGUMENT")

    def test_a_move_keeps_entries_history_and_idempotency_keys(self):
        space = Space(self.node, "history")
        first = space.put("a", "old")["revision"]
        space.put("a", "new", ttl_ms=600_000)
        increment = (f"POST /v1/keys/n:increment?space={space.name}&delta=1", None, {"Idempotency-Key": "once"})
        response, entries = self.rest(*increment).body, space.entries()
        space.rotate()
        space.settled()
        self.assertEqual(self.rest(*increment).body, response)
        self.assertEqual(space.entries(), entries)
        self.assertEqual(space.values(revision=first), {"a": b"old"})
        self.assertGreater(self.rpc("Store/Get", space=space.name, key=b"a").result().entry.ttl_ms, 0)

    def test_interactive_transactions_across_a_move(self):
        space = Space(self.node, "interactive")

        def begin(read, key, **fields):
            token = space.call("POST /v1/transactions:begin", fields)["transaction"]
            steps = [read, space.step("set", key)]
            return space.call("POST /v1/transactions:execute", {"transaction": token, "steps": steps})["transaction"]

        def commits(token):
            return "timestamp" in space.call("POST /v1/transactions:commit", {"transaction": token})

        space.put("kept", "1")
        space.put("gone", "1")
        scan = {"scan": {"space": space.name, "prefix": b64(b"g")}}
        valid, stale = begin(space.step("get", "kept"), "valid"), begin(scan, "stale")
        space.call("DELETE /v1/keys/gone", space=space.name)
        space.rotate()
        space.settled()
        self.assertTrue(commits(valid))
        self.assertFalse(commits(stale))
        self.assertTrue(commits(begin(scan, "retried", retry=stale)))
        self.assertEqual(list(space.values()), ["kept", "retried", "valid"])


class UnderLoad(RangeTest):
    flags = RangeTest.flags + ["--range-mb", "1"]

    def test_splits_moves_and_a_leader_kill_lose_nothing(self):
        victim = self.cluster.leader_of("ranged:load", 60)
        space = Space(next(it for it in self.cluster.nodes if it is not victim), "load")
        watch = self.rpc("Store/Watch", space.node, space=space.name)
        next(watch)
        written, done = collections.defaultdict(list), threading.Event()

        def count(client):
            """Keeps two counters equal, which lie at opposite ends of the space."""
            keys = (f"a{client}", f"z{client}")
            for number in itertools.takewhile(lambda _: not done.is_set(), itertools.count(1)):
                space.call("POST /v1/transactions", {"steps": [space.step("increment", it, delta="1") for it in keys]})
                for key in keys:
                    written[key].append(b"%d" % number)
                seen = space.entries(omit_values="true")
                self.assertEqual(seen[keys[0]]["version"], str(number))
                self.assertEqual(*([it["version"] for key, it in seen.items() if key[0] == end] for end in "az"))

        with concurrent.futures.ThreadPoolExecutor() as pool:
            clients = [pool.submit(count, client) for client in range(3)]
            try:
                for number in range(30):
                    written[f"m{number:02}"].append(b"%02d" % number * 50_000)
                    space.put(f"m{number:02}", written[f"m{number:02}"][0])
                wait_for(lambda: len({it["group"] for it in space.ranges()}) >= 3, "large ranges do not spread")
                space.change("split", "z1")
                space.rotate()
                victim.kill()
                space.rotate()
                victim.start()
                space.rotate()
                space.settled()
            finally:
                done.set()
            for client in clients:
                client.result()
        self.assertTrue(space.values() == {key: values[-1] for key, values in written.items()})
        events = collections.defaultdict(list)
        while sum(map(len, events.values())) < sum(map(len, written.values())):
            for event in next(watch).events:
                events[event.entry.key.decode()].append(event.entry.value)
        self.assertTrue(events == written)


class LargeValues(RangeTest):
    flags = RangeTest.flags + ["--cache-mb", "0"]

    def test_a_restored_backup_finishes_the_move(self):
        space = Space(self.node, "large")
        values = {f"k{number:02}": bytes([number]) * VALUE_MAX for number in range(12)}
        for key, value in values.items():
            space.put(key, value)
        destination = (space.ranges()[0]["group"] + 1) % GROUPS
        file = self.directory() / "backup"
        space.rotate()
        self.pawl(self.node.grpc, "backup", file)
        for copy in (space, Space(self.rebuilt("restore", file), "large")):
            self.assertEqual([it["group"] for it in copy.settled()], [destination])
            self.assertTrue(copy.values() == values)
            copy.put("later", "1")


class Recovery(RangeTest):
    node_count = 4

    def test_groups_that_lost_a_move_agree_on_its_owner(self):
        def is_placed():
            groups = json.loads(self.cluster.ask("group", "list").stdout)["groups"]
            return all(len(it["nodes"]) == 3 for it in groups[1:])

        wait_for(is_placed, "the groups do not shrink to three replicas")
        names = ("a", "b")
        spaces = [Space(self.node, it) for it in names]
        for space, group in itertools.product(spaces, range(GROUPS)):
            space.put(f"k{group}", "1", ttl_ms=600_000)
            space.change("split", f"k{group}", group=group)
            space.settled()
        entries = [space.entries() for space in spaces]
        self.cluster.kill()
        old = [shutil.copytree(node.data, self.directory() / "old") for node in self.cluster.nodes]
        self.cluster.start()
        for space in spaces:
            space.rotate()
            space.settled()
        self.cluster.kill()
        # The groups that this node lacks come from before the moves.
        for survivor in self.cluster.nodes:
            node = self.rebuilt("recover", "--stale", survivor.data, *old)
            for name, expected in zip(names, entries):
                space = Space(node, name)
                self.assertEqual(space.entries(), expected)
                space.rotate()
                space.settled()
                self.assertEqual(space.entries(), expected)
                self.assertEqual(space.call("GET /v1/space", space=space.name)["keys"], str(GROUPS))
            node.kill()


if __name__ == "__main__":
    unittest.main()
