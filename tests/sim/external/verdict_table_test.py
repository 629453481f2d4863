"""One table of verdicts, which runs on a Maelstrom node and on a real server.

Usage: verdict_table_test.py PAWL_SIM [TEST...]
"""

import dataclasses
import json
import re
import shlex
import sys

sys.dont_write_bytecode = True

from harness import HERE, PYTHON, SimTest, main  # noqa: E402

PROGRAM = str(HERE / "either_kind.py")
PASS, VIOLATION, UNKNOWN = 0, 1, 2


@dataclasses.dataclass
class Case:
    """`at_start` and `at_call` are the statements of either_kind.py."""
    name: str
    code: int
    says: str
    at_start: str = ""
    at_call: str = ""
    faults: str = ""
    hosts: int = 1
    command: str = "replay"


def fault(kind, every, lasts, more=""):
    return (f"fault {{ kind: {kind} {more} every_ms {{ min: {every} max: {every} }}"
            f" lasts_ms {{ min: {lasts} max: {lasts} }} }}\n")


def once(kind, more=""):
    return fault(kind, 400, 9000, f"aim: NOW {more}")


def after_disk_error(action):
    return f"def on_disk_error(error): {action}"


def hint(**fields):
    return f"log({'pawl: ' + json.dumps(fields)!r})"


CRASHES, FULL_DISK = fault("CRASH", 200, 20, "aim: NOW"), fault("FULL_DISK", 10, 2000)
FAILED_DISK = fault("FAILED_DISK", 1, 3000)
KILL_N1 = fault("KILL_PROCESS", 400, 150, 'aim: NOW hosts: "n1"')

QUICK = (
    Case("a sound program survives power cuts", PASS, "(?s)n0 DIES.*run passed", faults=CRASHES),
    Case("a lost write names what the disk lost", VIOLATION,
         r"is lost.*Before that.*n0 lost bytes \d+ to \d+ of journal, written by write", "syncs = False",
         faults=CRASHES),
    Case("an exit quotes the log", VIOLATION,
         r"crash .*n0 exited with status 3; its last errors: ERROR: bad; it last printed: 7 \| 8 \| 9",
         at_call=r"log('ERROR: bad\n6\n7\n8\n9'); sys.exit(3)"),
    Case("one kind of call fails after the faults", VIOLATION,
         r"serves-again .*add succeeded before, but all \d+ tries in the 4000 ms after the faults",
         at_call="if again and f == 'add': answer = 'refuse'", faults=once("CRASH")),
    Case("a member rejoins slowly", PASS, "run passed", faults=KILL_N1, hosts=2,
         at_call="if again and time.monotonic() < began + 28: answer = 'refuse'"),
    Case("a member never rejoins", VIOLATION, "final reads fail: n1 served none for 30 s", faults=KILL_N1, hosts=2,
         at_call="if again: answer = 'refuse'"),
    Case("a failed assertion", VIOLATION, 'assertion .*n0 failed the assertion "M"',
         at_call="asserts(assert_type='always', condition=False)"),
    Case("a fault at a site", VIOLATION, r"(?s)is lost.*n0 got crash@\S+ before the write of journal.*--at-site crash@",
         "syncs = False", command="run --each-site --site-faults crash --site-visits last --site-filter 'write of'"),
)

