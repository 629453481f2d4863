"""The store campaign's workloads. Each records its operations for pawl-check, and its writes for the watchers."""

import binascii
import collections
import contextlib
import itertools
import json
import random
import threading

from operated import GROUPS, nodes, require
from store_client import NoEffect, UnknownOutcome, api, errors

# For requests that must succeed, before and after the faults.
PERSISTENT = 100


def group_of(key):
    """For a key without a slash or a tag, which is its own partition key."""
    return binascii.crc_hqx(key.encode(), 0) % nodes.SLOTS * GROUPS // nodes.SLOTS


def numbers_in(entry):
    return [int(word) for word in entry.value.split()]


def last_number(entry):
    return numbers_in(entry)[-1] if entry.value else None


class History:
    """Events in real-time order, and the arguments with which pawl-check is to check them."""

    def __init__(self, model, *arguments):
        self.model, self.arguments = model, arguments
        self.events = []
        self.processes = collections.defaultdict(itertools.count().__next__)

    @contextlib.contextmanager
    def operation(self, **fields):
        """Yields the completion event, in which the caller sets the result."""
        event = {"process": self.processes[threading.get_ident()], **fields}
        self.events.append({"type": "invoke", **event})
        try:
            yield event
        except NoEffect:
            event["type"] = "fail"
            raise
        except Exception:
            event["type"] = "info"
            del self.processes[threading.get_ident()]
            raise
        finally:
            self.events.append({"type": "ok", **event})

    def save(self, path):
        path.write_text("".join(json.dumps(event) + "\n" for event in self.events))


class Workload:
    """A subclass defines `name`, `step(attempts)` for one random operation, and `read(key, attempts)`."""

    spans_groups = True

    def __init__(self, client, *histories):
        self.client, self.histories = client, histories
        self.history = histories[0]
        self.numbers = itertools.count(1)
        self.acknowledged, self.unknown = {}, set()
        # For each acknowledged request that wrote, the number of groups that it wrote to.
        self.commits = []

    def prepare(self):
        """Creates the keys that the workload expects."""

    def current_keys(self):
        """A window that moves on, so that lists stay short and every group gets its turn."""
        first = len(self.acknowledged) // 20
        return [f"{self.name}-{i}" for i in range(first, first + 8)]

    def submit(self, method, request, writes, attempts):
        """`writes` holds (key, number) for each write in the request."""
        try:
            reply = self.client.call(method, request, attempts)
        except UnknownOutcome:
            self.unknown.update(writes)
            raise
        results = [reply] if method == "Set" else [it.write for it in reply.results if it.HasField("write")]
        if results and all(it.applied for it in results):
            require(len({it.revision for it in results}) == 1, f"one transaction has several revisions: {reply}")
            self.acknowledged.update(dict.fromkeys(writes, results[0].revision))
            self.commits.append(len({group_of(key) for key, _ in writes}))
        return reply

    def confirm_group(self, entry):
        """The count of commits across groups relies on group_of, so the nodes must agree with it.
        False if the write has left the history."""
        request = api.ReadEventsRequest(group=group_of(entry.key.decode()), revision=entry.revision)
        request.start, request.end = entry.key, entry.key + b"\0"
        reply = self.client.call("ReadEvents", request, PERSISTENT, or_none=[errors.COMPACTED])
        require(reply is None or reply.events, f"the key is in another group: {request}")
        return reply is not None

    def scan(self, attempts):
        entries, request = [], api.ScanKeysRequest(prefix=f"{self.name}-".encode())
        while True:
            page = self.client.call("Scan", request, attempts)
            entries += page.entries
            if not page.next:
                return entries
            request.start, request.revision = page.next, page.revision


class Register(Workload):
    name = "register"
    spans_groups = False

    def __init__(self, client):
        super().__init__(client, History("cas-register"))

    def read(self, key, attempts):
        with self.history.operation(f="read", key=key, value=None) as event:
            entry = self.client.call("Get", api.GetKeyRequest(key=key.encode()), attempts).entry
            event["value"] = last_number(entry)
        return entry

    def step(self, attempts):
        key, number = random.choice(self.current_keys()), next(self.numbers)
        operation, condition = {"f": "write", "value": number}, {}
        if random.random() < 0.7:
            old = self.read(key, attempts)
            operation = {"f": "cas", "value": [last_number(old), number]}
            by_value = {"if_value": old.value} if old.value else {"if_absent": True}
            condition = random.choice([by_value, {"if_revision": old.revision}])
        request = api.SetKeyRequest(key=key.encode(), value=b"%d" % number, return_previous=True, **condition)
        with self.history.operation(key=key, **operation):
            reply = self.submit("Set", request, [(key, number)], attempts)
            require(reply.applied == (not condition or reply.previous.value == old.value), f"{request} got {reply}")
            if not reply.applied:
                raise NoEffect


