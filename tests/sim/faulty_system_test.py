#!/usr/bin/env python3
"""The simulator never passes a broken system. Usage: faulty_system_test.py FAULTY_SIM [TEST...]"""

import json
import pathlib
import re
import subprocess
import sys
import tempfile
import unittest
from xml.etree import ElementTree

PROGRAM = pathlib.Path(sys.argv.pop(1)).resolve()
SCENARIO = """# A comment.
title: "a store that crashes"
nodes: 1
clients { script: "mixed" count: 3 }
network { client_loss_permille: [0, 20] }
fault { kind: CRASH every_ms { min: 100 max: 300 } lasts_ms { min: 1 max: 20 } }
span { warmup_ms: 100 faults_ms: 900 }
"""


class SimulatorTest(unittest.TestCase):
    def setUp(self):
        self.directory = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))

    def scenario(self, bug=None, text=SCENARIO):
        knob = f'knob {{ name: "{bug}" min: 1 max: 1 }}\n' if bug else ""
        (self.directory / "s.textproto").write_bytes((text + knob).encode())

    def sim(self, code, command, workload="register"):
        done = subprocess.run([PROGRAM, workload, *command.split()], cwd=self.directory, text=True, timeout=300,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        self.assertIn(done.returncode, code if isinstance(code, tuple) else (code,), done.stdout[-3000:])
        return done.stdout

    def read(self, name):
        return (self.directory / name).read_text()

    def campaign(self, name):
        return json.loads(self.read(name))["campaigns"][0]

    def timeline(self, run):
        page = self.read(f"pawl-failures/{run}/timeline.html")
        return json.loads(re.search(r'type="application/json">(.*?)</script>', page, re.DOTALL).group(1))


class Workloads(SimulatorTest):
    def test_each_passes_a_correct_store_and_fails_a_forgetful_one(self):
        for workload in ("register", "kv", "counter", "set", "lock"):
            with self.subTest(workload):
                text = SCENARIO + ('clients { script: "cas" }' if workload in ("register", "kv") else "")
                self.scenario(text=text)
                self.sim(0, "run s.textproto --runs 20 --jobs 2", workload)
                self.scenario("forgets", text)
                self.assertIn("not linearizable", self.sim(1, "run s.textproto --runs 20 --stop", workload))
                self.sim(0, "run s.textproto --runs 3 --oracles-off linearizable", workload)

    def test_calls_end_as_failed_or_timed_out(self):
        self.scenario(text=SCENARIO.replace("[0, 20]", "100").replace("min: 1 max: 20", "min: 90 max: 99"))
        history = self.sim(0, "replay s.textproto --quiet --history -")
        self.assertEqual(set(re.findall(r":type :(\w+)", history)), {"invoke", "ok", "fail", "info"})

    def test_a_failed_call_must_have_no_effect(self):
        self.scenario("false_failures")
        self.assertIn("not linearizable", self.sim(1, "run s.textproto"))

    def test_a_store_that_serves_nothing_does_not_pass(self):
        self.scenario("refuses")
        self.assertIn("serves-again", self.sim(1, "run s.textproto"))
        self.assertIn("no client call succeeded", self.sim(2, "run s.textproto --oracles-off serves-again,answers"))
        self.scenario("refuses_reads")
        self.assertIn("proves nothing", self.sim(2, "run s.textproto --oracles-off answers"))

    def test_a_store_that_refuses_every_cas_does_not_pass(self):
        self.scenario("refuses_cas", SCENARIO.replace("mixed", "cas"))
        for command in ("run s.textproto --runs 5 --json r.json", "merge r.json", "replay s.textproto --quiet"):
            self.assertIn("no cas call ever succeeded", self.sim(2, command))

    def test_minimising_never_lengthens_a_run(self):
        for bug in ("forgets", "throws"):
            self.scenario(bug)
            for seed in range(1, 6):
                output = self.sim(1, f"minimize s.textproto --seed {seed} --no-evidence")
                before, after = re.search(r"(\d+) events -> \d+ choices, (\d+) events", output).groups()
                self.assertLessEqual(int(after), int(before))

    def test_a_long_run_keeps_the_steps_of_an_early_counterexample(self):
        self.scenario("forgets", SCENARIO.replace("faults_ms: 900", "faults_ms: 150000").replace("[0, 20]", "0"))
        self.sim(1, "run s.textproto")
        data = self.timeline("s-1")
        calls = [call for call in data["calls"] if call[4]]
        self.assertEqual(data["violation"]["at"], max(call[2] for call in calls))
        self.assertLess(data["steps"][0][1], calls[0][1])

    def test_a_minimised_run_ends_at_its_counterexample_until_the_bug_is_fixed(self):
        self.scenario("forgets")
        self.sim(1, "minimize s.textproto --save small.textproto")
        data = self.timeline("s-1-minimal")
        self.assertEqual(data["end"], max(call[2] for call in data["calls"] if call[4]))
        self.sim(1, "replay s.textproto --choices pawl-failures/s-1-minimal/choices.txt")
        self.scenario(text=self.read("small.textproto").replace("min: 1 max: 1 ", "min: 0 max: 0 "))
        self.assertIn("the faults are over", self.sim(0, "replay s.textproto"))


class Crashes(SimulatorTest):
    def check_reported(self, bug, detail, flags=""):
        self.scenario(bug)
        output = self.sim(1, f"run s.textproto --seed 7 --runs 2 --jobs 2 --json r.json --junit r.xml {flags}")
        self.assertRegex(output, f"VIOLATION seed 7: crash .*{detail}")
        self.assertIn("2 runs, 2 violations", output)
        self.assertEqual([run["oracle"] for run in self.campaign("r.json")["bad_runs"]], ["crash", "crash"])
        self.assertRegex(ElementTree.fromstring(self.read("r.xml")).find(".//failure").get("message"), detail)

    def check_minimised(self, bug, detail, flags=""):
        self.check_reported(bug, detail, flags)
        output = self.sim(1, f"minimize s.textproto --seed 7 --jobs 2 --save small.textproto {flags}")
        self.assertLessEqual(int(re.search(r"-> (\d+) choices", output).group(1)), 5)
        self.assertRegex(self.sim(1, f"run small.textproto --no-evidence {flags}"), detail)
        data = self.timeline("s-7-minimal")
        self.assertEqual((data["violation"]["oracle"], data["violation"]["node"]), ("crash", 1))
        self.assertTrue(data["steps"] and data["calls"] and data["faults"])

    def test_exception(self):
        self.check_minimised("throws", r"std::runtime_error: key \\xff.*café")
        self.check_reported("throws_int", "exception int", "--in-process")

    def test_assert(self):
        self.check_minimised("asserts", "Assertion .*asserts")

    def test_signal(self):
        self.check_minimised("segfaults", "SEGV")

    def test_exit(self):
        self.check_reported("exits", "exited with status 0")

    def test_at_startup(self):
        self.check_reported("aborts_at_start", "at startup")

    def test_endless_step(self):
        self.check_minimised("spins", "did not finish", "--step-timeout 0.3")

    def test_blocked_step(self):
        self.check_reported("blocks", "did not finish", "--step-timeout 0.2 --no-evidence")

    def test_workers_change_no_result(self):
        self.scenario("forgets")
        results = []
        for flags in ("", "--in-process"):
            output = self.sim(1, f"replay s.textproto {flags}") + self.sim(1, f"hash s.textproto --checkpoints {flags}")
            results.append((output, self.timeline("s-1"), self.read("pawl-failures/s-1/choices.txt")))
        self.assertEqual(*results)


class Determinism(SimulatorTest):
    def test_a_passing_run_that_differs_names_the_event(self):
        self.scenario("counts_globally")
        for verb in ("run", "replay", "minimize", "cause"):
            output = self.sim(1, f"{verb} s.textproto")
            self.assertRegex(output, r"first differing event: \d+ \((request-arrives|turn) on n1")
        self.sim(0, "run s.textproto --rerun-every 0")
        self.sim(0, "run s.textproto --oracles-off deterministic")
        self.assertIn("4 violations", self.sim(1, "run s.textproto --runs 4 --rerun-every 1"))

    def test_every_campaign_repeats_an_early_seed(self):
        self.scenario("counts_globally")
        for flags, seed in ("--runs 3", 3), ("--runs 20", 8), ("--seed 11 --runs 20", 18), ("--seconds 100", 1):
            with self.subTest(flags):
                self.assertIn(f"VIOLATION seed {seed}: deterministic",
                              self.sim(1, f"run s.textproto --rerun-every 1000000 --stop {flags}"))

    def test_every_failure_is_repeated(self):
        for bug in ("fails_once", "fails_later"):
            self.scenario(bug)
            # These bugs count the runs of one worker.
            output = self.sim(1, "run s.textproto --runs 5 --rerun-every 0 --stop --jobs 1")
            self.assertRegex(output, "not deterministic.*first run: check.*second run: no violation")


class Shards(SimulatorTest):
    def test_merged_shards_equal_one_campaign(self):
        self.scenario(text=SCENARIO + """knob { name: "forgets" min: 0 max: 1 }
                                         expect { figure: "acknowledged" at_least: 100 }""")
        for runs, indexes in ((23, (1, 2, 3)), (2, (0, 1, 2))):
            run = f"run s.textproto --seed 5 --runs {runs} --no-evidence"
            self.sim((0, 1, 2), f"{run} --json whole.json")
            for index in indexes:
                self.sim((0, 1, 2), f"{run} --shard {index}/3 --jobs {index + 1} --json {index % 3}.json")
            self.sim(1 if runs > 2 else (0, 1, 2), "merge 2.json 0.json 1.json --json merged.json")
            times = {"wall_s": 0, "processor_s": 0}
            self.assertEqual(self.campaign("merged.json") | times, self.campaign("whole.json") | times)

    def test_missing_and_mismatched_shards_do_not_pass(self):
        self.scenario()
        self.sim(0, "run s.textproto --runs 2 --shard 1/2 --json a.json")
        self.assertIn("no result for shard 2", self.sim(2, "merge a.json --json m.json --junit m.xml"))
        self.assertIn('type="incomplete"', self.read("m.xml"))
        self.sim(2, "merge m.json")
        for code, flags in ((0, "--runs 2 --shard 2/2"), (65, "--runs 2 --shard 1/2"), (65, "--runs 2 --shard 2/3"),
                            (65, "--runs 3 --shard 2/2"), (65, "--runs 2 --shard 2/2 --seed 9"), (65, "")):
            self.sim(0, f"run s.textproto {flags} --json b.json")
            self.sim(code, "merge a.json b.json")
        self.assertIn("overlap", self.sim(65, "merge b.json b.json"))
        self.scenario(text=SCENARIO + "faults_min: 0")
        self.sim(0, "run s.textproto --runs 2 --shard 2/2 --json b.json")
        self.assertIn("scenario files differ", self.sim(65, "merge a.json b.json"))

    def test_bad_input(self):
        for shard in ("3/2", "0/0", "1", "1/2/3", "a/b"):
            self.sim(64, f"run s.textproto --shard {shard}")
        for text in ("", "[]", '{"campaigns": []}', '{"campaigns": [{"runs": '):
            (self.directory / "a.json").write_text(text)
            self.assertIn("a.json", self.sim(65, "merge a.json"))
        self.sim(65, "merge .")
        self.assertIn("binary", self.sim(65, "merge /dev/zero"))


class TextFiles(SimulatorTest):
    def test_byte_order_marks_and_line_ends(self):
        self.scenario()
        expected = self.sim(0, "replay s.textproto --quiet --save-choices c.txt")
        choices = self.read("c.txt")
        for start, end in (("\ufeff", "\n"), ("", "\r\n"), ("", "\r"), ("\ufeff", "\r\n")):
            self.scenario(text=start + SCENARIO.replace("\n", end))
            (self.directory / "c.txt").write_bytes((start + choices.replace("\n", end)).encode())
            self.assertEqual(self.sim(0, "replay s.textproto --quiet --choices c.txt"), expected)
            self.scenario(text=start + SCENARIO.replace("nodes: 1", "nodes: x").replace("\n", end))
            self.assertIn("s.textproto:3:", self.sim(65, "run s.textproto"))
        for name, text in (("s.textproto", SCENARIO), ("c.txt", choices)):
            (self.directory / name).write_text(text, "utf-16", newline="\r\n")
        self.assertEqual(self.sim(0, "replay s.textproto --quiet --choices c.txt"), expected)


if __name__ == "__main__":
    unittest.main()
