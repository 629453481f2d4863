"""The campaign's workloads. Each counts up in its own way, and all languages share its counter."""

import contextlib
import json
import random
import subprocess
import threading
import unittest

from case import DID_NOT_HAPPEN, INCREMENT_SCRIPT
from drivers import CallError

# Without a slash, so that the keys are spread over the groups.
PREFIX = "campaign-"
check = unittest.TestCase()


class History:
    """Events in real-time order. An unknown outcome fails the campaign, so no operation ends in `info`."""

    def __init__(self, model):
        self.model, self.events = model, []

    @contextlib.contextmanager
    def operation(self, function, value=None):
        """Yields the completion event, in which the caller sets the result."""
        event = {"type": "ok", "process": threading.get_native_id(), "f": function, "value": value}
        self.events.append({**event, "type": "invoke"})
        yield event
        self.events.append(event)

    def verify(self, checker, path):
        path.write_text("".join(json.dumps(event) + "\n" for event in self.events))
        subprocess.run([checker, "--quiet", "--require-evidence", "--model", self.model, path], check=True)


class Workload:
    """Counts in a key. A subclass defines `advance(client)`, which returns the new number or, without effect, None."""

    model = "sequencer"

    def __init__(self):
        self.name = PREFIX + type(self).__name__.lower()
        self.history = History(self.model)
        self.numbers = []

    def prepare(self, client):
        """Returns the revisions of the keys that it has created."""
        return [int(client("set", key=key, value="0")["revision"]) for key in self.changes()]

    def changes(self):
        """The values that each key has had, in order."""
        return {self.name: range(len(self.numbers) + 1)}

    def step(self, client):
        with self.history.operation("next") as event:
            number = event["value"] = self.advance(client)
            if number is None:
                event["type"] = "fail"
            else:
                self.numbers.append(number)

    def current(self, client):
        return client.number("get", key=self.name)

    def verify(self, client):
        check.assertCountEqual(self.numbers, range(1, self.current(client) + 1), f"{self.name}: gap or duplicate")


class Increment(Workload):
    def advance(self, client):
        return client.number("increment", key=self.name, delta="1")


class Script(Workload):
    def advance(self, client):
        return client.number("script", source=INCREMENT_SCRIPT, keys=[self.name], args=[])


class Swap(Workload):
    def advance(self, client):
        old = self.current(client)
        return old + 1 if client("swap", key=self.name, expected=str(old), value=str(old + 1))["swapped"] else None


class Transfer(Workload):
    contenders = threading.Semaphore(10)

    def step(self, client):
        with self.contenders:
            super().step(client)

    def changes(self):
        return {**super().changes(), self.name + "-source": range(0, -len(self.numbers) - 1, -1)}

    def advance(self, client):
        try:
            return int(client.transfer(self.name + "-source", self.name).result()["value"])
        except CallError as error:
            # A library may limit how often it reruns a transaction.
            check.assertEqual((error.code, error.certainty), ("CONFLICT", DID_NOT_HAPPEN), error)
            return None


class Locked(Workload):
    model = "fencing-lock"

    def step(self, client):
        with self.history.operation("acquire") as event:
            lock = client.lock(self.name + "-lock")
            token = event["value"] = int(lock.result()["token"])
        number = self.current(client) + 1
        client("set", key=self.name, value=str(number), guard=lock.request["handle"])
        self.numbers.append(number)
        check.assertEqual(lock.events, [])
        with self.history.operation("release", token):
            client.unlock(lock)


class Sequence(Workload):
    def prepare(self, client):
        client("create", name=self.name)
        return []

    def changes(self):
        return {}

    def current(self, client):
        return client.number("current", name=self.name)

    def advance(self, client):
        return client.number("next", name=self.name)

    def step(self, client):
        super().step(client)
        count = random.randint(1, 5)
        with self.history.operation("reserve", [count, None]) as event:
            reserved = client("reserve", name=self.name, count=count)
            first, last = int(reserved["first"]), int(reserved["last"])
            event["value"] = [count, [first, last]]
        self.numbers.extend(range(first, last + 1))


class Allocator(Sequence):
    model = "unique-ids"
    BLOCK = 2

    def __init__(self):
        super().__init__()
        self.latest = {}

    def step(self, client):
        with self.history.operation("generate") as event:
            number = event["value"] = int(client("allocate", name=self.name, block=self.BLOCK, count=1)["values"][0])
        check.assertGreater(number, self.latest.get(client, 0))
        self.latest[client] = number
        self.numbers.append(number)

    def verify(self, client):
        unused = self.current(client) - len(self.numbers)
        check.assertIn(unused, range(2 * self.BLOCK * len(self.latest)), "an allocator holds at most two blocks")


WORKLOADS = (Sequence, Allocator, Increment, Script, Swap, Transfer, Locked)
