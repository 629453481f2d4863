"""Shared by the tests in this directory. Each is run as: NAME_test.py BIN_DIR [TEST...]"""

import contextlib
import http.client
import functools
import os
import pathlib
import re
import subprocess
import sys
import tempfile
import time
import unittest
import uuid


from cluster import nodes, probe  # noqa: E402

BIN = pathlib.Path(sys.argv[1]).resolve()
# Some sanitizer builds do not have this library.
FAILING_CALLS = BIN / "failing_calls.so"
TRANSIENT = ("-LOADING", "-NOTLEADER", "-LEADERSHIPLOST", "-TIMEDOUT", "-TRYAGAIN", "-CLUSTERDOWN", "-UNREACHABLE")


def wait_for(condition, what, timeout_s=60):
    deadline = time.monotonic() + timeout_s
    while not condition():
        if time.monotonic() > deadline:
            raise AssertionError(f"timed out waiting for {what}")
        time.sleep(0.02)


def ask_once(node, command, timeout_s=10):
    """The reply to a Redis command; of an error, only "-CODE"."""
    try:
        return probe.ask_once(node.resp, *command.split(), timeout_s=timeout_s)
    except probe.RespError as error:
        return "-" + str(error).split()[0]
    except OSError:
        return "-UNREACHABLE"


def ask(node, command):
    """Retries until the cluster serves. Give a write a KEY unless the cluster has one node."""
    deadline = time.monotonic() + 60
    # One attempt may use all the time. A node that is slow to start would otherwise apply the write once per attempt.
    while (reply := ask_once(node, command, max(deadline - time.monotonic(), 0.1))) in TRANSIENT:
        if not node.is_running() or time.monotonic() > deadline:
            raise AssertionError(f"{command}: {reply}\n{node.log_tail()}")
        time.sleep(0.02)
    return reply


def uuid7(ahead_s=0):
    milliseconds = int((time.time() + ahead_s) * 1000)
    return str(uuid.UUID(int=milliseconds << 80 | 7 << 76 | 2 << 62 | int.from_bytes(os.urandom(7), "big")))


def write(node, command):
    return ask(node, f"{command} KEY {uuid7()}")


def contents(directory):
    return {path: path.read_bytes() for path in directory.rglob("*") if path.is_file()}


def fields(reply):
    return dict(zip(reply[::2], reply[1::2]))


def cause_checkpoint(node):
    """Writes enough to a one-node cluster that its next graceful shutdown leaves a new table file."""
    with probe.Connection(node.resp, 60) as connection:
        connection.socket.sendall(b"".join(b"INCR %01000d\r\n" % n for n in range(200)))
        for _ in range(200):
            connection.read()


def stop(node):
    node.process.terminate()
    assert node.process.wait(60) == 0, node.log_tail()


def flag(node, name):
    return node.command[node.command.index(name) + 1]


def set_flag(node, name, value):
    """None removes the flag."""
    if name in node.command:
        at = node.command.index(name)
        del node.command[at:at + 2]
    if value is not None:
        node.command += [name, str(value)]


def serve_metrics(node):
    set_flag(node, "--http", f"{nodes.LOOPBACK}:{nodes.free_ports(1)[0]}")


def metric(node, name):
    with contextlib.closing(http.client.HTTPConnection(flag(node, "--http"), timeout=60)) as connection:
        connection.request("GET", "/metrics")
        lines = connection.getresponse().read().decode().splitlines()
    return float(dict(line.rsplit(" ", 1) for line in lines)[name])


def new_cluster(directory, size):
    return nodes.Cluster(BIN / "pawld", BIN / "pawl", directory, size, groups=None)


def traced(directory, calls, fault=""):
    """An environment in which pawld lists its changes under `directory` (tests/real/failing_calls.cc)."""
    return dict(os.environ, LD_PRELOAD=str(FAILING_CALLS), PAWL_CALLS_FOLDER=str(directory),
                PAWL_CALLS_LIST=str(calls), PAWL_CALLS_FAULT=fault)


class Test(unittest.TestCase):
    @functools.cached_property
    def directories(self):
        """Entered before the first cluster starts, so they are removed only after all nodes have ended."""
        self.addCleanup(delattr, self, "directories")
        return self.enterContext(contextlib.ExitStack())

    def directory(self):
        path = self.directories.enter_context(tempfile.TemporaryDirectory(prefix="pawl-test-"))
        return pathlib.Path(path).resolve()

    def cluster(self, size):
        cluster = new_cluster(self.directory(), size)
        self.addCleanup(nodes.give_back_ports)
        self.addCleanup(cluster.kill)
        return cluster

    def pawld(self, *words, status=0, **options):
        """Runs pawld to its end and returns its output."""
        done = subprocess.run([BIN / "pawld", *map(str, words)], capture_output=True, text=True, timeout=120, **options)
        self.assertEqual(done.returncode, status, done.stdout + done.stderr)
        return done.stdout + done.stderr

    def migrate_if_refused(self, node):
        """Before a start on a fixture. A format below 12 must be refused unchanged, and the message names both ways."""
        if int(re.search(r"format (\d+)", (node.data / "identity").read_text())[1]) % 1000 >= 12:
            return
        before = contents(node.data)
        self.assertRegex(self.pawld(*node.command[1:], status=65),
                         rf"0\.5\.0.*`pawl upgrade finalize`.*`pawld migrate {node.data}`.*nothing was changed")
        self.assertEqual(contents(node.data), before)
        self.pawld("migrate", node.data)


def main():
    unittest.main(argv=[sys.argv[0], *sys.argv[2:]])
