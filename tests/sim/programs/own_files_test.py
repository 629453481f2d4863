"""A command owns its scratch space and its results. Usage: own_files_test.py PAWL_SIM [TEST...]"""

import contextlib
import json
import os
import pathlib
import re
import signal
import subprocess
import sys
import time
from xml.etree import ElementTree

sys.dont_write_bytecode = True

from containers_test import ASKS, SERVE, ComposeTest, shell  # noqa: E402
from harness import SIM, main  # noqa: E402
from servers_test import ServerTest, block, driver, server  # noqa: E402

ENDLESS = "touch started; while :; do env true; sleep 0.0001; done"
# It begins to copy an image, and then waits for as long as its parent lives.
SKOPEO = """#!/bin/sh
[ ! -e no-image ] || exit 1
[ "$1" = copy ] || exec echo {}
layout=${5#oci:}
mkdir -p "$layout/read-only" && touch "$layout/read-only/started" && chmod 555 "$layout/read-only"
exec tail --pid=$PPID -s 0.05 -f /dev/null
"""
# In each scenario, one phase makes a file `started` and goes on for long.
PHASES = {
    "image": ['server { hosts: "db" image: "./image.tar" command: "true" }', driver()],
    "prepare": [server(more=f'prepare: "{ENDLESS}"'), driver()],
    "run": [server(), block("driver", ENDLESS)],
}
RUN = "run s.textproto --runs 1000 --jobs 2 --holds 0 --json r.json --junit r.xml --html r.html"


def wait_until(condition):
    while not condition():
        time.sleep(0.01)


def live_processes(session):
    found = []
    for path in pathlib.Path("/proc").glob("[0-9]*/stat"):
        with contextlib.suppress(OSError):
            state, _, _, own_session = path.read_text().rpartition(")")[2].split()[:4]
            found += [path.parent.name] if int(own_session) == session and state != "Z" else []
    return found


def as_timeout_does(pid):
    """The second signal comes once the first has been delivered, so that the kernel cannot merge them."""
    os.kill(pid, signal.SIGTERM)
    wait_until(lambda: re.search(r"ShdPnd:\s0+\n", pathlib.Path(f"/proc/{pid}/status").read_text()))
    os.killpg(pid, signal.SIGTERM)


# Each row says how to send the signal, and gives the exit code.
SIGNALS = {
    "SIGTERM": (lambda pid: os.kill(pid, signal.SIGTERM), 143),
    "Ctrl-C": (lambda pid: os.killpg(pid, signal.SIGINT), 130),
    "timeout": (as_timeout_does, 143),
    "SIGKILL": (lambda pid: os.kill(pid, signal.SIGKILL), -signal.SIGKILL),
}
# A run goes on for 3 s after a signal, so that phase has fewer rows.
INTERRUPTIONS = [
    *((phase, RUN, name) for phase in ("image", "prepare") for name in SIGNALS),
    ("run", RUN, "timeout"), ("run", RUN, "SIGKILL"),
    ("run", "replay s.textproto --quiet", "Ctrl-C"), ("run", "hash s.textproto --runs 1000", "SIGTERM"),
    ("run", "sites s.textproto", "timeout"),
    ("prepare", "minimize s.textproto", "timeout"), ("prepare", "cause s.textproto", "Ctrl-C"),
    ("run", "init -- sh endless.sh", "timeout"),
]


