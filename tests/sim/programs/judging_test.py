"""Nothing passes unjudged, and the simulator's limits accuse nobody. Each rule has a broken and a sound row for each
kind of program to which it applies.

Usage: judging_test.py PAWL_SIM [TEST...]
"""

import dataclasses
import contextlib
import ctypes
import json
import os
import re
import resource
import shlex
import subprocess
import sys

sys.dont_write_bytecode = True

from containers_test import ImageTest  # noqa: E402
from harness import HERE, NODE, PYTHON, main  # noqa: E402
from properties_test import nth, stated  # noqa: E402

PASS, VIOLATION, UNKNOWN = 0, 1, 2
WITH_DRIVERS = ("server", "container")
ALL_KINDS = (*WITH_DRIVERS, "command", "node")
ASK = "curl -s -m 1 db/etc/group > /dev/null"
LOAD = f'driver {{ command: "while :; do {ASK}; sleep 0.5; done" endless: true }}'
LAST_LINES = {PASS: "PASS: 1 run", VIOLATION: "FAIL: seed 1, .+", UNKNOWN: "UNKNOWN: .+"}


@dataclasses.dataclass
class Row:
    name: str
    code: int
    says: str = ""
    blocks: str = ""
    # The program under test begins with this shell command.
    start: str = "true"
    kinds: tuple = WITH_DRIVERS
    flags: str = ""


def pause(every):
    return (f"faults_min: 0 fault {{ kind: PAUSE aim: NOW every_ms {{ min: {every} max: {every} }}"
            " lasts_ms { min: 100 max: 100 } }")


def suite(seconds):
    return f'driver {{ command: "{ASK}; sleep {seconds}" timeout_ms: 2000 }}'


def always(command, more=""):
    return stated("P", "always", f"every_ms: 300 {more}", command=command)


def computes(rounds):
    return f"busybox awk 'BEGIN {{ for (i = 0; i < {rounds}; i++); }}'"


REACHED = stated("reached", "sometimes", command="true")
CRASHES_ONCE = "if [ $PAWL_START = 1 ]; then (sleep 1; kill $$) & fi"
KNOWN_CRASH = 'property { name: "no server crashes" known_failure: true }'
ASSERTS = shlex.join([*PYTHON, "-c", "assert False"])

ROWS = (
    Row("a suite is cut short beside a property", UNKNOWN, "c2 was cut short.*`timeout_ms`", suite(99) + REACHED),
    Row("a suite is cut short beside a check", UNKNOWN, "c2 was cut short", suite(99) + 'check { command: "true" }'),
    Row("a suite ends", PASS, blocks=suite(3) + REACHED),
    Row("a failure behind a known crash", VIOLATION, '(?s)KNOWN .*VIOLATION.*"P" is broken', start=CRASHES_ONCE,
        blocks=KNOWN_CRASH + stated("P", "eventually", "within_ms: 500", command="false")),
    Row("only a known crash", PASS, "(?s)KNOWN .*held +P", start=CRASHES_ONCE,
        blocks=KNOWN_CRASH + stated("P", "eventually", command="true")),
    Row("no fault strikes", UNKNOWN, "no fault struck; run more seeds", pause(900000), kinds=(*WITH_DRIVERS, "node")),
    Row("a fault strikes", PASS, r"under \d faults? ", pause(500), kinds=(*WITH_DRIVERS, "node")),
    *(Row(f"`{failure}` in calm", VIOLATION, '"P" is broken', always(nth(3, failure, "true")))
      for failure in ("test 1 = 2", ASSERTS, "echo 7; echo 100% >&2; exit 1", "exit 7")),
    Row("a failure after a fault", PASS, r"held +P: held in 1 of 1 runs; it answered \d+ times",
        always(nth(4, "false", "true")) + pause(500)),
    Row("a failure before the first success", PASS, "held +P", always(nth(1, "false", "true"))),
    Row("a script that was not copied", UNKNOWN, '"P" has no answer.*`files`',
        always(shlex.join([*PYTHON, "absent.py"]), "within_ms: 500")),
    Row("an assertion that always fails", VIOLATION, '"P" is broken', always(ASSERTS, "within_ms: 500")),
    Row("a loop whose state repeats", VIOLATION, "repeats one state", start="busybox awk 'BEGIN { while (1); }'",
        kinds=ALL_KINDS, flags="--step-timeout 1"),
    Row("an endless computation", UNKNOWN, r"10 times --step-timeout.*was running thread \d+ .*busybox",
        start=computes("1e18"), kinds=ALL_KINDS, flags="--step-timeout 0.2"),
    Row("a violation says what to do", VIOLATION,
        r"VIOLATION seed 1: crash at step \d+ .*\n  replay: .*\n  rule: .+\n  fault: At \d\.\d+ s, \w+ got pause\n"
        r"  next: shrink it with `\S+ minimize ", pause(200), "(sleep 1.5; kill -SEGV $$) & true",
        kinds=(*WITH_DRIVERS, "node")),
)


class Table(ImageTest):
    def write_scenario(self, kind, row):
        serve = json.dumps(f"{row.start}; exec busybox httpd -f -p 80 -h /")
        node = json.dumps(["sh", "-c", f"{row.start}; exec {shlex.join(NODE)} echo"])
        programs = {
            "server": f'server {{ hosts: "db" command: {serve} }} {LOAD}',
            "container": f'images: "images.tar" server {{ hosts: "db" image: "tiny" command: {serve} }} {LOAD}',
            "node": f'workload: "echo" nodes: 1 command: {node} clients {{ script: "mixed" count: 1 }}',
            "command": f'action {{ command: {json.dumps(row.start)} }} check {{ command: "true" }}'}
        self.scenario(programs[kind], row.blocks, faults_ms=2000)

    def check(self, rows, kinds):
        self.image()
        for row in rows:
            for kind in sorted(set(row.kinds) & set(kinds)):
                with self.subTest(row.name, kind=kind):
                    self.write_scenario(kind, row)
                    flags = f"--no-evidence --holds 0 --oracles-off deterministic {row.flags}"
                    output = self.sim(f"run s.textproto {flags}", code=row.code, says=row.says)
                    self.assertRegex(output, rf"\n{LAST_LINES[row.code]}\n\Z")


