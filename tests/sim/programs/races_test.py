"""Holds between two instructions: what they find, what they must not disturb, and the report of coverage."""

import itertools
import json
import os
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile

sys.dont_write_bytecode = True

from harness import EXAMPLES, HERE, SimTest, main  # noqa: E402

SOURCE = HERE / "races/threads.c"
HELD = r" and \d+ holds?\b"
BUILD = tempfile.TemporaryDirectory()


def built(name, source=SOURCE, flags="-O2 -g"):
    program = pathlib.Path(BUILD.name, name)
    if not program.exists():
        subprocess.run(["gcc", "-pthread", *flags.split(), source, "-o", program], check=True,
                       stderr=subprocess.DEVNULL)
    return program


class RaceTest(SimTest):
    def scenario(self, case, program=None, more=""):
        shutil.copy(program or built("threads"), self.directory / "threads")
        (self.directory / "s.textproto").write_text(
            f'title: "{case}"\naction {{ command: "exec ./threads {case}" files: "threads" }}\n'
            f'check {{ command: "true" }}\n{more}')
        return "s.textproto"

    def failing_seed(self, arguments, says=""):
        output = self.sim(f"run {arguments} --stop --no-evidence", code=1, says=says)
        self.assertNotIn("deterministic", output)
        return re.search(r"VIOLATION seed (\d+)", output)[1]

    def holds_in(self, arguments):
        """The function of each hold."""
        return re.findall(r"(?m) HOLD thread \d+ for \d+ [mu]s in (.*) at \S+$", self.sim(f"replay {arguments}"))


