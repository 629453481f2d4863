"""The manual's table of popular servers. Usage: popular_servers_test.py PAWL_SIM [TEST...]

`ci/test servers` installs the servers and runs this.
"""

import os
import re
import subprocess
import sys

sys.dont_write_bytecode = True

from cluster_bugs import CLUSTER_BUGS, write_cluster_bug  # noqa: E402
from harness import HERE, READY_SCENARIOS, SIM, SimTest, main, ready_scenario  # noqa: E402

PAGE = HERE.parents[2] / "docs/simulator/popular-servers.md"
NAMES = re.findall(r"(?m)^\| `([\w-]+)` \|", PAGE.read_text())
SERVERS = HERE.parents[2] / "build/servers"
TESTED_ELSEWHERE = "etcd invoices migration orders pawld redis-script sentinel shop wallet zookeeper".split()
FINDING_BUGS = {bug.init for bug in CLUSTER_BUGS.values() if not bug.cause}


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

    def run_cluster_bug(self, name, is_repaired, flags):
        directory = self.directory / f"{name}-{is_repaired}"
        directory.mkdir()
        scenario, environment = write_cluster_bug(SIM, CLUSTER_BUGS[name], directory, SERVERS, is_repaired)
        command = [SIM, "run", scenario, "--no-evidence", "--step-timeout", "300", *flags.split()]
        return subprocess.Popen(command, env=environment, text=True, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)

    def test_the_defaults_find_the_bugs_of_clusters(self):
        for name, bug in CLUSTER_BUGS.items():
            with self.subTest(name), self.run_cluster_bug(name, False, "--runs 200") as run:
                is_found = any(re.match(f"VIOLATION .*{bug.verdict}", line) for line in run.stdout)
                run.terminate()
                self.assertTrue(is_found)

    def test_their_twins_pass(self):
        for name in (name for name, bug in CLUSTER_BUGS.items() if bug.has_twin):
            with self.subTest(name), self.run_cluster_bug(name, True, "") as run:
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