class Quick(Table):
    def test_servers(self):
        self.check(ROWS, ["server"])


class Slow(Table):
    def test_other_kinds(self):
        self.check(ROWS, ["container", "node", "command"])

    def check_a_long_computation(self, kinds):
        def cpu_seconds():
            return resource.getrusage(resource.RUSAGE_CHILDREN).ru_utime

        before = cpu_seconds()
        subprocess.run(computes("5e6"), shell=True, check=True)
        self.check([Row("it takes three timeouts", PASS, start=computes("5e6"), kinds=kinds,
                        flags=f"--step-timeout {max(0.05, (cpu_seconds() - before) / 3):.2f}")], kinds)

    def test_the_cpu_time_of_an_abandoned_run_is_counted(self):
        def cpu_seconds():
            with contextlib.suppress(ChildProcessError):
                while True:
                    os.wait()
            return sum(resource.getrusage(resource.RUSAGE_CHILDREN)[:2])

        # The programs of an abandoned run lose their parent, and this process must inherit them to see their time.
        prctl, set_child_subreaper = ctypes.CDLL(None).prctl, 36
        prctl(set_child_subreaper, 1)
        self.addCleanup(prctl, set_child_subreaper, 0)
        self.image()
        for kind in ALL_KINDS:
            with self.subTest(kind):
                self.write_scenario(kind, Row("", UNKNOWN, start=f"{computes('2e5')}; {computes('1e18')}"))
                before = cpu_seconds()
                output = self.sim("run s.textproto --no-evidence --holds 0 --rerun-every 0 --step-timeout 0.2",
                                  code=UNKNOWN)
                reported = float(re.search(r"\(([\d.]+) s of processor", output)[1])
                self.assertAlmostEqual(reported / (cpu_seconds() - before), 1, delta=0.2)

    def test_a_long_computation_passes(self):
        self.check_a_long_computation(ALL_KINDS)


# The server of needs_a_peer.py, for an image that has only BusyBox.
NEEDS_A_PEER = """needed=1; [ $1 != unanimous ] || needed=2
if [ $1$HOST = brokenn2 ] && [ $PAWL_START != 1 ]; then needed=2; else busybox httpd -p 81 -h /etc; fi
export needed; exec busybox nc -ll -p 80 -e sh -c 'read -r _
for peer in n0 n1 n2; do
  [ $peer = $HOST ] || ! busybox wget -q -O /dev/null $peer:81/group || needed=$((needed - 1))
done
[ $needed -gt 0 ] || echo "{\\"type\\": \\"ok\\", \\"value\\": \\"$HOST-$PAWL_START-$$\\"}"'
"""


class Members(ImageTest):
    def campaign(self, kind, mode, more="", flags="--seed 3", **expected):
        command = [*PYTHON, str(HERE / "needs_a_peer.py"), kind, mode]
        client = shlex.join([*PYTHON, str(HERE / "either_kind.py"), "client"])
        driver = f'driver {{ workload: "unique-ids" client: {json.dumps("exec " + client)} }}'
        script = json.dumps(f"set -- {mode}; {NEEDS_A_PEER}")
        programs = {
            "container": f'images: "images.tar" server {{ hosts: ["n0", "n1", "n2"] image: "tiny" command: {script}'
                         f' ready {{ port: 80 }} }} {driver}',
            "node": f'workload: "lin-kv" nodes: 3 command: {json.dumps(command)}\n'
                    'clients { script: "mixed" count: 3 }',
            "server": f'server {{ hosts: ["n0", "n1", "n2"] command: {json.dumps("exec " + shlex.join(command))} }}\n'
                      + driver}
        (self.directory / "s.textproto").write_text(
            f'title: "t" span {{ warmup_ms: 400 faults_ms: 1000 }} timeout_ms: 2000\n{programs[kind]}\n{more}\n'
            'fault { kind: KILL_PROCESS aim: NOW hosts: "n2" every_ms { min: 600 max: 600 }'
            ' lasts_ms { min: 9 max: 9 } }')
        return self.sim(f"run s.textproto --no-evidence --holds 0 {flags}", **expected)

    def test_each_member_does_its_share_again(self):
        self.image()
        for kind in "node", "server", "container":
            with self.subTest(kind):
                self.campaign(kind, "broken", flags="--runs 4 --stop", code=VIOLATION,
                              says=r"(?s)serves-again .*did not serve for 20000 ms without n0.*n0 was stopped after")
                self.campaign(kind, "sound", flags="--seed 3 --rerun-every 1")
                self.campaign(kind, "unanimous")
                self.campaign(kind, "broken", 'may_stay_passive: "n2"')

    def test_a_member_may_take_the_time_for_recovery_to_rejoin(self):
        for kind in "node", "server":
            with self.subTest(kind):
                self.campaign(kind, "slow", flags="--seed 3 --rerun-every 0")

    def test_no_member_is_stopped_after_a_removal_or_without_faults(self):
        self.campaign("server", "sound", 'action { host: "n1" at_ms: 100 removes: "n1" }')
        self.campaign("server", "broken", flags="--seed 3 --nemesis none")


if __name__ == "__main__":
    main()