class Quick(RaceTest):
    def test_correct_programs_behave_as_on_linux(self):
        for case in "handled_trap", "blocked_trap", "ignored_trap", "fatal_trap", "unloaded_library":
            with self.subTest(case):
                subprocess.run([built("threads"), case], check=True, cwd=self.directory)
                self.sim(f"run {self.scenario(case)} --holds 100 --runs 6 --rerun-every 2", says=HELD)

    def test_threads_that_yield_while_they_pass_work_are_not_idle(self):
        program = built("hand_over", HERE / "races/hand_over.c")
        self.sim(f"run {self.scenario('hand_over', program)} --holds 0 --runs 2")

    def test_a_failure_that_vanishes_is_unknown(self):
        self.sim(f"run {self.scenario('own_code')} --holds 100 --runs 3 --rerun-every 2", code=2,
                 says="(?s) 0 violations.*UNKNOWN: seed 1: a failure vanished .*--holds 0")
        self.sim("run s.textproto --holds 0")

    def test_a_loop_that_counts_waits_for_the_other_thread(self):
        scenario = self.scenario("counting_loop")
        self.sim(f"run {scenario} --runs 1 --step-timeout 1 --report --out out", says=" 0 violations, 0 unknown")
        # With its choices, the loop is known at once.
        self.assertIn("knobs busy_loop.threads+0x", (self.directory / "out/s-1/sparse.txt").read_text())
        self.sim(f"replay {scenario} --choices out/s-1/sparse.txt --step-timeout 1000", says="exited|ended|hash")

    def test_a_minimised_failure_names_the_race_and_replays(self):
        scenario = self.scenario("lost_update")
        self.sim(f"run {scenario} --holds 0 --runs 10", says=" 0 violations")
        seed = self.failing_seed(f"{scenario} --runs 40")
        line = next(n for n, text in enumerate(SOURCE.read_text().splitlines(), 1) if "The race." in text)
        place = rf"add_without_lock \(threads.c:{line}\) < repeat \(threads.c:\d+\)"
        output = self.sim(f"minimize {scenario} --seed {seed} --jobs 1 --seconds 60 --save saved.textproto", code=1,
                          says=rf"thread \d+ was held for \d+ [mu]s in {place}.*, while thread \d+ ran; thread \d+ "
                               r"(read|wrote) the memory that it was about to use, in add_without_lock")
        self.assertEqual(1, len(re.findall(r"(?m)^node\.1 hold(_after)?\.threads\+0x[0-9a-f]+ \d+ \d+$", output)))
        self.assertNotIn("knobs holds", output)
        self.sim("run saved.textproto --no-evidence", code=1, says=place)
        timeline, = self.directory.glob("pawl-failures/*-minimal/timeline.html")
        self.assertRegex(timeline.read_text(), r'"hold","thread \d+ for \d+ [mu]s in add_without_lock')
        # In another build the offset may lie inside an instruction.
        self.scenario("lost_update", built("unoptimised", flags="-O0"))
        self.sim("run saved.textproto --holds 0", code=2, says=r"(?s)no longer strike \(hold\).* 0 violations")

    def test_a_list_of_holds_gives_the_run_of_its_seed(self):
        scenario = self.scenario("blocked_trap")
        for seed in range(1, 5):
            drawn = self.sim(f"replay {scenario} --holds 100 --seed {seed} --report --out out")
            for name in "sparse", "choices":
                listed = self.sim(f"replay {scenario} --holds 100 --choices out/s-{seed}/{name}.txt")
                self.assertEqual(re.findall("hash .*", drawn), re.findall("hash .*", listed))
        self.assertIn("HOLD", drawn)

    def test_stripped_and_static_programs_and_nodes_are_held(self):
        for name, flags in ("stripped", "-O2 -s"), ("static", "-O2 -static"):
            with self.subTest(name):
                self.failing_seed(f"{self.scenario('lost_update', built(name, flags=flags))} --runs 80", "SIGABRT")
        self.fails("-w unique-ids --node-count 1 --concurrency 4 --rate 200 --time-limit 1 --runs 40 --minimize",
                   [str(built("ids", HERE / "races/ids.c"))],
                   r"issued twice.* in answer \(ids.c:\d+\), while threads? [\d, ]+ served ")

    def test_the_share_of_seeds_and_the_aim(self):
        scenario = self.scenario("handled_trap")
        self.assertEqual([2, 4, 6], [seed for seed in range(1, 7) if self.holds_in(f"{scenario} --seed {seed}")])
        for flags in "--holds 0", "--nemesis none", "--at-site none":
            self.assertEqual([], self.holds_in(f"{scenario} --seed 2 {flags}"))
        for pattern, function in ("add_w*lock", "add_with_lock"), ("nothing,count_trap", "count_trap"):
            holds = [self.holds_in(f"{scenario} --seed {seed} --hold-in {pattern}") for seed in (1, 2, 3)]
            self.assertEqual({function}, set().union(*holds))
        self.sim(f"run {scenario} --hold-in nothing", says="no function that matches nothing")
        self.sim(f"run {scenario} --holds 101", code=64, says="--holds")
        self.sim(f"run {self.scenario('crash', more='holds { runs_percent: 101 }')}", code=65, says="outside 0 to 100")

    def test_holds_spare_drivers_and_stay_within_the_faults_and_their_share(self):
        shutil.copy(built("threads"), self.directory)
        load = 'command: "while ./threads handled_trap; do :; done" files: "threads"'
        (self.directory / "s.textproto").write_text(
            f'title: "t"\nserver {{ hosts: "db" {load} ready {{ command: "true" }} }}\n'
            'driver { command: "./threads handled_trap; sleep 1; ./threads handled_trap; sleep 1" files: "threads" }\n'
            "span { warmup_ms: 100 faults_ms: 1500 }\n")
        trace = self.sim("replay s.textproto --holds 100 --oracles-off serves-again", code=2)
        holds = re.findall(r"(?m)^ *(\S+) (\S+) HOLD thread \d+ for (\d+) ([mu])s", trace)
        began, ended = (float(re.search(rf"(\S+) {text}", trace)[1]) for text in ("c1 runs:", "-- the faults are over"))
        self.assertEqual({"db"}, {hold[1] for hold in holds})
        self.assertTrue(all(began - 0.1 <= float(hold[0]) <= ended for hold in holds))
        held, until = 0, 0
        for at, _, length, unit in holds:
            end = max(until, float(at) + int(length) / (1e3 if unit == "m" else 1e6))
            held, until = held + end - max(until, float(at)), end
        self.assertLess(held, 0.4 * 1.5 + 0.5)

    def test_a_core_file_has_the_true_code(self):
        program = built("one-segment", flags="-O2 -Wl,-z,noseparate-code")
        self.sim(f"run {self.scenario('crash', program)} --holds 100 --out out", code=1, says="SIGSEGV")
        core, = self.directory.glob("out/*/*.core")
        self.assertIn(program.read_bytes()[:8192], core.read_bytes())

    def test_coverage_names_what_never_ran_and_changes_no_run(self):
        scenario = self.scenario("ignored_trap")
        plain = self.sim(f"run {scenario} --runs 4 --json plain.json")
        self.assertNotIn("functions", plain)
        self.sim(f"run {scenario} --runs 4 --coverage --coverage-out table --json counted.json",
                 says=rf"\d+ of \d+ functions ran.*\n +\d+ of \d+ +{re.escape(str(SOURCE.parent))}: add_without_lock, ")
        table = (self.directory / "table").read_text()
        self.assertIn(f"ran\t{SOURCE.parent}\tadd_with_lock\n", table)
        self.assertIn(f"never\t{SOURCE.parent}\tcode_checksum\n", table)
        first, second = (json.loads((self.directory / name).read_text())["campaigns"][0]
                         for name in ("plain.json", "counted.json"))
        self.assertEqual([first[key] for key in ("events", "checked")], [second[key] for key in ("events", "checked")])


