"""The verdicts that only real servers have, and their evidence. verdict_table_test.py has those that nodes share.

Usage: verdicts_test.py PAWL_SIM [TEST...]
"""

import json
import re
import shlex
import shutil
import subprocess
import sys

sys.dont_write_bytecode = True

from harness import HERE, PYTHON, main  # noqa: E402
from servers_test import CRASHES, ServerTest, block, driver, program, python, register, server  # noqa: E402

# It answers each request with what REPLY makes of it. None is no answer.
SERVER = """
import os, socket
again = os.environ['PAWL_START'] != '1'
listener, links = socket.create_server(('', 80)), []
while True:
    links.append(link := listener.accept()[0])
    try:
        request = link.recv(9).decode()
        if (reply := REPLY) is not None: link.send(reply.encode())
    except OSError: pass
"""
CLIENT = """
import itertools, json, os, socket, time
def note(kind, f): print(json.dumps({'type': kind, 'f': f, 'value': [1, 2] if f == 'cas' else 1}),
                         file=open(os.environ['PAWL_HISTORY'], 'a')) if HAS_HISTORY else None
HOSTS = 'db', 'n2'
for turn in itertools.count():
    f = FUNCTION
    time.sleep(0.1); note('invoke', f)
    try:
        link = socket.create_connection((SERVER, 80), TIMEOUT); link.send(f.encode())
        note(link.recv(9).decode() or 'info', f)
    except OSError: note('info', f)
"""
# It prefers n2. After a failure it tries that member only in one call of RETRY_EVERY.
FAILING_OVER = """
import itertools, json, os, socket, sys, time
turns, has_failed = itertools.count(1), False
def generate():
    global has_failed
    turn = next(turns)
    for host in ('db',) if has_failed and turn % RETRY_EVERY else ('n2', 'db'):
        try:
            link = socket.create_connection((host, 80), 0.3); link.send(b'x'); link.recv(9)
            return {'type': 'ok', 'value': turn}
        except OSError: has_failed = True
    return {'type': 'fail'}
"""
OWN_HISTORY = """
def note(event): print(json.dumps({'f': 'generate', **event}), file=open(os.environ['PAWL_HISTORY'], 'a'))
while True: time.sleep(0.1); note({'type': 'invoke'}); note(generate())
"""
PROTOCOL = "for line in sys.stdin: print(json.dumps(generate()), flush=True)"
ONE_CRASH = "fault { kind: CRASH aim: NOW every_ms { min: 300 max: 300 } lasts_ms { min: 5000 max: 5000 } }"
# A lock or a bank, which refuses every condition in the first SECONDS after a restart.
CONDITIONS = """
import json, os, socket, time
start, began, owner = int(os.environ['PAWL_START']), time.monotonic(), None
listener = socket.create_server(('', 80))
for token in range(start * 10 ** 6, 10 ** 9):
    link = listener.accept()[0]
    call = json.loads(link.makefile().readline() or '{"f": "none"}')
    is_met = start == 1 or time.monotonic() > began + SECONDS
    if call['f'] == 'acquire' and (is_met := is_met and not owner): owner = call['owner']
    if call['f'] == 'release' and owner == call['owner']: owner = None
    value = {'acquire': token if is_met else None, 'transfer': is_met, 'read': [20] * 5}.get(call['f'])
    link.send(json.dumps({'type': 'ok', 'value': value}).encode() + b'\\n')
"""
CRASHER = """
#include <pthread.h>
#include <unistd.h>
void* waits_for_ever(void* unused) { for (;;) pause(); }
void reads_null(int* place) { *place = 1; }
int main(void) { pthread_t other; pthread_create(&other, 0, waits_for_ever, 0); usleep(300000); reads_null(0); }
"""


def answering(reply):
    return server(python(SERVER.replace("REPLY", reply)))


def calling(function="'read'", timeout=0.3, has_history=True, host="HOSTS[0]"):
    code = CLIENT.replace("FUNCTION", function).replace("TIMEOUT", str(timeout)).replace("SERVER", host)
    model = 'model: "register --init 1"' if has_history else "endless: true"
    return block("driver", python(code.replace("HAS_HISTORY", str(has_history))), model)


def workload(name, more=""):
    client = f"exec {shlex.join(PYTHON)} {HERE}/either_kind.py client"
    return f'driver {{ workload: "{name}" client: {json.dumps(client)} count: 1 {more} }}'


