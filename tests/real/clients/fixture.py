"""What the tests in this directory share. Each is run as: NAME_test.py BIN [unittest arguments]"""

import contextlib
import functools
import pathlib
import subprocess
import sys
import tempfile
import unittest

BIN = pathlib.Path(sys.argv.pop(1)).resolve()
ROOT = pathlib.Path(__file__).resolve().parents[3]

from cluster import campaign, nodes  # noqa: E402

wait_for = campaign.wait_for


class ClusterTest(unittest.TestCase):
    @functools.cached_property
    def directories(self):
        """Entered before the first cluster starts, so they are removed only after all nodes have ended."""
        self.addCleanup(delattr, self, "directories")
        return self.enterContext(contextlib.ExitStack())

    def directory(self):
        path = self.directories.enter_context(tempfile.TemporaryDirectory(prefix="pawl-clients-"))
        return pathlib.Path(path)

    def start(self, count, flags=lambda cluster: []):
        cluster = nodes.Cluster(BIN / "pawld", BIN / "pawl", self.directory(), count)
        self.addCleanup(cluster.kill)
        for node in cluster.nodes:
            node.command += flags(cluster)
        cluster.shard()
        cluster.start()
        cluster.leader_of("orders", 60)
        return cluster

    def pawl(self, endpoints, *words, code=0, script=b"", timeout_s=30):
        """Checks the exit code. Returns standard output after a success, and standard error otherwise."""
        done = subprocess.run([BIN / "pawl", "--endpoints", endpoints, "--timeout", str(timeout_s), *map(str, words)],
                              input=script, capture_output=True, timeout=90)
        self.assertEqual(done.returncode, code, done)
        return (done.stderr if code else done.stdout).decode()
