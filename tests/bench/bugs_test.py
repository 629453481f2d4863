"""bench/bugs with a fake simulator, and the manifests of the real bugs. No figure is measured."""

import json
import pathlib
import subprocess
import sys
import tempfile
import unittest

BENCH = pathlib.Path(__file__).resolve().parents[2] / "bench"
sys.path.insert(0, str(BENCH))

from bugs_manifest import PUBLISHED, half_by_hash, read_bugs  # noqa: E402

# It records its call, and then runs its scenario as a shell script.
FAKE_SIMULATOR = """#!/bin/sh
[ "$1" = init ] && { echo "echo VIOLATION seed 1: written by $2" > written.textproto; exit; }
build=${0##*/}
echo "$build ${PWD##*/} $*" >> "${0%/*}/calls"
. "./$2"
"""
FINDS = "echo 'VIOLATION seed 1: property at step 5: the bug'; exit 1"
FINDS_ANOTHER = "echo 'VIOLATION seed 1: crash at step 5: something else'; exit 1"
# The hash puts these names into the tuning half, and the last into the other.
FIRST, SECOND, HELD_OUT = "alpha", "beta", "delta"


class Benchmark(unittest.TestCase):
    def setUp(self):
        self.root = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        for build in "old", "new":
            (self.root / build).write_text(f"{FAKE_SIMULATOR}# {build}\n")
            (self.root / build).chmod(0o755)

    def add_bug(self, name, scenario, manifest="", aimed=None):
        directory = self.root / "bugs" / name
        directory.mkdir(parents=True, exist_ok=True)
        (directory / "bug.toml").write_text(
            f"summary = 'A bug'\nkind = 'library'\nverdicts = ['property .*the bug', 'serves-again']\n{manifest}")
        for file, text in ("scenario.textproto", scenario), ("aimed.textproto", aimed):
            if text:
                (directory / file).write_text(text)

    def bench(self, arguments, status=0):
        """Returns the output, and keeps the simulator's calls in self.calls."""
        (self.root / "calls").write_text("")
        command = [sys.executable, BENCH / "bugs", "--cache", "cache", "--directory", "bugs", *arguments.split()]
        result = subprocess.run(command, cwd=self.root, capture_output=True, text=True, timeout=120)
        self.assertEqual(status, result.returncode, result.stderr)
        self.calls = [line.split() for line in (self.root / "calls").read_text().splitlines()]
        return result.stdout + result.stderr

    def bugs_run(self):
        return [call[1].removesuffix("-faulty") for call in self.calls]

    def test_builds_take_turns_on_the_same_seeds(self):
        self.add_bug(FIRST, FINDS)
        self.add_bug(SECOND, f"[ $build = old ] && exit 0; {FINDS}")
        output = self.bench("old new --trials 2")
        self.assertEqual("old new new old new old old new".split(), [call[0] for call in self.calls])
        self.assertEqual(["101"] * 4 + ["1101"] * 4, [call[call.index("--seed") + 1] for call in self.calls])
        self.assertIn(f"| `{SECOND}` | library | tuning | 0 of 2 | –, – | 300.0 | 2 of 2 |", output)
        self.assertRegex(output, r"\| tuning \| 2 of 4 \| [\d.]+ \| 4 of 4 \|")
        self.assertIn("on the bugs that both find (1)", output)

    def test_only_the_bugs_own_verdicts_count(self):
        self.add_bug(FIRST, FINDS_ANOTHER)
        self.add_bug(SECOND, "echo 'VIOLATION seed 1: crash'; echo 'VIOLATION seed 2: serves-again'; exec sleep 1000")
        output = self.bench("new --trials 1 --seconds 50")
        self.assertIn(f"| `{FIRST}` | library | tuning | 0 of 1 | – | 50.0 |", output)
        self.assertIn(f"| `{SECOND}` | library | tuning | 1 of 1 |", output)

    def test_the_cpu_time_of_descendants_spends_the_budget(self):
        self.add_bug(FIRST, f"(while :; do :; done) & wait; {FINDS}")
        output = self.bench("new --trials 1 --seconds 0.1")
        self.assertIn("out of time", output)
        self.assertIn("| 0 of 1 | – | 0.1 |", output)

    def test_an_interrupted_benchmark_resumes(self):
        self.add_bug(FIRST, FINDS)
        self.add_bug(SECOND, f"mkdir {self.root}/interrupted && kill $PPID && exec sleep 1000; {FINDS}")
        self.bench("new --trials 2", status=130)
        with (self.root / "cache/results.jsonl").open("a") as journal:
            journal.write('{"trial": {"bu')
        self.assertIn("| tuning | 4 of 4 |", self.bench("new --trials 2"))
        self.assertEqual([SECOND, FIRST, SECOND], self.bugs_run())
        self.assertIn("| tuning | 4 of 4 |", self.bench("new --trials 2"))
        self.assertEqual([], self.calls)

    def test_no_result_outlives_its_bug_budget_or_builds(self):
        self.add_bug(FIRST, FINDS)
        for arguments in "new", "old", "old new", "new --seconds 9":
            self.assertNotIn("earlier run", self.bench(f"{arguments} --trials 1"))
        self.add_bug(FIRST, FINDS_ANOTHER)
        self.assertIn("| tuning | 0 of 1 |", self.bench("new --trials 1"))

    def test_the_held_out_half_runs_only_on_request(self):
        self.assertEqual(["tuning", "tuning", "held-out"], list(map(half_by_hash, (FIRST, SECOND, HELD_OUT))))
        self.add_bug(FIRST, FINDS)
        self.add_bug(HELD_OUT, FINDS)
        for number, (flags, expected) in enumerate({"": {FIRST}, "--half held-out": {HELD_OUT},
                                                    f"--bugs {HELD_OUT}": {HELD_OUT},
                                                    "--half both": {FIRST, HELD_OUT}}.items()):
            self.bench(f"new --trials 1 --results {number}.jsonl {flags}")
            self.assertEqual(expected, set(self.bugs_run()))
        self.add_bug(HELD_OUT, FINDS, "known_before_split = true")
        self.assertIn(f"| `{HELD_OUT}` | library | tuning |", self.bench("new --trials 1"))

    def test_the_quick_form_shares_twenty_minutes(self):
        for number in range(4):
            self.add_bug(f"bug-{number}", "exit 0", "known_before_split = true")
        self.bench("old new --quick")
        records = map(json.loads, (self.root / "cache/results.jsonl").read_text().splitlines())
        self.assertEqual([19 * 60 / 8] * 8, [record["trial"]["budget"] for record in records])

    def test_an_aimed_scenario_must_show_the_bug_and_pass_on_the_twin(self):
        repair = "[repaired]\nedits = [['aimed.textproto', '^', 'exit 0; ']]"
        self.add_bug(FIRST, "exit 65", repair, aimed=FINDS)
        self.assertRegex(self.bench("new --mode aimed"), r"faulty \| found .*\n.* repaired \| passed")
        self.add_bug(FIRST, "exit 65", repair, aimed=FINDS_ANOTHER)
        self.assertIn("| faulty | other violation |", self.bench("new --mode aimed", status=1))
        self.add_bug(FIRST, "exit 65", aimed=FINDS)
        self.assertIn("| repaired | accused |", self.bench("new --mode aimed", status=1))

    def test_an_aimed_scenario_can_extend_the_other(self):
        self.add_bug(FIRST, "x=bug\nall_faults: true\n", "aimed_extends_scenario = true\nhas_twin = false",
                     aimed="echo VIOLATION seed 1: property at the $x")
        self.assertIn("| faulty | found |", self.bench("new --mode aimed"))
        self.assertNotIn("all_faults", (self.root / f"cache/sides/{FIRST}-faulty/aimed.textproto").read_text())

    def test_a_twin_must_pass_under_the_defaults(self):
        self.add_bug(SECOND, FINDS, "has_twin = false")
        for scenario, result in {"exit 0": "passed", "exit 2": "unknown", FINDS_ANOTHER: "accused"}.items():
            self.add_bug(FIRST, scenario)
            self.assertIn(f"| repaired | {result} |", self.bench("new --mode twins", status=int(result != "passed")))
            self.assertEqual([f"{FIRST}-repaired"], self.bugs_run())

    def test_a_side_is_written_edited_and_built(self):
        (self.root / "shared").write_text("bug")
        self.add_bug(FIRST, None, """init = "init"\ncopy = ["../../shared"]\nbuild = "echo $SIDE > side"
            edits = [["scenario.textproto", "written by init", "property $(cat side) the $(cat shared)"]]""")
        self.assertIn("VIOLATION seed 1: property faulty the bug", self.bench("new --trials 1"))

    def test_a_bug_that_cannot_run_is_no_miss_and_stops_no_other(self):
        self.add_bug(SECOND, FINDS)
        for scenario, manifest, message in (("echo bad field; exit 65", "", "status 65:\nbad field"),
                                            (FINDS, "build = 'false'", "`sh -ec false` failed"),
                                            (FINDS, "edits = [['bug.toml', '^x', '']]", "nothing in")):
            self.add_bug(FIRST, scenario, manifest)
            output = self.bench("new --trials 1", status=1)
            for expected in message, "| tuning | 1 of 1 |", f"could not run {FIRST}":
                self.assertIn(expected, output)

    def test_a_mistake_in_a_manifest_is_named(self):
        self.add_bug(FIRST, FINDS, "[faulty]\nnmp = []")
        self.assertIn("bug.toml: unknown key `nmp`", self.bench("new", status=1))


class Manifests(unittest.TestCase):
    def test_each_bug_has_its_scenarios(self):
        for bug in read_bugs(PUBLISHED):
            for side in bug.sides.values():
                with self.subTest(bug.name, side=side.name):
                    files = {path.name for path in [*bug.directory.iterdir(), *side.copy]}
                    self.assertTrue(side.init or side.builds or bug.scenario in files)
                    if bug.kind in ("cluster", "library"):
                        self.assertIn(bug.aimed, files)
                        self.assertIn("repaired", bug.sides)


if __name__ == "__main__":
    unittest.main()