def suite(seconds, status, more=""):
    """A test suite that gives its verdict at its end."""
    return driver(f"import os, time; time.sleep({seconds}); os._exit({status})", more)


def beside_server(command, more=""):
    return server(f"({command}) & exec {program('serve')}", more)


def checks(*lines):
    return block("check", "; sleep 0.1; ".join(f"printf '{line}' >> $PAWL_HISTORY" for line in lines))


class Verdicts(ServerTest):
    def expect(self, *cases):
        for blocks, code, says in cases:
            with self.subTest(says):
                self.replay(*blocks, "timeout_ms: 400", code=code, says=says, faults_ms=500, warmup_ms=400)


class Quick(Verdicts):
    def test_a_server_must_answer_after_the_faults(self):
        self.expect(([answering("None if again else 'ok'"), calling(), ONE_CRASH], 1,
                     r"serves-again .*read succeeded before, but all \d+ tries in the 4000 ms after the faults"),
                    ([answering("'ok'"), calling(), ONE_CRASH], 0, "run passed"))

    def test_a_test_suite_runs_to_its_end(self):
        self.expect(([server(), suite(40, 1)], 1, "exit-status .*c1 exited with status 1"),
                    ([server(), suite(99, 0)], 2, "c1 was cut short 90000 ms .*`timeout_ms`, or `endless: true`"))

    def test_a_run_without_evidence_goes_on_after_the_faults(self):
        for what, refused, function, warmup_ms in (
                ("every write has failed", "write", "'read' if turn % 25 else 'write'", 3000),
                ("every read has failed", "read", "'write' if turn % 25 else 'read'", 3000),
                ("no read has been tried", "", "'write' if turn < 18 else 'read'", 400)):
            with self.subTest(what):
                self.scenario(answering(f"'fail' if request == '{refused}' and not again else 'ok'"),
                              calling(function), ONE_CRASH, faults_ms=500, warmup_ms=warmup_ms)
                self.sim("run s.textproto", says="0 violations, 0 unknown")

    def test_a_crash_leaves_a_core_file_and_a_stack(self):
        (self.directory / "crasher.c").write_text(CRASHER)
        subprocess.run(["cc", "-g", "-pthread", "-o", "crasher", "crasher.c"], cwd=self.directory, check=True)
        self.scenario(beside_server("./crasher", 'files: "crasher"'), driver("import time; time.sleep(9)"))
        found = self.sim("run s.textproto", code=1, says="crash .*db has a process, crasher, .* by SIGSEGV")
        step = int(re.search(r"at step (\d+)", found)[1]) - 1
        stopped = self.sim(f"replay s.textproto --quiet --stop-at-step {step} --core db", code=2,
                           says=f"stopped after step {step} ")
        cores = [len(re.findall("core file: gdb .*-(?:crasher|python)", it)) for it in (found, stopped)]
        self.assertEqual([1, 2], cores)
        self.assertEqual({0o600}, {core.stat().st_mode & 0o777 for core in self.directory.rglob("*.core")})
        self.sim("replay s.textproto --quiet --stop-at-step 9 --core nobody", code=64, says="the hosts are: db, c1")
        if not shutil.which("gdb"):
            self.skipTest("gdb is not installed")
        for output, frame in ((found, r"#0 .*reads_null \(place=0x0\) at crasher.c:5"),
                              (stopped, "in main .*crasher.c:6")):
            stack = (self.directory / re.search("stack: (.*crasher.*)", output)[1]).read_text()
            self.assertRegex(stack, frame)
            self.assertRegex(stack, "in waits_for_ever .*crasher.c:4")


