"""The data of shapes.py: writes it to a cluster, remembers what was acknowledged, and reads all of it back."""

import concurrent.futures
import contextlib
import itertools
import json
import random
import threading
import time

from cluster import pipeline, probe
from operated import NAMES, require

KIB, MIB = 1 << 10, 1 << 20
PATIENCE_S = 180
# From just above the size that can be evicted, to the largest value.
VALUE_SIZES = 300, 5 * KIB, 20 * KIB, 70 * KIB, 300 * KIB, 20 * KIB, 130 * KIB
LARGEST_VALUE = 1536 * KIB
SMALL_KEYS, KEYED_WRITES = 10_400, 33_000
RANGED_SPACE, RANGED_KEYS = "ranged:shapes", 300
TEXT = random.Random(1).randbytes(LARGEST_VALUE).hex()


def value_of(serial, size):
    """Every serial number gives another value."""
    start = serial % LARGEST_VALUE
    return f"{serial:08}{TEXT[start:start + size - 8]}"


def encode(words):
    return f"*{len(words)}\r\n" + "".join(f"${len(word)}\r\n{word}\r\n" for word in words)


def ask_all(nodes, commands):
    """The replies to pipelined commands, which must be safe to repeat. After a failure it tries the next node."""
    replies, deadline = {}, time.monotonic() + PATIENCE_S
    for node in itertools.cycle(nodes):
        left, problem = [at for at in range(len(commands)) if at not in replies], None
        try:
            with probe.Connection(node.resp, PATIENCE_S) as connection:
                connection.socket.sendall("".join(encode(commands[at]) for at in left).encode())
                for at in left:
                    try:
                        replies[at] = connection.read()
                    except probe.RespError as error:
                        problem = f"{' '.join(commands[at])[:80]}: {error}"
                        require(str(error).startswith(pipeline.ASKED_AGAIN), f"node {node.id}: {problem}")
        except OSError as error:
            problem = error
        if problem is None:
            return [replies[at] for at in range(len(commands))]
        require(time.monotonic() < deadline, f"no node served for {PATIENCE_S} s; node {node.id}: {problem}")
        time.sleep(0.05)


def batches(items, size):
    items = iter(items)
    while batch := list(itertools.islice(items, size)):
        yield batch


def expect_replies(nodes, expectations, batch_size):
    """`expectations` are pairs of a command and its reply."""
    for batch in batches(expectations, batch_size):
        for (command, expected), reply in zip(batch, ask_all(nodes, [command for command, _ in batch])):
            if reply != expected:
                require(False, f"{' '.join(command)[:80]}: expected {str(expected)[:40]}, got {str(reply)[:40]}")


def spread(kind, count):
    """Names in all of 16 groups."""
    return [f"{NAMES[number % len(NAMES)]}/{kind}/{number}" for number in range(count)]