class OwnFiles(ServerTest):
    def setUp(self):
        super().setUp()
        self.cache = self.directory / "cache"
        self.environment |= {"PAWL_SIM_CACHE": str(self.cache), "PATH": f"{self.directory}:{os.environ['PATH']}"}
        for name, text in ("skopeo", SKOPEO), ("manifest.json", "[{}]"), ("endless.sh", ENDLESS):
            self.write(name, text).chmod(0o755)
        subprocess.run(["tar", "-cf", "image.tar", "manifest.json"], cwd=self.directory, check=True)

    def write(self, name, text):
        path = self.directory / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text)
        return path

    def failing(self, name, words):
        self.write(name, f'title: "t" server {{ hosts: "a" command: "echo {words}; exit 1" }} '
                         'driver { command: "true" }')

    def start(self, arguments):
        """Returns once the long phase has begun."""
        process = self.enterContext(subprocess.Popen(
            [SIM, *arguments.split()], cwd=self.directory, env=self.environment, start_new_session=True, text=True,
            stdout=subprocess.PIPE, stderr=subprocess.STDOUT))
        self.addCleanup(process.kill)
        wait_until(lambda: process.poll() is not None or any("started" in it for _, _, it in os.walk(self.directory)))
        return process

    def leftovers(self):
        return [*self.scratch.iterdir(), *self.cache.glob("**/pawl-sim-*"), *self.cache.glob("prepared-*")]

    def test_an_interruption_leaves_the_reports_and_nothing_else(self):
        for phase, command, name in INTERRUPTIONS:
            with self.subTest(phase=phase, command=command.split()[0], signal=name):
                self.scenario(*PHASES[phase])
                send, code = SIGNALS[name]
                process = self.start(command)
                send(process.pid)
                output = process.communicate()[0]
                self.assertEqual(code, process.returncode, output)
                wait_until(lambda: not live_processes(process.pid))
                if name == "SIGKILL":
                    self.assertNotEqual([], self.leftovers())
                    self.scenario(*PHASES["image"])
                    no_image = self.write("no-image", "")
                    self.sim("run s.textproto", code=65)
                    no_image.unlink()
                elif command == RUN:
                    self.check_reports()
                self.assertEqual([], self.leftovers())

    def check_reports(self):
        reports = [self.directory / f"r.{kind}" for kind in ("json", "xml", "html")]
        self.assertTrue(json.loads(reports[0].read_text())["campaigns"][0]["interrupted"])
        self.assertIsNotNone(ElementTree.parse(reports[1]).find(".//error"))
        for report in reports:
            report.unlink()

    def evidence(self):
        return {path.parent.name: re.search(r"bug-\w+", path.read_text())[0]
                for path in self.directory.glob("pawl-failures/*/verdict.txt")}

    def test_scenarios_of_one_name_keep_their_evidence(self):
        for name in "abc":
            self.failing(f"{name}/test.textproto", f"bug-{name}")
        output = self.sim("run a b c --runs 1 --holds 0", code=1)
        self.assertEqual({"test-1": "bug-a", "test-1.2": "bug-b", "test-1.3": "bug-c"}, self.evidence())
        self.assertEqual(["test-1", "test-1.2", "test-1.3"], re.findall(r"evidence: pawl-failures/(\S+)", output))
        self.sim("replay c/test.textproto", code=1)
        self.assertEqual("bug-c", self.evidence()["test-1"])

    def test_a_running_command_keeps_its_files(self):
        for name in "ab":
            self.failing(f"{name}/test.textproto", f"bug-{name}")
        self.scenario(*PHASES["run"])
        self.write("scratch/pawl-sim-of-user/file", "")
        first = self.start("run a s.textproto --runs 1 --holds 0")
        first.send_signal(signal.SIGSTOP)
        before = set(self.scratch.iterdir())
        second = subprocess.run([SIM, "replay", "b/test.textproto"], cwd=self.directory, env=self.environment,
                                capture_output=True)
        self.assertEqual(1, second.returncode)
        self.assertEqual({"test-1": "bug-a", "test-1.2": "bug-b"}, self.evidence())
        self.assertEqual((2, before), (len(before), set(self.scratch.iterdir())))


class Mounts(ComposeTest):
    def test_results_do_not_reach_the_next_run(self):
        def mounted_files():
            services = {"db": shell(f"echo sees $(find /app | sort); {SERVE}") | {"volumes": [".:/app"]}}
            trace = self.compose(services, ASKS, 'check { command: "false" }', code=1, faults_ms=100)
            return re.search("db log: sees (.*)", trace)[1].split()
        self.image()
        try:
            os.setxattr(self.directory, "user.test", b"")
        except OSError:
            self.skipTest("the file system has no extended attributes")
        (self.directory / "old").mkdir()
        before = mounted_files()
        self.assertLess({"/app/old", "/app/compose.yaml"}, set(before))
        for flags in "--out new/evidence --json r.json --junit old/r.xml --keep kept", "--out old --keep old":
            with open(self.directory / "log", "w") as log:
                done = subprocess.run([SIM, "run", "s.textproto", "--runs", "1", *flags.split()], cwd=self.directory,
                                      env=self.environment, stdout=log, stderr=log)
            self.assertEqual(1, done.returncode)
        self.assertEqual({"s-1", "seed-1", "r.xml"}, set(os.listdir(self.directory / "old")))
        self.assertEqual(before, mounted_files())


if __name__ == "__main__":
    main()
