"""The generated reference is current, and the guides' own tables name the metrics, flags and commands too.

tests/real/protocols_test.cc checks the Redis, gRPC and error tables.
"""

import contextlib
import http.client
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile
import unittest

from manual import BIN, ROOT, nodes, read, running_cluster


def help_of(program, *words):
    return subprocess.check_output([BIN / program, *(words or ["--help"])], text=True, timeout=60)


def reference(*flags):
    return subprocess.run([sys.executable, ROOT / "ci/reference", "--bin", BIN, *flags], text=True, timeout=280,
                          stdout=subprocess.PIPE, stderr=subprocess.STDOUT)


def first_column(page):
    """The first word of each code span in the first column of the page's hand-written tables."""
    text = re.sub(r"(?s)<!-- ci/reference .*?<!-- end -->", "", read(page))
    cells = re.findall(r"^\| (.*?) \|", text, re.MULTILINE)
    return {span.split()[0] for cell in cells for span in re.findall(r"`([^`]+)`", cell)}


def scrape_metrics():
    address = f"{nodes.LOOPBACK}:{nodes.free_ports(1)[0]}"
    with running_cluster(1, "--http", address):
        with contextlib.closing(http.client.HTTPConnection(address, timeout=60)) as connection:
            connection.request("GET", "/metrics")
            return connection.getresponse().read().decode()


class Generated(unittest.TestCase):
    def test_pages_are_current(self):
        result = reference("--check")
        self.assertEqual(0, result.returncode, result.stdout)

    def test_a_missing_row_is_reported_and_restored(self):
        directory = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        shutil.copytree(ROOT / "docs/reference", directory, dirs_exist_ok=True)
        rows = {"flags.md": "| `--quota-mb` | 1024 |", "commands.md": "### pawl stream read",
                "simulator-commands.md": "| `--nemesis TEXT` |", "redis-commands.md": "| `CLIENT GETNAME` |",
                "metrics.md": "| `pawl_tls_reload_failed` | gauge |", "routes.md": "### `PUT /v1/keys/{key}`",
                "oracles.md": "| `exit-status` |", "scenario-fields.md": "| `KILL_LEADER` |"}
        for page, row in rows.items():
            (directory / page).write_text(read(directory / page).replace(row, "removed"), encoding="utf-8")
        result = reference("--pages", directory, "--check")
        self.assertEqual((1, set(rows)), (result.returncode, set(re.findall(r"(\S+) is out of date", result.stdout))))
        self.assertEqual(0, reference("--pages", directory).returncode)
        self.assertEqual([], [page for page, row in rows.items() if row not in read(directory / page)])


class Help(unittest.TestCase):
    def test_lines_fit_and_each_command_has_an_example(self):
        self.assertLessEqual(max(map(len, help_of("pawl", "--help-all").splitlines())), 80)
        for program, command in ("pawld", "restore"), ("pawl-sim", "run"):
            overview = help_of(program)
            commands = re.findall(r"^  ([a-z]+)  ", overview, re.MULTILINE)
            self.assertIn(command, commands)
            texts = [help_of(program, it, "--help") for it in commands]
            self.assertEqual([], [line for text in (overview, *texts) for line in text.splitlines() if len(line) > 80])
            for command, text in zip(commands, texts):
                self.assertIn(f"Example:\n  {program} {command} ", text)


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
        commands = re.findall(r"^  ([a-z][a-z-]+)\b.*\n {8,}\S", help_of("pawl", "--help-all"), re.MULTILINE)
        self.assert_listed(commands, "docs/reference/cli.md")


if __name__ == "__main__":
    unittest.main()
