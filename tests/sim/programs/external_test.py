"""External nodes through pawl-sim's command line. Usage: external_test.py PAWL_SIM [TEST...]"""

import ctypes
import json
import os
import pathlib
import re
import shlex
import shutil
import struct
import subprocess
import sys
import time
import unittest

sys.dont_write_bytecode = True

from harness import EXAMPLES, HERE, NODE, PYTHON, SIM, SimTest, main  # noqa: E402

SHORT = "--time-limit 2 --node-count 2"
ONE = "--time-limit 1 --node-count 1"
KV = [*PYTHON, str(EXAMPLES / "nodes/kv.py")]
# Some containers refuse to turn off address randomisation.
CAN_FIX_ADDRESSES = subprocess.run(["setarch", "-R", "true"], capture_output=True).returncode == 0


def echo(statement):
    return [*NODE, "echo", statement]


class Workloads(SimTest):
    def test_each_workload_passes_a_right_node_and_fails_a_wrong_one(self):
        for workload, kind, finding in (
                ("lin-kv", "kv", "not linearizable"), ("txn-list-append", "txn", "not linearizable"),
                ("txn-rw-register", "txn", "not linearizable"), ("kafka", "kafka", "not valid"),
                ("broadcast", "set", "is lost"), ("g-set", "set", "is lost"), ("g-counter", "counter", "final read"),
                ("pn-counter", "counter", "final read"), ("unique-ids", "ids", "issued twice")):
            with self.subTest(workload):
                self.passes(f"-w {workload} {SHORT}", [*NODE, kind])
                self.fails(f"-w {workload} {SHORT}", [*NODE, kind, "local"], finding)

    def test_weak_services_are_stale(self):
        for service in ("seq-kv", "lww-kv"):
            self.fails(f"-w lin-kv {SHORT} --rate 60 --runs 10", [*NODE, "kv", service], "not linearizable")

    def test_the_level_decides(self):
        self.passes(f"-w txn-list-append {SHORT} --consistency-models serializable", [*NODE, "txn", "seq-kv"])
        self.fails(f"-w txn-list-append {SHORT} --rate 60 --runs 10", [*NODE, "txn", "seq-kv"], "not linearizable")

    def test_refusing_every_cas_is_no_pass(self):
        self.fails(f"-w lin-kv {SHORT}", [*NODE, "kv", "cas-error-22"], "the cas of c\\d+ did not find")
        self.sim(f"run -w lin-kv {SHORT}", [*NODE, "kv", "cas-error-11"], 2, "no cas call ever succeeded")
        self.fails(f"-w lin-kv {SHORT} --availability total", [*NODE, "kv", "cas-error-11"], "availability.*only")

    def test_committed_offsets(self):
        flags = "-w kafka --node-count 1 --time-limit 3 --rate 40"
        self.passes(flags, [*NODE, "kafka", "last-commit-wins"])
        self.fails(flags, [*NODE, "kafka", "list-the-end"], "committed offset skips messages: n0 lists")
        self.fails(flags, [*NODE, "kafka", "first-commit-wins"], "committed offset is lost: key")
        self.sim(f"run {flags}", [*NODE, "kafka", "refuse-commits"], 2, "no commit_offsets call ever succeeded")

    def test_wrong_answers(self):
        self.fails(f"-w echo {ONE}", echo("body['echo'] = 7"), "wrong echo")
        self.fails(f"-w echo {ONE}", echo("request['type'] = 'other'"), "the type must be echo_ok")
        self.fails(f"-w echo {ONE}", echo("request['msg_id'] = None"), "serves-again")


