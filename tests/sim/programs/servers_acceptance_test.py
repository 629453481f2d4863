"""Well-known servers in the simulator: they repeat, pawld survives, and the installed examples need no root.

Usage: servers_acceptance_test.py PAWL_SIM [TEST...]
"""

import os
import pathlib
import shutil
import subprocess
import sys
import time

sys.dont_write_bytecode = True

from harness import EXAMPLES, SIM, SimTest, main  # noqa: E402

BIN = pathlib.Path(SIM).parent
CLEAN = " 0 violations, 0 unknown"
NOBODY = 65534
NODE_DRIVER = """
const {execFileSync} = require("child_process");
for (const value of ["1", "2"]) execFileSync("etcdctl", ["--endpoints", "n1:2379", "put", "k", value]);
const socket = require("net").connect(7422, "n1", () => socket.write("INCR x\\r\\n"));
socket.on("data", reply => { console.log("Node.js got", reply.toString().trim()); socket.end(); });
"""


class Examples(SimTest):
    def setUp(self):
        super().setUp()
        shutil.copytree(EXAMPLES / "clusters", self.directory, dirs_exist_ok=True)
        self.environment["PATH"] = f"{BIN}:{self.environment['PATH']}"

    def write(self, text):
        (self.directory / "s.textproto").write_text(text)

    def example(self, name):
        return (self.directory / f"{name}.textproto").read_text()


class Repeats(Examples):
    def assert_one_hash(self, text, runs=5, flags=""):
        self.write(text)
        hashes = {self.sim(f"hash s.textproto --seed 3 {flags}", says=r"^3 [0-9a-f]{32}$") for _ in range(runs)}
        self.assertEqual(1, len(hashes), hashes)

    def test_under_partitions_and_power_cuts(self):
        for name in ("etcd", "sentinel", "zookeeper", "pawld"):
            with self.subTest(name):
                text = self.example(name)
                self.assertLessEqual(len(text.splitlines()), 25)
                # Sentinel loses writes by design, in any seed with the right failover.
                self.assert_one_hash(text if "kind: CRASH" in text else text + "fault { kind: CRASH }",
                                     flags="--oracles-off valid-history" if name == "sentinel" else "")

    def test_with_tls(self):
        subprocess.run([BIN / "pawl", "certs", self.directory / "certs", "--node", "n1"], check=True,
                       stdout=subprocess.DEVNULL)
        self.assert_one_hash(f"""
            title: "TLS" start_time: {int(time.time()) + 3600} span {{ faults_ms: 3000 }}
            server {{ hosts: "n1" files: "certs" ready {{ port: 7422 }}
                      command: "pawld --resp 0.0.0.0:7422 --tls-ca certs/ca.crt --insecure --force-bootstrap"
                               " --tls-cert certs/node-1.crt --tls-key certs/node-1.key" }}
            driver {{ command: "while sleep 0.3; do redis-cli --tls --cacert certs/ca.crt -h n1 -p 7422 incr x; done"
                      files: "certs" endless: true }}
            fault {{ kind: CRASH aim: NOW every_ms {{ min: 900 max: 1200 }} lasts_ms {{ min: 10 max: 50 }} }}""", 2)
        self.sim("replay s.textproto --seed 3 --no-evidence", says=r"c1 log: 3\n")


class Programs(Examples):
    def test_command_line_clients_and_child_processes(self):
        (self.directory / "driver.js").write_text(NODE_DRIVER)
        self.write("""
            title: "drivers"
            server { hosts: "n1" command: "pawld --grpc 0.0.0.0:7420 --resp 0.0.0.0:7422 --etcd 0.0.0.0:2379"
                                          " --insecure --force-bootstrap"
                     ready { command: "redis-cli -p 7422 incr y | grep -qx '[0-9]*'" } }
            driver { command: "node driver.js" files: "driver.js" }
            driver { command: "pawl --endpoints n1:7420 next-sequence s --create" }
            check { command: "etcdctl --endpoints n1:2379 get k --print-value-only | grep -qx 2" }""")
        self.sim("replay s.textproto --no-evidence", says="Node.js got :1")
        self.sim("run s.textproto --rerun-every 1", says=CLEAN)


class Pawld(Examples):
    def test_stays_linearizable_and_takes_no_restart_for_a_restore(self):
        for storage in ("rocksdb", "sqlite"):
            with self.subTest(storage):
                self.write(self.example("pawld").replace("pawld --id", f"pawld --storage {storage} --id"))
                for seed in range(1, 41, 4):
                    self.sim(f"run s.textproto --seed {seed} --runs 4 --jobs 2 --rerun-every 0 --keep kept", says=CLEAN)
                    logs = [path.read_text() for path in self.directory.glob("kept/*/n?.log")]
                    self.assertEqual(12, len(logs))
                    self.assertEqual([], [log for log in logs if "restored from a copy" in log])
                    shutil.rmtree(self.directory / "kept")


class Installed(SimTest):
    def test_the_tutorial_without_root(self):
        prefix = self.directory / "prefix"
        subprocess.run(["cmake", "--install", BIN.parent, "--prefix", prefix], check=True, stdout=subprocess.DEVNULL)
        work = shutil.copytree(prefix / "share/pawl/examples", self.directory / "examples")
        user = {}
        if os.geteuid() == 0:
            user = {"user": NOBODY, "group": NOBODY, "extra_groups": []}
            self.directory.chmod(0o755)
            os.chown(work, NOBODY, NOBODY)

        def sim(arguments, code, **options):
            done = subprocess.run([prefix / "bin/pawl-sim", *arguments.split()], cwd=work, text=True,
                                  env={"PATH": "/usr/bin:/bin"}, capture_output=True, **options)
            self.assertEqual(code, done.returncode, done.stdout + done.stderr)
            return done.stdout

        self.assertIn("is lost", sim("run clusters/sentinel.textproto --runs 20 --stop", 1, **user))
        self.assertTrue(list(work.glob("pawl-failures/*/timeline.html")))
        # What one user finds, another can replay.
        command = "hash servers/redis-script.textproto"
        self.assertEqual(sim(command, 0, **user), sim(command, 0))


if __name__ == "__main__":
    main()