class ListAppend(Workload):
    name = "list-append"

    def __init__(self, client):
        super().__init__(client, History("list-append", "--level", "strict-serializable"))

    def transact(self, steps, attempts):
        request = api.TxnRequest(steps=[
            {"get": {"key": key.encode()}} if kind == "r" else {"append": {"key": key.encode(), "value": b" %d" % new}}
            for kind, key, new in steps])
        with self.history.operation(f="txn", value=steps) as event:
            reply = self.submit("Txn", request, [(key, new) for kind, key, new in steps if kind != "r"], attempts)
            event["value"] = [[kind, key, numbers_in(result.get.entry) if kind == "r" else new]
                              for (kind, key, new), result in zip(steps, reply.results, strict=True)]

    def read(self, key, attempts):
        """A plain read, which must not see half of a transaction either."""
        with self.history.operation(f="txn", value=[["r", key, None]]) as event:
            entry = self.client.call("Get", api.GetKeyRequest(key=key.encode()), attempts).entry
            event["value"] = [["r", key, numbers_in(entry)]]

    def step(self, attempts):
        keys = self.current_keys()
        steps = [["append", key, next(self.numbers)] for key in random.sample(keys, random.randrange(4))]
        steps += [["r", key, None] for key in random.sample(keys, random.randrange(3))]
        random.shuffle(steps)
        if steps:
            self.transact(steps, attempts)
        self.read(random.choice(keys), attempts)


class Bank(Workload):
    """A value is a balance and the number of its write. The balances are checked for their sum, and the numbers for
    strict serializability."""

    name = "bank"
    ACCOUNTS = [f"bank-{i}" for i in range(12)]
    OPENING_BALANCE = 100

    def __init__(self, client):
        self.balances = History("bank", "--total", str(self.OPENING_BALANCE * len(self.ACCOUNTS)))
        super().__init__(client, History("rw-register", "--level", "strict-serializable"), self.balances)

    def prepare(self):
        for key in self.ACCOUNTS:
            self.write({key: self.OPENING_BALANCE}, [], PERSISTENT)

    def write(self, balances, unchanged, attempts):
        writes = [(key, next(self.numbers)) for key in balances]
        request = api.TxnRequest(
            conditions=[{"key": {"key": it.key, "target": "REVISION", "number": it.revision}} for it in unchanged],
            steps=[{"set": {"key": key.encode(), "value": b"%d %d" % (balances[key], new)}} for key, new in writes])
        # A condition that holds is a read of that version.
        steps = [["r", it.key.decode(), last_number(it)] for it in unchanged] + [["w", *it] for it in writes]
        with self.history.operation(f="txn", value=steps):
            self.submit("Txn", request, writes, attempts)

    def read_together(self, keys, attempts, by_scan=False):
        with self.history.operation(f="txn", value=[["r", key, None] for key in keys]) as event:
            if by_scan:
                entries = self.scan(attempts)
            else:
                request = api.TxnRequest(steps=[{"get": {"key": key.encode()}} for key in keys])
                entries = [it.get.entry for it in self.client.call("Txn", request, attempts).results]
            require([it.key.decode() for it in entries] == keys, f"a read of {keys} returned {entries}")
            event["value"] = [["r", key, last_number(entry)] for key, entry in zip(keys, entries)]
        return entries

    def read(self, key, attempts):
        self.read_together([key], attempts)

    def step(self, attempts):
        if random.random() < 0.25:
            with self.balances.operation(f="read", value=None) as event:
                entries = self.read_together(sorted(self.ACCOUNTS), attempts, by_scan=random.random() < 0.5)
                event["value"] = {it.key.decode(): numbers_in(it)[0] for it in entries}
            return
        payer, payee = random.sample(self.ACCOUNTS, 2)
        entries = self.read_together([payer, payee], attempts)
        funds, target = (numbers_in(it)[0] for it in entries)
        amount = min(funds, random.randint(1, 20))
        with self.balances.operation(f="transfer", value={"from": payer, "to": payee, "amount": amount}):
            self.write({payer: funds - amount, payee: target + amount}, entries, attempts)


WORKLOADS = {it.name: it for it in (Register, ListAppend, Bank)}