class Slow(Verdicts):
    def test_what_counts_as_service(self):
        both = "['read', 'write'][turn % 2]"
        self.expect(
            ([answering("'fail' if again and request == 'write' else 'ok'"), calling(both), ONE_CRASH], 1,
             "serves-again .*write succeeded before"),
            ([answering("'fail' if again and request == 'write' else 'ok'"),
              calling(f"{both} if turn < 3 else 'read'"), ONE_CRASH], 0, "run passed"),
            ([answering("None if again else 'ok'"), calling(timeout=None), ONE_CRASH], 2,
             "UNKNOWN .*c1 (began no call after the first fault|has waited for its read)"),
            ([answering("'ok'"), calling("'read' if turn < 2 else time.sleep(999)"), ONE_CRASH], 2,
             "UNKNOWN .*c1 began no call after the first fault"),
            ([answering("None if again else 'ok'"), calling(has_history=False), ONE_CRASH], 1,
             "serves-again .*no server has sent a driver anything since the last restart"),
            ([answering("'ok'"), calling(has_history=False), ONE_CRASH], 0, "run passed"),
            ([server(), driver("import time; time.sleep(999)", "endless: true"), ONE_CRASH], 2,
             "c1 sent nothing after the last"),
            ([answering("None if again else 'ok'"), driver("import time; time.sleep(0.8)"), ONE_CRASH], 0, "passed"))

    def test_how_drivers_end(self):
        check = block("check", "true")
        interrupted = driver("import os, signal; signal.signal(15, lambda *_: os._exit(2)); signal.pause()")
        self.expect(([server(), suite(80, 0)], 0, "run passed"),
                    ([server(), suite(99, 1, "timeout_ms: 100000")], 1, "c1 exited with status 1"),
                    ([server(), suite(9, 1, "endless: true")], 0, "c1 was killed by SIGTERM"),
                    ([server(), suite(40, 1), check], 1, "exit-status .*c1 exited"),
                    ([server(), interrupted], 2, "c1 was cut short"),
                    ([server(), interrupted, check], 2, "c1 was cut short"),
                    ([server(), suite(9, 0, "timeout_ms: 0")], 65, "timeout_ms: 0 is outside 1 to"),
                    ([server(), suite(9, 0, "endless: true timeout_ms: 9")], 65, "does not apply beside endless"),
                    ([server(), workload("set", "endless: true")], 65, "endless applies only to a command"))
        self.scenario(server(), suite(99, 0), check)
        self.sim("run s.textproto", code=2, says="(?s)1 exit code .1 of check.*UNKNOWN: .*c1 was cut short")

    def test_conditions_are_met_again(self):
        def after(seconds):
            return server(python(CONDITIONS.replace("SECONDS", str(seconds))))
        for name, function in (("lock", "acquire"), ("bank", "transfer")):
            self.expect(([after(20), workload(name), ONE_CRASH], 0, "run passed"),
                        ([after(40), workload(name), ONE_CRASH], 1,
                         f"serves-again .*{function} succeeded before, but none"),
                        ([after(40), workload(name, "final_timeout_ms: 50000"), ONE_CRASH], 0, "run passed"))

    def test_a_lock_in_a_drivers_own_history(self):
        refusing = answering("'fail' if again or request == 'acquire' and len(links) > 1 else 'ok'")
        # A call that the crash interrupts might hold the lock.
        pause = "time.sleep(turn == 2) or "
        for function, code, says in (("'acquire'", 0, "run passed"),
                                     ("'release' if turn == 1 else 'acquire'", 1, "acquire succeeded .* but none")):
            client = calling(pause + f"({function})").replace("register --init 1", "mutex")
            self.expect(([refusing, client, ONE_CRASH], code, says))

    def test_members_behind_a_drivers_own_history(self):
        def both(reply):
            return answering(reply).replace('hosts: "db"', 'hosts: ["db", "n2"]')
        crash = ONE_CRASH.replace("CRASH", 'CRASH hosts: "n2"')
        for reply, host, function, code, says in (
                ("'fail' if again else 'ok'", "HOSTS[turn % 2]", "'read'", 1, "n2 served none of"),
                ("'fail' if again else 'ok'", "HOSTS[turn % 2 * (turn < 40)]", "'read'", 0, "run passed"),
                ("'fail' if again and request == 'write' else 'ok'", "HOSTS[turn % 2]",
                 "['read', 'write'][turn // 2 % 2]", 0, "run passed")):
            self.expect(([both(reply), calling(function, host=host), crash], code, says))

    def test_a_client_that_fails_over_hides_no_member_that_it_tries(self):
        crash = ONE_CRASH.replace("CRASH", 'CRASH hosts: "n2"')
        for reply, retry_every, code, says in (
                ("None if again else 'ok'", 1, 1, "n2 served none of .* only from another member"),
                ("None if again else 'ok'", 5, 1, "n2 served none of .* only from another member"),
                ("None if again and len(links) < 20 else 'ok'", 1, 0, "run passed"),
                ("None if again else 'ok'", 10 ** 6, 0, "run passed")):
            servers = answering(reply).replace('hosts: "db"', 'hosts: ["db", "n2"]')
            client = FAILING_OVER.replace("RETRY_EVERY", str(retry_every))
            own = block("driver", python(client + OWN_HISTORY), 'model: "unique-ids"')
            generated = (f'driver {{ workload: "unique-ids" servers: ["n2", "db"] count: 1'
                         f' client: {json.dumps(python(client + PROTOCOL))} }}')
            # A workload credits the member that it has named if the client skips it.
            for calls in (own,) if retry_every == 5 else (own, generated):
                self.expect(([servers, calls, crash], code, says))

    def test_no_exit_excuses_a_memory_fault(self):
        nil = "echo 'panic: runtime error: invalid memory address or nil pointer dereference'"
        once = f"test $PAWL_START != 1 || {{ FAULT; }}; exec {program('serve')}"
        full = "fault { kind: FULL_DISK every_ms { min: 1 max: 1 } lasts_ms { min: 300 max: 300 } }"

        def action(fault):
            command = f"echo > new || {{ {fault}; }}"
            return [server(), suite(1, 0), full, f'action {{ host: "db" at_ms: 100 command: {json.dumps(command)} }}']
        self.expect(([server(once.replace("FAULT", f"{nil}; exit 2"), "restart_ms: 9"), driver()], 1, "a memory fault"),
                    ([server(once.replace("FAULT", "exit 2"), "restart_ms: 9"), driver()], 0, "run passed"),
                    (action(f"{nil}; exit 2"), 1, "crash .*db has a runtime's report"),
                    (action("kill -SEGV $$"), 1, "crash .*SIGSEGV"),
                    (action("exit 2"), 0, "(?s)the action exited with status 2 after a fault.*run passed"),
                    ([beside_server(f"{nil}; sh -c 'kill -ABRT $$'", 'may_crash: ["sh", "dash"]'), suite(2, 0)], 0,
                     "run passed"),
                    ([beside_server(nil, 'may_crash: "worker"'), suite(2, 0)], 1, "db has a runtime's report"),
                    ([server(), driver(), block("check", nil)], 0, "run passed"))

    def test_a_refused_compare_and_set_is_an_answer(self):
        client = calling("'cas' if turn else 'read'")
        once = "'fail' if len(links) > 2 or again else 'ok'"
        self.expect(([answering(once), client, ONE_CRASH], 0, "run passed"),
                    ([answering(once), client.replace("--init 1", "--init 7"), ONE_CRASH], 1, "not linearizable"),
                    ([answering(once), client.replace("--init 1", "--init ["), ONE_CRASH], 65, "must be EDN"))

    def test_the_last_line_of_a_history(self):
        invoke, read = r'{"type": "invoke", "f": "read"}\n', '{"type": "ok", "f": "read", "value": 999}'
        self.expect(([server(), register(), checks(invoke, read)], 1, "not linearizable"),
                    ([server(), register(), checks(invoke, read[:20])], 2, "check left an unfinished line"))

    def test_which_signals_violate_crash(self):
        idle = driver("import time; time.sleep(0.5)")
        self.expect(([beside_server("sleep 9 & sleep 0.1; kill -SEGV $!; wait"), idle], 0, "run passed"),
                    ([beside_server("sh -c 'kill -SEGV $$'", 'may_crash: ["sh", "dash"]'), idle], 0, "by SIGSEGV"),
                    ([server("sleep 99 &"), idle], 1, "status 0; it seems to have gone into the background"))

    def test_faults_that_name_hosts(self):
        times = "every_ms { min: 100 max: 200 } lasts_ms { min: 50 max: 100 }"
        for kind in ("CRASH", "KILL_PROCESS", "CRASH_ALL", "PAUSE", "PARTITION", "ONE_WAY", "RESET"):
            with self.subTest(kind):
                trace = self.replay(server(), register(), f'fault {{ kind: {kind} hosts: "c2" aim: NOW {times} }}')
                self.assertEqual({"--" if kind in ("CRASH_ALL", "PARTITION") else "c2"},
                                 set(re.findall(r"(\S+) FAULT", trace)))
                restarted = {it for it in ("db", "c1", "c2") if trace.count(f" {it} runs: ") > 1}
                self.assertEqual({"c2"} if kind in ("CRASH", "KILL_PROCESS", "CRASH_ALL") else set(), restarted)
        self.expect(*(([server(), driver(), f"fault {{ {fault} }}"], 65, says) for fault, says in (
            ('kind: PAUSE hosts: "c9"', "no server or driver has the host"),
            ('kind: FULL_DISK hosts: "c1"', "cannot strike the driver c1"),
            ('kind: KILL_LEADER hosts: "db"', "takes no hosts"))))

    def test_quiet_stretches(self):
        (self.directory / "s.textproto").write_text("\n".join([
            'title: "t" span { warmup_ms: 0 faults_ms: 6000 burst_ms: 500 quiet_ms: 2000 }', server(), register(),
            "fault { kind: PAUSE every_ms { min: 20 max: 50 } lasts_ms { min: 1 max: 9 } }"]))
        times = [float(it) for it in re.findall(r"(\S+) db FAULT", self.sim("replay s.textproto"))]
        self.assertEqual(2, sum(later - earlier >= 2 for earlier, later in zip(times, times[1:])))

    def test_short_faults_need_no_warning(self):
        paused = "fault { kind: PAUSE every_ms { min: 300 max: 400 } lasts_ms { min: 10 max: 10 } }"
        self.scenario(server(), register(), paused, faults_ms=5000)
        self.sim("run s.textproto", says=r"times real time\n.*checked .* faults \(\d+ pause\)\nPASS: 1 run\n$")

    def test_the_time_for_recovery_bounds_each_wait(self):
        idle = calling("'read' if turn != 2 else time.sleep(30) or 'read'")
        for blocks, code, says in (
                ([server(), driver(), block("check", "sleep 99")], 1, "check did not end within 90000 ms"),
                ([server(), driver(), block("check", "sleep 99"), "timeout_ms: 10000"], 0, "run passed"),
                ([server(), driver(), block("check", "sleep 200"), "timeout_ms: 15000"], 1, "within 150000 ms"),
                ([server(), driver(), block("setup", "sleep 99"), "timeout_ms: 10000"], 0, "run passed"),
                ([server(), driver(), block("check", "sleep 200", "timeout_ms: 201000")], 0, "run passed"),
                ([server(), driver(), block("setup", "sleep 200", "timeout_ms: 150000")], 1, "within 150000 ms"),
                ([block("setup", "sleep 700", "timeout_ms: 701000"), block("action", "true"),
                  block("check", "sleep 99", "timeout_ms: 100000")], 0, "run passed"),
                ([answering("'ok'"), idle, ONE_CRASH], 0, "run passed"),
                ([answering("None if again else 'ok'"), idle, ONE_CRASH], 1, "serves-again")):
            with self.subTest(blocks[2:]):
                self.replay(*blocks, code=code, says=says, faults_ms=500, warmup_ms=400)

    def test_a_saved_failure_can_move(self):
        (self.directory / "first/tests").mkdir(parents=True)
        (self.directory / "first/fail.sh").write_text("exit 3")
        self.scenario(server(), driver(), 'check { command: "sh fail.sh" files: "fail.sh" }', faults_ms=100)
        (self.directory / "s.textproto").rename(self.directory / "first/s.textproto")
        self.sim("minimize first/s.textproto --seconds 1 --no-evidence --save first/tests/saved.textproto", code=1)
        (self.directory / "first").rename(self.directory / "second")
        self.sim("run second/tests/saved.textproto --no-evidence", code=1, says="check exited with status 3")

    def test_the_evidence_lists_what_a_power_cut_destroys(self):
        self.scenario(server(f"(sleep 0.01; : > probe; rm probe) & exec {program('serve no-sync')}"), register(),
                      CRASHES)
        loss = r"lost bytes 0 to 15 of state, written by pwrite at \d\.\d+ s and never synced"
        self.sim("run s.textproto --runs 9 --stop", code=1, says=f"not linearizable.*db {loss}")
        [evidence] = self.directory.glob("pawl-failures/*")
        trace, timeline = ((evidence / name).read_text() for name in ("trace.txt", "timeline.html"))
        self.assertRegex(trace, f"DIES; the power cut destroys 1 unsynced change\n.*{loss}")
        self.assertNotIn("of probe", trace)
        page = json.loads(re.search(r'type="application/json">(.*?)</script>', timeline)[1])
        self.assertTrue(any(re.match(loss, moment[3]) for moment in page["moments"]))


if __name__ == "__main__":
    main()
