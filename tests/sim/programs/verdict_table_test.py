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
    # Of a node, and of a server. None leaves that kind out.
    workloads: tuple = ("g-set", "set")


def fault(kind, every, lasts, more=""):
    return (f"fault {{ kind: {kind} {more} every_ms {{ min: {every} max: {every} }}"
            f" lasts_ms {{ min: {lasts} max: {lasts} }} }}\n")


def once(kind, more=""):
    return fault(kind, 400, 9000, f"aim: NOW {more}")


def after_disk_error(action):
    return f"def on_disk_error(error): {action}"


def writes(*pieces):
    """Opens the file of the assertions as Go's SDK does without cgo, and writes each piece with a call of its own."""
    return ("out = os.open(os.environ['ANTITHESIS_SDK_LOCAL_OUTPUT'], os.O_RDWR | os.O_CREAT); os.ftruncate(out, 0)\n"
            f"for it in {pieces}: os.write(out, it)")


def assertion(holds, details=b"{}"):
    return (b'{"antithesis_assert": {"hit": true, "must_hit": true, "assert_type": "always", "message": "M",'
            b' "condition": %s, "details": %s}}' % (json.dumps(holds).encode(), details))


def hint(**fields):
    return f"log({'pawl: ' + json.dumps(fields)!r})"