class Supervisor(SimTest):
    def test_one_seed_gives_one_run(self):
        if not CAN_FIX_ADDRESSES:
            self.skipTest("personality is refused")
        command = [*NODE, "ids", "random"]
        hashes = self.sim(f"hash -w unique-ids {SHORT} --runs 2", command)
        self.assertEqual(hashes, self.sim(f"hash -w unique-ids {SHORT} --runs 2 --jobs 2 --in-process", command))
        self.assertEqual(2, len(set(hashes.split()[1::2])))

    def test_waits_timers_and_signals(self):
        (self.directory / "calm.textproto").write_text(
            'title: "no stalls" nodes: 1 span { faults_ms: 1 } timer_late_us { min: 0 max: 0 }\n'
            'knob { name: "thread_stall_permille" min: 0 max: 0 }')
        once = (f"if not hasattr(sys, 'done'): sys.done = sys.path.append({str(HERE)!r}); "
                "__import__('system_calls').check()")
        self.sim("replay calm.textproto -w echo", echo(once), 0, "stderr: all calls behave")

    def test_a_thread_may_spin_until_another_wakes(self):
        for call in ("os.getpid()", "select.select([], [1], [])"):
            with self.subTest(call):
                self.passes(f"-w echo {ONE} --rate 2", echo(
                    "import select, threading\ndone = []\nthreading.Timer(0.05, done.append, [1]).start()\n"
                    f"while not done: {call}"))

    def test_wrapper_scripts_and_relative_paths(self):
        shutil.copy(HERE / "node.py", self.directory)
        script = self.directory / "start"
        script.write_text(f'#!/bin/sh\ndir=$(dirname "$0" | cat)\nsleep 1\n{shlex.join(PYTHON)} "$dir/node.py" ids\n')
        script.chmod(0o755)
        self.sim(f"run -w unique-ids {ONE} --bin start")
        self.passes(f"-w unique-ids {ONE}", ["sh", "-c", f"{shlex.join(PYTHON)} node.py ids; true"])

    def test_a_lost_update_needs_no_fault(self):
        flags = "-w g-counter --node-count 1 --nemesis none --time-limit 2 --rate 100 --concurrency 4"
        self.fails(f"{flags} --runs 30", [*NODE, "threads"], "the final read")
        self.passes(f"{flags} --runs 3", [*NODE, "threads", "locked"])


class Faults(SimTest):
    CRASHES = "-w lin-kv --node-count 1 --nemesis crash-all --time-limit 3"

    def test_missing_syncs_are_found(self):
        for node in (["log", "no-sync"], ["file", "no-file-sync"], ["file", "no-directory-sync"]):
            with self.subTest(node):
                self.fails(f"{self.CRASHES} --runs 20", [*NODE, *node], "not linearizable|JSONDecodeError")

    def test_synced_data_survives(self):
        for node in (["log"], ["log", "dsync"], ["file"], ["sqlite", "delete"], ["sqlite", "wal"]):
            with self.subTest(node):
                self.passes(f"{self.CRASHES} --runs 2", [*NODE, *node])

    def test_disk_errors_and_shutdown_reach_the_program(self):
        for fault, says in (("full-disk", "No space left"), ("failed-disk", "Input/output error"),
                            ("retire", "its process ends by itself")):
            with self.subTest(fault):
                self.sim(f"replay -w lin-kv --node-count 1 --time-limit 3 --nemesis {fault}", [*NODE, "log"], 0, says)

    def test_corruption_must_be_noticed(self):
        flags = "-w lin-kv --node-count 1 --nemesis corrupt --time-limit 3"
        self.sim(f"replay {flags}", [*NODE, "checksum"], 0,
                 "(?s)corruption: the sector at byte 0 of state .*checksum mismatch.*restored from a sound copy")
        self.passes(f"{flags} --runs 3", [*NODE, "checksum"])
        self.fails(f"{flags} --runs 20", [*NODE, "checksum", "discard"], "not linearizable")

    def test_a_corrupt_directory_may_be_replaced(self):
        (self.directory / "healed.textproto").write_text(
            'title: "t" nodes: 3 span { faults_ms: 2000 } disk { damage_permille: 1000 healed_percent: 100 }\n'
            "fault { kind: CRASH every_ms { min: 300 max: 600 } }")
        self.sim("replay healed.textproto -w echo", echo("open('f', 'a').write('x'); os.sync()"), 0,
                 "its data directory is corrupt and is set aside")

    def test_faults_spare_the_services(self):
        faults = "partition,one-way,crash,pause,clock-jump,loss,duplicate,loss-burst,reset,lost-folder,swapped-folders"
        trace = self.sim(f"replay -w lin-kv --time-limit 3 --nemesis {faults}", [*NODE, "kv"])
        self.assertNotRegex(trace, "svc (FAULT|DIES|LOST)|LOST on its way to svc")

    def test_a_hint_aims_at_the_leader(self):
        self.sim("replay -w lin-kv --time-limit 2 --nemesis kill-leader", KV, 1, "n0 FAULT kill-leader")


