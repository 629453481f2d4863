"""The manual lists the metrics, flags and commands that the programs have.

tests/real/protocols_test.cc checks the Redis, gRPC and error tables.
"""

import contextlib
import http.client
import re
import subprocess
import unittest

from manual import BIN, nodes, read, running_cluster


def help_of(program, flag="--help"):
    return subprocess.run([BIN / program, flag], capture_output=True, text=True, check=True, timeout=60).stdout


def first_column(page):
    """The first word of each code span in the first column of the page's tables."""
    cells = re.findall(r"^\| (.*?) \|", read(page), re.MULTILINE)
    return {span.split()[0] for cell in cells for span in re.findall(r"`([^`]+)`", cell)}


def scrape_metrics():
    address = f"{nodes.LOOPBACK}:{nodes.free_ports(1)[0]}"
    with running_cluster(1, "--http", address):
        with contextlib.closing(http.client.HTTPConnection(address, timeout=60)) as connection:
            connection.request("GET", "/metrics")
            return connection.getresponse().read().decode()


class Reference(unittest.TestCase):
    def assert_listed(self, names, page):
        self.assertTrue(names)
        self.assertEqual(set(), set(names) - first_column(page), f"missing from {page}")

    def test_metrics(self):
        metrics = scrape_metrics()
        names = set(re.findall(r"^# TYPE (\w+) ", metrics, re.MULTILINE))
        self.assertEqual(names, set(re.findall(r"^# HELP (\w+) \S", metrics, re.MULTILINE)))
        table = read("docs/monitoring.md").partition("## Metrics")[2].partition("| `limit` label")[0]
        families = tuple(re.findall(r"`((?:pawl|process)_\w*)\*?`", table))
        self.assertEqual([], [name for name in names if not name.startswith(families)])
        self.assertEqual([], [it for it in families if not any(name.startswith(it) for name in names)])
        self.assert_listed(re.findall(r'limit="(\w+)"', metrics), "docs/monitoring.md")

    def test_server_flags(self):
        declared = " ".join(re.findall(r"^  (-\S+)", help_of("pawld"), re.MULTILINE))
        self.assertEqual(set(re.findall(r"--[\w-]+", declared)), first_column("docs/reference/flags.md"))

    def test_client_commands(self):
        commands = re.findall(r"^  ([a-z][a-z-]+)\b.*\n {8}\S", help_of("pawl", "--help-all"), re.MULTILINE)
        self.assert_listed(commands, "docs/reference/cli.md")


if __name__ == "__main__":
    unittest.main()