CRASHES, FULL_DISK = fault("CRASH", 200, 20, "aim: NOW"), fault("FULL_DISK", 10, 2000)
FAILED_DISK = fault("FAILED_DISK", 1, 3000)
KILL_N1 = fault("KILL_PROCESS", 400, 150, 'aim: NOW hosts: "n1"')
IDS = ("unique-ids", "unique-ids")
NIL = "panic: runtime error: invalid memory address or nil pointer dereference"
GUIDANCE = b'{"antithesis_guidance":{"guidance_type":"numeric","guidance_data":{"left":1,"right":9},"hit":true}}'
# As each SDK finds the library and calls it. A message has no line feed, and a flush follows it.
VOIDSTAR = """import ctypes
path = '/usr/lib/libvoidstar.so'
assert os.access(path, os.R_OK) and os.path.isfile(path) and os.lstat(path).st_size
library = ctypes.CDLL(path)
library.init_coverage_module(9, b'symbols'), library.notify_coverage(1)
assert library.fuzz_get_random() != library.fuzz_get_random()
def send(message): library.fuzz_json_data(message + b'beyond its size', len(message)), library.fuzz_flush()
send(b'{"antithesis_sdk":{"language":{"name":"Go","version":"go1.24"},"protocol_version":"1.1.0"}}')
"""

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
    Case("a member never rejoins", VIOLATION, r"serves-again .*n1 served none of \d+ calls in the 30000 ms",
         at_call="if again: answer = 'refuse'", faults=KILL_N1, hosts=2, workloads=IDS),
    Case("a nil dereference after a disk error", VIOLATION, "crash .*n0 has a runtime's report of a memory fault",
         after_disk_error(f"log({NIL!r}); os._exit(2)"), faults=FAILED_DISK),
    Case("an assertion through the library", VIOLATION, 'n0 failed the assertion "M"',
         VOIDSTAR + f"send({assertion(False)})"),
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
    Case("a goal is never reached", UNKNOWN, 'the property "M" was never reached',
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
    Case("a crash that quotes a limit of the simulator", VIOLATION, "crash .*n0 exited with status 3.*Read-only",
         at_call="log('Read-only file system; Too many open files'); sys.exit(3)"),
    # Flags.
    *(Case(f"--nemesis {name}", code, says, "syncs = False", command=f"run --nemesis {name} --time-limit 4")
      for name, code, says in (("kill", PASS, r"\d kill-process"), ("crash", VIOLATION, "is lost"))),
    Case("stalls", PASS, "a thread stalls", command="replay --stall-permille 100",
         at_start="import threading; threading.Thread(target=threading.Event().wait, daemon=True).start()"),
    Case("another workload", PASS, r"checked \d+ calls \(\d+ generate\)", command="run --workload unique-ids"),
    Case("the other kind's name of a workload", PASS, "run passed", workloads=("set", "g-set")),
    Case("total availability", VIOLATION, "availability",
         at_call="if 'once' not in globals(): once = answer = 'refuse'",
         command="run --availability total --rate 50 --concurrency 2n --latency 1"),
    # Members.
    Case("a replica never rejoins", VIOLATION, "serves-again .*n1 served none of", faults=KILL_N1, hosts=2,
         at_call="if again: answer = 'refuse'"),
    Case("a replica never serves", VIOLATION, "final reads fail: n1 served none for 30 s", hosts=2,
         at_call="if host == 'n1': answer = 'refuse'"),
    *(Case(f"a passive member may {answer}", PASS, "run passed", at_call=f"if again: answer = '{answer}'", hosts=2,
           faults=f'{KILL_N1} may_stay_passive: "{name}"', workloads=workloads)
      for answer, name, workloads in (("refuse", "n1", IDS), ("ignore", "*", ("g-set", "set")))),
    Case("another member may stay passive", VIOLATION, "n1 served none of", at_call="if again: answer = 'refuse'",
         faults=KILL_N1 + 'may_stay_passive: "n0"', hosts=2, workloads=IDS),
    Case("all members stay passive", VIOLATION, "serves-again", at_call="if again: answer = 'refuse'",
         faults=once("CRASH") + 'may_stay_passive: "*"'),
    Case("an unknown passive member", 65, 'may_stay_passive: .*"n7"', faults='may_stay_passive: "n7"'),
    Case("a demoted member takes no writes", PASS, "run passed", faults=KILL_N1, hosts=2,
         at_call="if again and f == 'add': answer = 'refuse'"),
    Case("the only active member hands over", PASS, "run passed", faults=KILL_N1, hosts=2, workloads=IDS,
         at_call="if again or host == 'n0' and time.monotonic() < began + 1: answer = 'refuse'"),
    Case("it hands over and falls silent", VIOLATION, "n1 served none of", faults=KILL_N1, hosts=2, workloads=IDS,
         at_call="if again or host == 'n0' and time.monotonic() < began + 1: answer = 'ignore' if again else 'refuse'"),
    Case("a member that has never served may refuse", PASS, "run passed", hosts=2, workloads=IDS,
         at_call="if host == 'n1': answer = 'refuse'"),
    Case("a client's own error is no answer", VIOLATION, "a node is silent: n1", hosts=2, workloads=IDS,
         at_call="if host == 'n1': answer = 'ignore'"),
    Case("a removed member", PASS, r"(?s)n1 was killed by SIGTERM(?!.*n1 runs).*run passed", hosts=2,
         faults='action { host: "n1" at_ms: 100 removes: "n1" }', workloads=(None, "set")),
    # No client calls a removed member, so an earlier call starts a timer.
    Case("a removed member exits by itself", PASS, "(?s)n1 exited with status 1.*run passed", hosts=2,
         at_call="if host == 'n1': import os, threading; threading.Timer(0.8, os._exit, [1]).start()",
         workloads=(None, "set"), faults='action { command: "true" removes: "n1" } check { command: "true" }'),
    # Waiting times.
    *(Case(f"a replica converges after {seconds} s {faults}", code, says, faults=faults, hosts=2,
           at_call=f"if host == 'n1' and f == 'read' and time.monotonic() < began + {seconds}: answer = 'stale'")
      for seconds, faults, code, says in ((28, "", PASS, "run passed"), (40, "", VIOLATION, "is lost"),
                                          (40, "timeout_ms: 4500", PASS, "run passed"))),
    Case("each final read is in time, but not all together", VIOLATION, "reads at the end were not answered", hosts=6,
         at_call="now = time.monotonic()\nif host != 'n0' and began + 9 < now < globals().setdefault('t', now) + 25:"
                 " answer = 'refuse'", workloads=("g-set", None)),
    Case("the time for recovery is below a request's timeout", PASS, "run passed",
         faults=once("CRASH") + "timeout_ms: 100", workloads=("g-set", None),
         at_call="if again and time.monotonic() < began + 0.5: answer = 'ignore'"),
    # Reports of runtimes, and named lines.
    *(Case(report, VIOLATION, f"crash .*n0 has a runtime's report of {what}", at_call=f"log({report!r})")
      for report, what in (("[signal SIGSEGV: segmentation violation code=0x1 addr=0x0 pc=0x4]", "a memory fault"),
                           ("fatal error: all goroutines are asleep - deadlock!", "a deadlock"),
                           ("#  SIGSEGV (0xb) at pc=0x7f, pid=7, tid=8", "a memory fault"),
                           ("free(): double free detected in tcache 2", "a memory fault"),
                           ("fatal runtime error: stack overflow", "a stack overflow"))),
    Case("lines that resemble those", PASS, "run passed", f"log('recovered from {NIL}'); log('panic: disk is full')"),
    Case("a named line", VIOLATION, 'assertion .*n0 printed "BUG:", which fail_on_log names: at 7: BUG: index',
         at_call="log('at 7: BUG: index')", faults='fail_on_log: ["never", "BUG:"]'),
    Case("another line", PASS, "run passed", at_call="log('DEBUG')", faults='fail_on_log: "BUG:"'),
    # Assertions, as the SDKs write them.
    *(Case(name, VIOLATION, f'n0 failed the assertion "M"{says}', writes(*pieces)) for name, says, *pieces in (
        ("two threads write lines in two calls each", "", assertion(True), assertion(False), b"\n", b"\n"),
        ("no line feed", "", assertion(False)),
        ("a buffer begins with guidance", "", GUIDANCE + b"\n" + assertion(False) + b"\n"),
        ("a buffer ends inside guidance", "", GUIDANCE[:-1], GUIDANCE[-1:] + b"\n" + assertion(False)),
        ("a buffer ends inside a message", "", assertion(True) + b"\n" + assertion(False)[:50], assertion(False)[50:]),
        ("NaN", ': {"a":"NaN","b":."-Infinity","-nan","inf".}',
         assertion(False, b'{"a": NaN, "b": [-Infinity, -nan, inf]}')),
        ("escapes beside invalid Unicode", r': {"a":"\\"\\n.A"}', assertion(False, b'{"a": "\\"\\n\xff\\u0041"}')),
        ("odd strings", ": .*}{", assertion(False, b'{"a": "}{\n\xff", "b": "\\ud800", "c": "\\""}')))),
    Case("an assertion without a free descriptor", VIOLATION, 'n0 failed the assertion "M"',
         VOIDSTAR + f"try:\n while True: os.dup(2)\nexcept OSError: send({assertion(False)})"),
    Case("guidance in a long loop", PASS, "run passed", VOIDSTAR + f"for _ in range(25000): send({GUIDANCE})"),
    Case("the same in the file", PASS, "run passed",
         writes() + "\nfor _ in range(25000): os.write(out, %r)" % (GUIDANCE + b"\n")),
    Case("two processes interleave", VIOLATION, 'n0 failed the assertion "M"',
         writes(assertion(False)[:50]) + f"\nif not os.fork(): os.write(out, {assertion(True)}); os._exit(0)"
         f"\nos.wait(); os.write(out, {assertion(False)[50:]})"),
    Case("the rest of a message never arrives", UNKNOWN, "n0 left an unfinished message",
         writes(assertion(False)[:50])),
    Case("a line that is no message", 65, "is not JSON", writes(b"hello\n")),
    # Campaigns.
    Case("one kind of call is almost never answered", UNKNOWN, r"only \d of \d+ add calls were answered",
         at_call="if f == 'add' and elements and time.monotonic() < began + 15.3: answer = 'refuse'",
         command="run --time-limit 15"),
    Case("a pass says what it rests on", PASS, faults=CRASHES, command="run",
         says=r"checked \d+ calls \(\d+ add, \d+ read\) under \d faults \(\d crash\)\n"),
    Case("restarts are counted", PASS, command="run", faults=FAILED_DISK,
         says=r"; \d restarts? \(\d of n0\) after a server's own exit.*in seed 1 n0 exited .*Input/output error"),
    Case("no fault strikes", UNKNOWN, "UNKNOWN: no fault struck", faults=fault("PAUSE", 9000, 1) + "faults_min: 0",
         command="run"),
    Case("a scenario asks for each site", VIOLATION, r"(?s)is lost.*--at-site crash@", "syncs = False", command="run",
         faults='each_site: true site_faults: "crash" site_visits: "last" site_filter: "write of"'),
    Case("an option overrides that", PASS, "2 runs for 2 sites", "syncs = False",
         command="run --site-faults kill-process",
         faults='each_site: true site_faults: "crash" site_visits: "last" site_filter: "write of"'),
    *(Case(faults, 65, says, faults=faults) for faults, says in (
        ('each_site: true site_faults: "fire"', "site_faults: .*no fault 'fire'"),
        ("each_site: true site_depth: 3", "site_depth must be 1 or 2"), ("site_depth: 2", "require `each_site: true`"),
        ('fail_on_log: ""', "fail_on_log: give a part of one line"))),
    Case("no faults", PASS, "WARNING .*the scenario has no faults", command="run"),
    Case("mostly unavailable", PASS, r"WARNING .*unavailable for \d\d %", command="run --time-limit 5",
         faults=fault("PAUSE", 300, 2000)),
)