def refuse_ptrace():
    """Installs a seccomp filter under which ptrace fails with EPERM, as it does in some containers."""
    load_number, jump_if_equal, verdict = 0x20, 0x15, 0x06
    code = ctypes.create_string_buffer(b"".join(struct.pack("HBBI", *instruction) for instruction in (
        (load_number, 0, 0, 0), (jump_if_equal, 0, 1, 101), (verdict, 0, 0, 0x50001), (verdict, 0, 0, 0x7fff0000))))
    libc, no_new_privileges, set_seccomp = ctypes.CDLL(None), 38, 22
    assert libc.prctl(no_new_privileges, 1, 0, 0, 0) == 0
    assert libc.prctl(set_seccomp, 2, struct.pack("HP", 4, ctypes.addressof(code)), 0, 0) == 0


class Errors(SimTest):
    def one_line(self, arguments, command, code, says, **options):
        self.assertEqual(1, len(self.sim(arguments, command, code, says, **options).splitlines()))

    def test_what_cannot_be_simulated(self):
        (self.directory / "text").write_text("no program")
        for command, says in ((echo("import socket; socket.socket()"), "unsupported system call socket"),
                              (echo("os.system('true')"), "child processes"),
                              (echo("os.mkfifo('pipe')"), "unsupported system call mknod"),
                              (["no-such-program"], "not found in PATH"), (["./text"], "not an executable"),
                              ([*PYTHON, "missing.py"], "before it read any input; .*missing.py")):
            for verb in ("run --runs 9 --jobs 2", "minimize"):
                with self.subTest(command=command, verb=verb):
                    self.one_line(f"{verb} -w echo {ONE}", command, 65, says)

    def test_refused_ptrace(self):
        self.one_line("run -w echo", echo(""), 65, "ptrace is refused", preexec_fn=refuse_ptrace)

    def test_misbehaving_programs(self):
        for statement, says in (("while True: os.write(1, b'x' * 9999)", "endless output"),
                                ("while True: os.write(2, b'x\\n')", "endless output"),
                                ("os.write(1, b'hello \\x1b[2J\\n')", "is not a JSON object: hello \n"),
                                ("os.write(1, b'[' * 99999 + b'\\n')", "nested more than"),
                                ("send('n7', {})", 'unknown destination: "n7"'),
                                ("1 / 0", "n0 exited with status 1; .*ZeroDivisionError")):
            with self.subTest(statement):
                self.fails(f"-w echo {ONE}", echo(statement), f"VIOLATION seed 1: crash .*{says}")
        self.fails(f"-w echo {ONE} --step-timeout 1", echo("while True: pass"), "keeps running without waiting")
        self.fails(f"-w echo {ONE}", ["sleep", "1000"], "n0 did not answer init")

    def test_bad_settings(self):
        for flags, code, says in (("", 64, "need --workload"), ("-w lin", 64, "no workload 'lin'"),
                                  ("-w echo --nemesis flood", 64, "no fault 'flood'"),
                                  ("-w echo --concurrency 2x", 64, "not a count"),
                                  ("-w echo --concurrency 2000", 65, "more than 1000"),
                                  ("-w echo --topology line", 65, "only to the broadcast"),
                                  ("-w echo --key-count 2", 65, "does not apply")):
            with self.subTest(flags):
                self.sim(f"run {flags}", echo(""), code, says)
        self.sim("run", code=64, says="a scenario is required")
        (self.directory / "bad.textproto").write_text('title: "t"\nworkload: "echo"\nnodes: 99\n')
        self.one_line("run bad.textproto", echo(""), 65, "bad.textproto:3:1: nodes")

    def test_no_process_outlives_a_killed_simulator(self):
        mark = self.directory / "mark"

        def processes():
            found = []
            for path in pathlib.Path("/proc").glob("[0-9]*/cmdline"):
                try:
                    found += [path] * (os.fsencode(mark) in path.read_bytes())
                except OSError:
                    continue
            return found

        def wait_until(condition):
            deadline = time.monotonic() + 120
            while not condition():
                self.assertLess(time.monotonic(), deadline)
                time.sleep(0.05)

        node = shlex.join(echo(f"open('started', 'w')\nwhile True: {str(mark)!r}"))
        with subprocess.Popen([SIM, "run", "-w", "echo", "--step-timeout", "1000", "--jobs", "1",
                               "--", "sh", "-c", f"{node}; true"],
                              env=self.environment, cwd=self.directory) as sim:
            try:
                wait_until(lambda: any(self.scratch.glob("*/*/started")))
                self.assertGreater(len(processes()), 6)
            finally:
                sim.kill()
        wait_until(lambda: not processes())