class Data:
    def __init__(self, cluster):
        self.cluster = cluster
        self.serials = itertools.count(1)
        # By key, the arguments of value_of(); None once it is deleted.
        self.large, self.small = {}, {}
        self.ranged = {}
        self.sequences = {}
        self.keyed_writes = []

    def running_nodes(self):
        return [node for node in self.cluster.nodes if node.is_running()]

    def set(self, model, sizes):
        """`sizes` maps keys to the sizes of their new values."""
        values = {key: (next(self.serials), size) for key, size in sizes.items()}
        expect_replies(self.running_nodes(), ((("SET", key, value_of(*it)), "OK") for key, it in values.items()),
                       16 if model is self.large else 2000)
        model.update(values)

    def delete(self, model, keys):
        for batch in batches(keys, 2000):
            ask_all(self.running_nodes(), [("DEL", key) for key in batch])
        model.update(dict.fromkeys(keys))

    def write_and_delete(self, byte_count):
        """Leaves only history and obsolete rows. Returns the revision of the first write."""
        keys = [f"scratch/{number}" for number in range(byte_count // MIB)]
        self.set(self.large, {keys[0]: MIB})
        revision = json.loads(self.cluster.until(f"--format json get {keys[0]}"))["entry"]["revision"]
        self.set(self.large, dict.fromkeys(keys[1:], MIB))
        self.delete(self.large, keys)
        return revision

    def fill(self, large_bytes, sequence_count):
        self.set(self.small, dict.fromkeys(spread("small", SMALL_KEYS), 40))
        self.create_sequences(sequence_count)
        self.import_ranged_keys()
        # One group after the other, so that the first ones are idle while the journal moves on.
        for name in NAMES:
            sizes, left = {}, large_bytes // len(NAMES)
            for number, size in enumerate(itertools.chain([LARGEST_VALUE], itertools.cycle(VALUE_SIZES))):
                if left <= 0:
                    break
                sizes[f"{name}/large/{number}"], left = size, left - size
            self.set(self.large, sizes)

    def create_sequences(self, count):
        self.sequences = dict.fromkeys(spread("sequence", count), 0)
        for names in batches(self.sequences, 4000):
            ask_all(self.running_nodes(), [("SEQ.CREATE", name) for name in names])
        writes = zip(itertools.cycle(list(self.sequences)), pipeline.keys(KEYED_WRITES))
        # A batch names no sequence twice, so a retry cannot change the order of its values.
        for batch in batches(writes, min(count, 4000)):
            for name, key in batch:
                self.sequences[name] += 1
                self.keyed_writes.append((("SEQ.NEXT", name, "KEY", key), self.sequences[name]))
            expect_replies(self.running_nodes(), self.keyed_writes[-len(batch):], len(batch))

    def import_ranged_keys(self):
        self.ranged = {f"{number:04}": value_of(next(self.serials), 10 * KIB) for number in range(RANGED_KEYS)}
        file = self.cluster.folder / "ranged.jsonl"
        file.write_text("".join(json.dumps({"space": RANGED_SPACE, "key": key, "value": value}) + "\n"
                                for key, value in self.ranged.items()))
        self.cluster.until(f"import {file}")

    def change(self):
        """Overwrites half of the keys in every group, and deletes a tenth."""
        for model in self.small, self.large:
            keys = [key for key, value in model.items() if value]
            changed = set(random.Random(2).sample(keys, len(keys) // 2)) | {key for key in keys if key.endswith("/0")}
            self.set(model, {key: model[key][1] for key in keys if key in changed})
            self.delete(model, keys[3::10])

    @contextlib.contextmanager
    def client_writing(self, may_be_lost=False):
        """A client that writes a new key to each group in turn."""
        done = threading.Event()

        def write():
            for name in itertools.cycle(NAMES):
                self.set({} if may_be_lost else self.small, {f"{name}/client/{next(self.serials)}": 40})
                if done.wait(0.05):
                    return

        with concurrent.futures.ThreadPoolExecutor(1) as pool:
            client = pool.submit(write)
            try:
                yield
            finally:
                done.set()
            client.result()

    def skip_sequence_values(self, count):
        self.sequences = {name: value + count for name, value in self.sequences.items()}

    def verify_large_values(self, node, prefix=""):
        expect_replies([node], ((("GET", key), it and value_of(*it)) for key, it in self.large.items()
                                if key.startswith(prefix)), 32)

    def verify(self, node):
        self.verify_large_values(node)
        expect_replies([node], ((("GET", key), it and value_of(*it)) for key, it in self.small.items()), 4000)
        # A retry gets the first reply, and does not change its sequence.
        expect_replies([node], self.keyed_writes, 4000)
        by_group = sorted(self.sequences, key=lambda name: name.partition("/")[0])
        expect_replies([node], ((("MGET", *names), [str(self.sequences[name]) for name in names])
                                for names in batches(by_group, 100)), 40)
        listing = self.cluster.until(f"--format json scan --space {RANGED_SPACE}", node.grpc)
        found = {it["key"]: it["value"] for it in map(json.loads, listing.splitlines())}
        require(found == self.ranged, f"node {node.id} has other keys or values in {RANGED_SPACE}")