class Table(SimTest):
    def write_scenario(self, kind, case):
        command = [*PYTHON, PROGRAM, kind, case.at_start, case.at_call]
        if kind == "node":
            programs = (f'workload: "{case.workloads[0]}" command: {json.dumps(command)} nodes: {case.hosts}\n'
                        'clients { script: "mixed" count: 2 think_us { min: 0 max: 200000 } }\n'
                        'knob { name: "request_timeout_ms" min: 2000 max: 2000 }')
        else:
            hosts, client = [f"n{it}" for it in range(case.hosts)], shlex.join([*PYTHON, PROGRAM, "client"])
            programs = (f'server {{ hosts: {hosts} command: {json.dumps("exec " + shlex.join(command))} }}\n'
                        f'driver {{ workload: "{case.workloads[1]}" client: {json.dumps("exec " + client)}'
                        f' count: {case.hosts} }}')
        recovery = "" if "timeout_ms" in case.faults else "timeout_ms: 400"
        (self.directory / "s.textproto").write_text(
            f'title: "t" span {{ warmup_ms: 400 faults_ms: 600 }} {recovery}\n{programs}\n{case.faults}')

    def check(self, cases):
        for case in cases:
            for kind, workload in zip(("node", "server"), case.workloads):
                if workload is None:
                    continue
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

    def test_a_bare_run_is_a_small_campaign(self):
        for kind in ("node", "server"):
            with self.subTest(kind):
                bare = "run s.textproto --no-evidence --oracles-off deterministic"
                self.write_scenario(kind, Case("", PASS, "", workloads=IDS))
                self.sim(bare, says=r"(?s) 16 runs, 0 violations.*\nPASS: 16 runs\n", one_seed=False)
                self.sim(f"{bare} --seed 3", says=" 1 runs, .* seed 3,")
                self.write_scenario(kind, Case("", PASS, "", "sys.stdin.readline(); sys.exit(3)"))
                self.sim(bare, code=VIOLATION, says=" 1 runs, 1 violations", one_seed=False)
                self.sim(f"{bare} --keep-going", code=VIOLATION, says=" 16 runs, 16 violations", one_seed=False)

    def test_result_files_carry_the_warnings(self):
        for kind in ("node", "server"):
            with self.subTest(kind):
                self.write_scenario(kind, Case("", PASS, ""))
                scenario = self.directory / "s.textproto"
                mark = "# The choices at the end reproduce exactly one run, which violated `crash`:\n"
                scenario.write_text(mark + scenario.read_text())
                self.sim("run s.textproto --json run.json --junit run.xml --oracles-off deterministic")
                self.sim("merge run.json --json merged.json --junit merged.xml", says="WARNING .*no longer reproduces")
                for name in ("run", "merged"):
                    [campaign] = json.loads((self.directory / f"{name}.json").read_text())["campaigns"]
                    report = (self.directory / f"{name}.xml").read_text()
                    self.assertRegex(" ".join(campaign["warnings"]), "no longer reproduces .* has no faults")
                    self.assertRegex(campaign["checked"], r"checked \d+ calls")
                    for text in (campaign["checked"], *campaign["warnings"]):
                        self.assertIn(text, report)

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