class Commands(SimTest):
    def test_the_tutorial(self):
        source = (EXAMPLES / "nodes/kv.py").read_text()
        node = self.directory / "kv.py"
        node.write_text(source)
        command = [*PYTHON, "kv.py"]
        found = self.sim("run --workload lin-kv --time-limit 3 --runs 20 --stop", command, 1, "stale read")
        replay = re.search(r"replay: \S+ (replay .*)", found)[1]
        self.assertIn(found.splitlines()[0], self.sim(replay, code=1))
        page = next(self.directory.glob("pawl-failures/lin-kv-*/timeline.html")).read_text()
        data = json.loads(re.search(r'type="application/json">(.*?)</script>', page)[1])
        self.assertEqual(["n0", "n1", "n2", "svc"], data["names"])
        self.assertEqual({"forward", "replicate"}, {name for name, _ in data["kinds"]})
        self.assertIn([0, "{}"], [step[4] for step in data["steps"]])

        self.sim(replay.replace("replay", "minimize --seconds 2 --no-evidence --save small.textproto", 1), code=1)
        self.sim("replay small.textproto --quiet --no-evidence", code=1, says="not linearizable")
        self.sim(replay.replace("replay", "cause --seconds 1 --no-evidence", 1), code=1, says="share of runs")
        node.write_text(source.replace(' or request["type"] == "read"', ""))
        self.passes("-w lin-kv --time-limit 3 --runs 3", command)
        for verb in ("run", "replay --quiet"):
            self.sim(f"{verb} small.textproto", says="saved for a violation of `.*`, and no longer reproduces it")

    def test_standard_error_is_text_in_the_timeline(self):
        self.sim(f"run -w echo {ONE}", echo("raise ValueError('</script><b>')"), 1)
        page = (self.directory / "pawl-failures/echo-1/timeline.html").read_text()
        data = json.loads(re.search(r'type="application/json">(.*?)</script>', page)[1])
        self.assertIn("stderr: ValueError: </script><b>", [moment[3] for moment in data["moments"]])

    def test_shards_and_junit(self):
        for shard in (1, 2):
            self.fails(f"-w unique-ids {SHORT} --runs 2 --shard {shard}/2 --json {shard}.json",
                       [*NODE, "ids", "local"], "issued twice")
        self.sim("merge 1.json 2.json --junit all.xml", code=1, says="2 runs, 2 violations")
        self.assertRegex((self.directory / "all.xml").read_text(), "replay --seed 2 .*--workload unique-ids .* local")

    @unittest.skipUnless(shutil.which("node"), "Node.js is not installed")
    def test_the_javascript_example(self):
        self.sim("run -w broadcast --time-limit 3 --step-timeout 60", ["node", str(EXAMPLES / "nodes/broadcast.js")])

    @unittest.skipUnless(shutil.which("go"), "Go is not installed")
    def test_the_go_example(self):
        subprocess.run(["go", "build", "-o", "counter", EXAMPLES / "nodes/counter.go"], cwd=self.directory, check=True,
                       env={"HOME": str(self.directory), **os.environ})
        self.sim("run -w pn-counter --time-limit 3", ["./counter"])
        self.fails("-w g-counter --time-limit 3 --rate 100 --runs 20", ["./counter", "-racy"], "the final read")


if __name__ == "__main__":
    main()
