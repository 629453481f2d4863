"""ci/local-cluster, which `ci/quickstart --serve` runs. Usage: local_cluster_test.py BIN"""

import contextlib
import itertools
import pathlib
import signal
import socket
import subprocess
import sys
import tempfile
import unittest

ROOT = pathlib.Path(__file__).resolve().parents[2]
BIN = sys.argv.pop(1)
sys.dont_write_bytecode = True

from cluster import nodes  # noqa: E402


class LocalCluster(unittest.TestCase):
    def setUp(self):
        self.port = next(port for port in nodes.PORTS[::50] if all(nodes.reserve(port + i) for i in range(25)))
        data = self.enterContext(tempfile.TemporaryDirectory())
        self.command = [ROOT / "ci/local-cluster", "--bin", BIN, "--data", data, "--port", str(self.port)]

    @contextlib.contextmanager
    def printed_commands(self):
        with nodes.start(self.command, stdout=subprocess.PIPE, text=True) as process:
            try:
                lines = itertools.takewhile(lambda line: "Ctrl-C" not in line, process.stdout)
                yield "".join(line for line in lines if line.startswith("  "))
            finally:
                process.send_signal(signal.SIGINT)
            self.assertEqual(process.wait(60), 0)

    def test_the_printed_commands_work_and_a_restart_keeps_the_data(self):
        for number in (1, 2):
            with self.printed_commands() as commands:
                output = subprocess.check_output(["sh", "-ec", commands], text=True)
            self.assertIn(f"next tickets {number}\n", output)
            self.assertIn("holding the lock\n", output)
            self.assertIn('"applied":true', output)

    def test_a_port_in_use_is_named(self):
        with socket.create_server((nodes.LOOPBACK, self.port + 11)):
            result = subprocess.run(self.command, capture_output=True, text=True, timeout=90)
        self.assertEqual(result.returncode, 1)
        self.assertIn(str(self.port + 11), result.stderr)


if __name__ == "__main__":
    unittest.main()
