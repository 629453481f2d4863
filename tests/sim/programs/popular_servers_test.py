"""The manual's table of popular servers. Usage: popular_servers_test.py PAWL_SIM [TEST...]

`ci/test servers` installs the servers and runs this.
"""

import os
import pathlib
import re
import subprocess
import sys

sys.dont_write_bytecode = True

from harness import HERE, READY_SCENARIOS, SIM, SimTest, main, ready_scenario  # noqa: E402

sys.path.insert(0, str(HERE.parents[2] / "bench"))

from bugs_install import install  # noqa: E402
from bugs_manifest import PUBLISHED, read_bugs  # noqa: E402

PAGE = HERE.parents[2] / "docs/simulator/popular-servers.md"
NAMES = re.findall(r"(?m)^\| `([\w-]+)` \|", PAGE.read_text())
TESTED_ELSEWHERE = ("etcd invoices migration orders parcels pawld payments redis-script sentinel shop wallet"
                    " zookeeper").split()
CLUSTER_BUGS = [bug for bug in read_bugs(PUBLISHED) if bug.kind == "configuration" or bug.name == "postgresql-g2-item"]
FINDING_BUGS = {bug.sides["faulty"].init for bug in CLUSTER_BUGS if not bug.sides["faulty"].edits}


class Popular(SimTest):
    def setUp(self):
        super().setUp()
        del self.environment["PAWL_SIM_CHECK_NAMES"]

    def test_the_table_has_every_scenario(self):
        self.assertEqual(sorted(path.stem for path in READY_SCENARIOS), sorted([*NAMES, *TESTED_ELSEWHERE]))

    def test_they_pass_and_repeat(self):
        for name in sorted(set(NAMES) - FINDING_BUGS):
            with self.subTest(name):
                text = ready_scenario(name).read_text()
                runs = 10 if "workload:" in text else 3
                output = self.sim(f"run {ready_scenario(name)} --runs {runs} --rerun-every {runs}"
                                  f" --jobs {os.cpu_count()} --step-timeout 300", says=" 0 violations, 0 unknown")
                self.assertNotIn("was unavailable", output)
                seconds = float(re.search(r"\(([\d.]+) s of processor", output)[1])
                print(f"servers: {name} takes {seconds / runs:.0f} CPU seconds a seed", flush=True)

    def run_cluster_bug(self, bug, side, flags):
        installation = install(bug, bug.sides[side], pathlib.Path(SIM))
        command = [SIM, "run", bug.scenario, "--no-evidence", "--step-timeout", "300", *flags.split()]
        return subprocess.Popen(command, cwd=installation.directory, env=installation.environment, text=True,
                                stdout=subprocess.PIPE, stderr=subprocess.STDOUT)

    def test_the_defaults_find_the_bugs_of_clusters(self):
        for bug in CLUSTER_BUGS:
            with self.subTest(bug.name), self.run_cluster_bug(bug, "faulty", "--runs 200") as run:
                is_found = any(line.startswith("VIOLATION ") and bug.is_shown_by(line) for line in run.stdout)
                run.terminate()
                self.assertTrue(is_found)

    def test_their_twins_pass(self):
        for bug in (bug for bug in CLUSTER_BUGS if "repaired" in bug.sides):
            with self.subTest(bug.name), self.run_cluster_bug(bug, "repaired", "") as run:
                output = run.communicate()[0]
                self.assertEqual(0, run.returncode, output)
                self.assertNotIn("was unavailable", output)

    def test_every_consul_server_rejoins_after_it_loses_its_list_of_peers(self):
        text = ready_scenario("consul").read_text()
        text = re.sub(r"(?m)^(span|fault) .*\n", "", text)
        self.assertIn('"exec consul', text)
        text = text.replace('"exec consul', '"rm -rf consul/serf; exec consul')
        for host in "n1", "n2", "n3":
            with self.subTest(host):
                # A server has 20 s to become ready, which is less than the interval of Consul's own repair.
                (self.directory / "s.textproto").write_text(text + f"""
                    timeout_ms: 2000
                    span {{ warmup_ms: 500 faults_ms: 2000 }}
                    fault {{ kind: CRASH aim: NOW hosts: "{host}"
                            every_ms {{ min: 1000 max: 1500 }} lasts_ms {{ min: 50 max: 300 }} }}""")
                self.passes("s.textproto --runs 2 --jobs 2 --step-timeout 300", ())

    def test_postgresql_loses_a_commit_without_fsync(self):
        # Without fsync a power cut also empties the lock files, and would take a new table with it.
        (self.directory / "s.textproto").write_text(r"""
            title: "fsync=off"
            server {
              hosts: "db"
              prepare: "/usr/lib/postgresql/*/bin/initdb -N -A trust pg &&"
                       " echo 'create table pawl_items (id serial primary key, v text)' |"
                       " /usr/lib/postgresql/*/bin/postgres --single -D pg postgres"
              command: "rm -f pg/postmaster.pid /tmp/.s.*;"
                       " exec /usr/lib/postgresql/*/bin/postgres -D pg -k /tmp -c fsync=off"
              local_clients: true
            }
            driver { workload: "set" client: "postgres" }
            span { faults_ms: 2000 }
            fault { kind: CRASH aim: NOW every_ms { min: 500 max: 1500 } lasts_ms { min: 50 max: 300 } }""")
        self.fails("s.textproto --runs 10 --step-timeout 120", (), "is lost")


if __name__ == "__main__":
    main()
