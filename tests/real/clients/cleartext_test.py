"""The programs send no secret in the clear beyond loopback, not even to an address that the cluster names.

The test runs in a network namespace of its own, and adds the address REMOTE there.
"""

import os
import socket
import subprocess
import sys
import time
import unittest

REMOTE = "192.0.2.1"
UNSHARE = ["unshare", "--map-root-user", "--net"]
if __name__ == "__main__" and "PAWL_TEST_IN_NAMESPACE" not in os.environ:
    setup = f"PATH=$PATH:/usr/sbin:/sbin; ip link set lo up && ip address add {REMOTE}/32 dev lo"
    if subprocess.run([*UNSHARE, "sh", "-c", setup], capture_output=True).returncode != 0:
        print("skipped: cannot set up a network namespace")
        sys.exit(77)
    os.execvpe("unshare", [*UNSHARE, "sh", "-c", setup + ' && exec "$@"', "sh", sys.executable, "-B", *sys.argv],
               os.environ | {"PAWL_TEST_IN_NAMESPACE": "1"})

from fixture import BIN, ClusterTest, wait_for  # noqa: E402
from link import Link  # noqa: E402

TOKEN = {"PAWL_TOKEN": "secret"}


def run(program, line, variables):
    if program == "pawl-load" and not (BIN / program).exists():
        raise unittest.SkipTest("this build has no benchmarks")
    return subprocess.run([BIN / program, *line.split()], env=os.environ | variables, stdin=subprocess.DEVNULL,
                          capture_output=True, text=True, timeout=90)


class GivenAddresses(ClusterTest):
    def test_they_are_refused_before_any_connection(self):
        listener = self.enterContext(socket.create_server((REMOTE, 0)))
        listener.setblocking(False)
        address = "%s:%d" % listener.getsockname()
        local = self.start(1).endpoints
        for program, line, variables in [
            ("pawl", f"--endpoints {address} get k", TOKEN),
            ("pawl", f"--endpoints {local},{address} get k", {"PAWL_USER": "app", "PAWL_PASSWORD": "secret"}),
            ("pawl", f"--endpoints {address} user add app", {"PAWL_NEW_PASSWORD": "secret"}),
            ("pawl", f"--endpoints {address} user passwd app", {"PAWL_NEW_PASSWORD": "secret"}),
            ("pawl", f"--endpoints {local} etcd import {address} --source-user app",
             {"PAWL_SOURCE_PASSWORD": "secret"}),
            ("pawl-load", f"--endpoints {address}", TOKEN),
        ]:
            with self.subTest(line):
                done = run(program, line, variables)
                self.assertNotEqual(done.returncode, 0)
                self.assertRegex(done.stderr, "in the clear.*--insecure")
                self.assertRaises(BlockingIOError, listener.accept)


class LearnedAddresses(ClusterTest):
    """Each node advertises a relay at REMOTE, and the programs are given a follower on loopback."""

    def setUp(self):
        self.links = []

        def advertise(cluster):
            link = Link(cluster.nodes[len(self.links)].grpc, REMOTE)
            self.addCleanup(link.close)
            self.links.append(link)
            return ["--advertise-grpc", link.address, "--groups", "1"]

        cluster = self.start(3, advertise)
        leader = cluster.leader_of("k", 60)
        self.follower = next(it for it in cluster.nodes if it is not leader)
        # The follower itself connects to the others once, to pass calls on.
        self.connections("pawl", "member list", {})
        self.connections("pawl", "set k v", {})

    def count(self):
        return sum(it.connection_count for it in self.links)

    def connections(self, program, line, variables):
        before = self.count()
        done = run(program, f"--endpoints {self.follower.grpc} {line}", variables)
        self.assertEqual(done.returncode, 0, done)
        return self.count() - before

    def test_a_leader_is_called_only_when_told(self):
        for line in "set k v", "member list", f"backup {self.directory()}/b":
            self.assertEqual(self.connections("pawl", line, TOKEN), 0, line)

    def test_the_load_generator_calls_a_leader_only_when_told(self):
        load = "--seconds 1 --clients 1 --rate 100"
        self.assertEqual(self.connections("pawl-load", load, TOKEN), 0)
        for line, variables in (f"{load} --insecure", TOKEN), (load, TOKEN | {"PAWL_INSECURE": "1"}), (load, {}):
            self.assertGreater(self.connections("pawl-load", line, variables), 0, (line, variables))

    def lose_the_node_of_a_watch(self, *flags):
        """Returns the count of connections from before the loss."""
        watch = self.enterContext(subprocess.Popen(
            [BIN / "pawl", "--endpoints", self.follower.grpc, *flags, "watch", "k", "--from-revision", "1"],
            env=os.environ | TOKEN, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True))
        self.addCleanup(watch.kill)
        self.assertIn("k", watch.stdout.readline())
        before = self.count()
        self.follower.kill()
        self.assertIn("resuming", watch.stderr.readline())
        return before

    def test_a_watch_stays_with_its_endpoints(self):
        before = self.lose_the_node_of_a_watch()
        time.sleep(2)
        self.assertEqual(self.count(), before)

    def test_a_watch_moves_on_when_told(self):
        before = self.lose_the_node_of_a_watch("--insecure")
        wait_for(lambda: self.count() > before, "the watch did not try another node", 60)


if __name__ == "__main__":
    unittest.main()
