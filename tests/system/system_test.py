"""pawld in the simulator. Usage: system_test.py PAWL_SIM [TEST...]"""

import json
import os
import pathlib
import re
import shutil
import subprocess
import sys

sys.dont_write_bytecode = True
HERE = pathlib.Path(__file__).resolve().parent
sys.path.insert(0, str(HERE.parent / "sim/programs"))

from harness import EXAMPLES, SIM, SimTest, main  # noqa: E402

BIN = pathlib.Path(SIM).parent
CLIENTS = "python", "go", "typescript", "CLI", "Redis"
GOALS = {
    "rocksdb", "sqlite", "TLS and logins", "large values", "a library signals a lost lock", "rolling restart",
    "replace disk", "replace member", "move directories", "corrupt disk", "rotate password", "replace ca", "restore",
    "recovery with loss", "recovery without loss", "members are added", "etcd: increment", "etcd: watch",
    "return after outage", "a member misses more than the log keeps", "an evicted value is read",
    "a journal segment is reused", *(f"a large snapshot with groups: {groups}" for groups in (1, 2, 16)),
    *(f"{client}: {step}" for client in CLIENTS for step in ("take number", "increment", "run script", "transfer")),
    *(f"{client}: {step}" for client in CLIENTS[:3] for step in ("lock", "watch", "append", "audit"))}


class Scenarios(SimTest):
    def reached_by(self, scenario, runs, *options):
        results = self.directory / "results.json"
        done = subprocess.run([HERE / "sim", "run", HERE / f"{scenario}.textproto", "--runs", str(runs), "--json",
                               results, "--out", HERE.parents[1] / "build/ci/failures", "--step-timeout", "60",
                               *options], env=os.environ | {"PAWL_BIN": str(BIN)}, capture_output=True, text=True)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        return {it["name"] for it in json.loads(results.read_text())["campaigns"][0]["properties"] if it["held"]}


class Quick(Scenarios):
    def test_one_seed(self):
        reached = self.reached_by("three_nodes", 1, "--oracles-off", "deterministic")
        self.assertTrue(reached & {f"{client}: take number" for client in CLIENTS}, reached)

    def test_the_planted_bugs_apply(self):
        subprocess.run([HERE / "planted.py", "--check"], check=True)


class Slow(Scenarios):
    def test_every_client_and_procedure(self):
        jobs = "--jobs", str(os.cpu_count())
        reached = self.reached_by("three_nodes", 80, *jobs) | self.reached_by("five_nodes", 20, *jobs)
        self.assertEqual(GOALS - reached, set())

    def test_each_member_has_each_long_outage(self):
        self.assertLessEqual({"rocksdb", "sqlite"}, self.reached_by("long_outages", 9))


class Sites(SimTest):
    def check(self, name, flags="", storages=("rocksdb", "sqlite")):
        self.environment["PATH"] = f"{BIN}:/usr/bin:/bin"
        shutil.copytree(HERE / "sites", self.directory, dirs_exist_ok=True)
        text = (self.directory / f"{name}.textproto").read_text()
        for storage in storages:
            with self.subTest(storage):
                (self.directory / "s.textproto").write_text(text.replace("STORAGE=rocksdb", f"STORAGE={storage}"))
                self.sim(f"run s.textproto --each-site --no-evidence --jobs {os.cpu_count()} {flags}",
                         says=" 0 violations, 0 unknown")

    def test_first_start(self):
        self.check("first_start")

    def test_a_member_joins_by_snapshot(self):
        self.check("join", "--site-filter n2:")
        self.sim("replay s.textproto", says="n2 log: .* installed snapshot")

    def test_finalization(self):
        self.check("finalize", "--site-filter 'after action'")

    def test_archiver(self):
        self.check("archive", "--site-filter tool,", storages=["rocksdb"])

    def test_offline_commands(self):
        for name in "backup", "restore", "recover":
            with self.subTest(name):
                self.check(name, "--site-filter tool, --site-faults kill-process,crash,full-disk")


class Regressions(Scenarios):
    """A seed draws another run once a program changes, so these tests fix the procedure and the faults instead."""

    def reached_with(self, driver, fault):
        scenario = re.sub(r"(?m)^(fault|mix) .*\n", "", (HERE / "three_nodes.textproto").read_text())
        scenario += f"fault {{ {fault} }}"
        scenario = scenario.replace("-m main 11", f"-m {driver} 20").replace("faults_ms: 9000", "faults_ms: 18000")
        if not driver.startswith("main"):
            scenario = scenario.replace(' model: "sequencer"', "")
        (self.directory / "aimed.textproto").write_text(scenario)
        return self.reached_by(self.directory / "aimed", 1, "--oracles-off", "deterministic")

    def test_an_etcd_watch_continues_after_the_ca_is_replaced(self):
        self.assertIn("replace ca", self.reached_with("main --secure --etcd --procedure replace_ca",
                                                      "kind: RESET every_ms { min: 300 max: 600 }"))

    def test_health_names_the_time_to_wait_for_after_a_restore(self):
        self.assertIn("restore on a clock that is ahead", self.reached_with(
            "main --procedure restore",
            "kind: CLOCK_JUMP every_ms {min: 100 max: 200} lasts_ms {min: 1 max: 1} jump_ms {min: 0 max: 1200}"))

    def test_one_group_sends_a_large_snapshot(self):
        self.assertIn("a large snapshot with groups: 1", self.reached_with(
            "main --groups 1 --large --procedure replace_disk", "kind: RESET every_ms { min: 4000 max: 8000 }"))

    def test_the_operator_notices_a_failed_disk(self):
        self.assertIn("synced files are read", self.reached_with("synced_files",
                                                                 "kind: FAILED_DISK every_ms { min: 200 max: 400 }"))


class OwnApplication(SimTest):
    def test_a_missing_idempotency_key_is_found(self):
        shutil.copytree(EXAMPLES / "applications", self.directory, dirs_exist_ok=True)
        self.environment["PATH"] = f"{BIN}:{self.environment['PATH']}"
        self.sim("run invoices.textproto --runs 20 --stop --no-evidence", code=1, says="not linearizable")
        scenario = self.directory / "invoices.textproto"
        scenario.write_text(scenario.read_text().replace('python3 invoices.py"', 'python3 invoices.py --keyed"'))
        self.sim("run invoices.textproto --runs 5", says=" 0 violations, 0 unknown")


if __name__ == "__main__":
    main()
