"""How the cluster harness starts processes."""

import os
import pathlib
import subprocess
import sys
import unittest

from cluster import nodes

PARENT = """
from cluster import nodes
nodes.start(["sh", "-c", "echo ready; exec sleep 50"]).wait()
"""


class Start(unittest.TestCase):
    def test_fork_handlers_do_not_run(self):
        calls = []
        os.register_at_fork(before=lambda: calls.append("before"))
        self.assertEqual((nodes.start(["true"]).wait(), calls), (0, []))

    def test_child_dies_with_its_parent(self):
        with nodes.start([sys.executable, "-B", "-c", PARENT], cwd=pathlib.Path(__file__).parent,
                         stdout=subprocess.PIPE) as parent:
            self.assertEqual(parent.stdout.readline(), b"ready\n")
            parent.kill()
            # The pipe stays open while the child lives.
            self.assertEqual(parent.communicate(timeout=30)[0], b"")

    def test_missing_program_is_reported(self):
        self.assertRaisesRegex(FileNotFoundError, "no-such-program", nodes.start, ["no-such-program"])


if __name__ == "__main__":
    unittest.main()