SLOW = (
    *(Case(f"SIG{name}", VIOLATION, f"crash .*n0 was killed by SIG{name}",
           at_call=f"import signal; signal.raise_signal(signal.SIG{name})")
      for name in ("SEGV", "BUS", "ILL", "FPE", "ABRT")),
    Case("a crash of another process", VIOLATION, r"crash .*n0 has a process, \w+, that was killed by SIGBUS",
         "os.system('kill -BUS $$')"),
    Case("a kill of another process", PASS, "run passed", "os.system('kill -KILL $$')"),
    Case("endless output", VIOLATION, "crash .*n0 writes endless output", at_call="while True: log('x' * 9999)"),
    Case("an exit after a full disk", PASS, "(?s)No space left.*run passed", faults=FULL_DISK,
         at_call="os.write(os.open(os.urandom(4).hex(), os.O_CREAT | os.O_WRONLY), b'x')"),
    Case("an abort after a disk error", PASS, "(?s)SIGABRT.*run passed", after_disk_error("os.abort()"),
         faults=FAILED_DISK),
    Case("a memory fault after a disk error", VIOLATION, "crash .*SIGSEGV",
         after_disk_error("os.kill(os.getpid(), 11)"), faults=FAILED_DISK),
    Case("an exit after SIGTERM", PASS, "(?s)killed by SIGTERM.*run passed", faults=fault("RETIRE", 300, 100)),
    # Each kill waits for the next step of its host, which is the one after the sleep.
    Case("a kill just as the program leaves", PASS, " 0 violations",
         "if again: time.sleep(0.05); os.mkdir(os.environ['PAWL_START'])", command="run --runs 3",
         faults=FULL_DISK + fault("KILL_PROCESS", 20, 5, "aim: ANY_STEP")),
    *(Case(tool, VIOLATION, f"crash .*n0 has a report of {tool}", at_call=f"log({report!r})") for report, tool in (
        ("==================\nWARNING: DATA RACE\nWrite at 0x1", "Go's race detector: .*Write at"),
        ("WARNING: ThreadSanitizer: data race (pid=7)", "ThreadSanitizer"),
        ("\x1b[1m==7==ERROR: AddressSanitizer: heap-use-after-free", "AddressSanitizer"),
        ("a.c:3:7: runtime error: signed integer overflow", "UndefinedBehaviorSanitizer"))),
    Case("lines that resemble reports", PASS, "run passed",
         r"log('main.go:12: runtime error: recovered\n10:11:12: runtime error: x\nno WARNING: DATA RACE')"),
    Case("a reported violation", VIOLATION, "assertion .*n0 reports: V", at_call=hint(violation="V")),
    Case("a malformed hint", VIOLATION, "crash .*n0 wrote a hint that may have", at_call=hint(leader=1)),
    Case("two leaders of a term", VIOLATION, r"election-safety .*two leaders of term 4: n\d and n\d",
         hint(leader=True, term=4), hosts=2),
    Case("leaders of two terms", PASS, "run passed", hosts=2,
         at_start="log('pawl: ' + json.dumps({'leader': True, 'term': int(host[1:])}))"),
    Case("unreachable code is reached", VIOLATION, 'n0 failed the assertion "M"',
         at_call="asserts(assert_type='reachability', must_hit=False)"),
    Case("a goal is reached", PASS, " 0 unknown", at_call="asserts(assert_type='sometimes', condition=True)",
         command="run"),
    Case("a goal is never reached", UNKNOWN, 'the assertion "M" was never reached',
         at_call="asserts(assert_type='sometimes', condition=False)", command="run"),
    Case("silence after the faults", VIOLATION, "serves-again", at_call="if again: answer = 'ignore'",
         faults=once("CRASH")),
    Case("the faults have defeated every write", PASS, " 0 violations, 0 unknown", faults=once("CRASH"), command="run",
         at_call="if f == 'add' and (not again or time.monotonic() < began + 1): answer = 'refuse'"),
    Case("one call is lost as the faults end", PASS, "run passed",
         at_call="if again and 'lost' not in globals(): lost = answer = 'ignore'", faults=once("CRASH")),
    Case("a longer time for recovery", PASS, "run passed", faults=KILL_N1 + "timeout_ms: 6000", hosts=2,
         at_call="if again and time.monotonic() < began + 55: answer = 'refuse'"),
    Case("a fault that names a host", PASS, r"(?s)^(?!.*n0 DIES).*n1 DIES", faults=once("CRASH", 'hosts: "n1"'),
         hosts=2),
    Case("a fault that names no known host", 65, '"n7"', faults=once("CRASH", 'hosts: "n7"')),
    Case("a fault that aims at sites", PASS, r"(?s)n0 gets kill-process@\S+.*run passed",
         faults=fault("KILL_PROCESS", 50, 10, 'aim_at: "site"')),
    Case("a site that is never passed", UNKNOWN, "crash@00000001 never struck", command="run --at-site crash@00000001"),
    Case("no faults", PASS, "WARNING .*the scenario has no faults", command="run"),
    Case("mostly unavailable", PASS, r"WARNING .*unavailable for \d\d %", command="run --time-limit 5",
         faults=fault("PAUSE", 300, 2000)),
)


class Table(SimTest):
    def write_scenario(self, kind, case):
        command = [*PYTHON, PROGRAM, kind, case.at_start, case.at_call]
        if kind == "node":
            programs = (f'workload: "g-set" command: {json.dumps(command)} nodes: {case.hosts}\n'
                        'clients { script: "mixed" count: 2 think_us { min: 0 max: 200000 } }\n'
                        'knob { name: "request_timeout_ms" min: 2000 max: 2000 }')
        else:
            hosts, client = [f"n{it}" for it in range(case.hosts)], shlex.join([*PYTHON, PROGRAM, "client"])
            programs = (f'server {{ hosts: {hosts} command: {json.dumps("exec " + shlex.join(command))} }}\n'
                        f'driver {{ workload: "set" client: {json.dumps("exec " + client)} count: {case.hosts} }}')
        recovery = "" if "timeout_ms" in case.faults else "timeout_ms: 400"
        (self.directory / "s.textproto").write_text(
            f'title: "t" span {{ warmup_ms: 400 faults_ms: 600 }} {recovery}\n{programs}\n{case.faults}')

    def check(self, cases):
        for case in cases:
            for kind in ("node", "server"):
                with self.subTest(case.name, kind=kind):
                    self.write_scenario(kind, case)
                    verb, _, flags = case.command.partition(" ")
                    self.sim(f"{verb} s.textproto {flags} --no-evidence --oracles-off deterministic", (), case.code,
                             case.says)


class Quick(Table):
    def test_verdicts(self):
        self.check(QUICK)


class Slow(Table):
    def test_verdicts(self):
        self.check(SLOW)

    def test_evidence(self):
        for kind in ("node", "server"):
            with self.subTest(kind):
                self.write_scenario(kind, Case("", PASS, "", "log('started'); syncs = False"))
                self.sim(f"run s.textproto --keep kept-{kind}")
                self.assertIn("started", (self.directory / f"kept-{kind}" / "seed-1/n0.log").read_text())
                self.assertTrue((self.directory / f"kept-{kind}" / "seed-1/n0/data/journal").read_text())
                self.sim("replay s.textproto --stop-at-step 30 --no-evidence", code=UNKNOWN, says="n0 call: openat of ")
                self.sim("sites s.textproto", says="n0: write of journal by python")
                found = self.sim("run s.textproto --each-site --site-visits last --stop --no-evidence", code=VIOLATION)
                replay = re.search(r"replay: \S+ replay (.*)", found)[1]
                self.sim(f"minimize {replay} --seconds 1 --no-evidence --save saved.textproto", code=VIOLATION)
                self.sim("replay saved.textproto --quiet --no-evidence", code=VIOLATION, says="is lost.*n0 got crash@")


if __name__ == "__main__":
    main()