class Slow(RaceTest):
    def test_a_loop_that_never_ends_is_still_a_violation(self):
        self.sim(f"run {self.scenario('endless_loop')} --step-timeout 0.5 --no-evidence", code=1,
                 says="a step did not finish within --step-timeout: the program repeats one state")

    def test_loops_may_share_a_lock_or_a_variable(self):
        for case in "counting_loop_with_lock", "two_loops":
            with self.subTest(case):
                subprocess.run([built("threads"), case], check=True)
                self.sim(f"run {self.scenario(case)} --runs 1 --step-timeout 1", says=" 0 violations, 0 unknown")

    def test_an_interpreter_may_count_while_it_waits(self):
        (self.directory / "wait.py").write_text(
            "import threading\ndone, rounds = [], 0\nthreading.Timer(0.02, done.append, [1]).start()\n"
            "while not done:\n    rounds += 1\nprint(rounds)\n")
        (self.directory / "s.textproto").write_text(
            f'title: "t"\naction {{ command: "{sys.executable} -S wait.py" files: "wait.py" }}\n'
            'check { command: "true" }\n')
        self.sim("run s.textproto --runs 2 --rerun-every 1 --step-timeout 2", says=" 0 violations, 0 unknown")

    def test_the_tutorial(self):
        source = (EXAMPLES / "servers/races/tickets.go").read_text()
        shutil.copy(EXAMPLES / "servers/races/tickets.textproto", self.directory)
        repaired = source.replace("\tnext := c.Get() + 1\n\tc.Set(next)\n\treturn next\n",
                                  "\tc.mutex.Lock()\n\tdefer c.mutex.Unlock()\n\tc.value++\n\treturn c.value\n")
        for text, code, says in (source, 1, "issued twice"), (repaired, 0, HELD):
            (self.directory / "tickets.go").write_text(text)
            subprocess.run(["go", "build", "tickets.go"], cwd=self.directory, check=True)
            self.sim("run tickets.textproto --no-evidence", code=code, says=says, one_seed=False)
        self.sim("run tickets.textproto --coverage", says=r"net/http: ")

    def test_stripped_go_programs_are_held(self):
        (self.directory / "p.go").write_text(
            'package main\nimport "time"\nvar n int\n//go:noinline\nfunc count() { n++ }\n'
            "func main() { for n < 2000 { count(); time.Sleep(time.Millisecond) } }\n")
        compilers = {os.path.realpath(go) for path in os.get_exec_path() if (go := shutil.which("go", path=path))}
        self.assertTrue(compilers)
        for go, mode, linker in itertools.product(compilers, ("exe", "pie"), ("internal", "external")):
            with self.subTest(go=go, mode=mode, linker=linker):
                subprocess.run([go, "build", "-buildmode", mode, "-ldflags", f"-s -linkmode {linker}", "p.go"],
                               cwd=self.directory, env={**os.environ, "CC": "gcc", "CGO_ENABLED": "1"}, check=True)
                scenario = self.scenario("go", self.directory / "p")
                self.assertEqual({"main.count"}, set(self.holds_in(f"{scenario} --hold-in main.count")))

    def test_sqlite_is_corrupted_before_its_repair(self):
        version = subprocess.check_output(["sqlite3", "--version"], text=True).split()[0]
        if tuple(map(int, version.split("."))) >= (3, 51, 3) or "LD_LIBRARY_PATH" in os.environ:
            self.skipTest("this SQLite may have the fix")
        self.failing_seed(f"{EXAMPLES}/findings/known-bugs/sqlite-wal-reset.textproto --runs 300",
                          "corrupt|malformed|rows were committed")


if __name__ == "__main__":
    main()
