"""The manual's page of findings. Usage: findings_test.py PAWL_SIM [TEST...]

`ci/test findings` installs each server below build/servers and the libraries in build/libraries, and runs this.
"""

import os
import re
import subprocess
import sys

sys.dont_write_bytecode = True

from harness import EXAMPLES, HERE, SimTest, main  # noqa: E402

ROOT = HERE.parents[2]
PAGE = (ROOT / "docs/simulator/findings.md").read_text()
FINDINGS = EXAMPLES / "findings"
# The packages of conda-forge that are not named after their scenario.
PACKAGES = {"duckdb": "python-duckdb", "lmdb": "python-lmdb", "minio": "minio-server", "mysql": "mysql-server",
            "redis": "redis-server", "patroni": "postgresql", "sqlite": "python", "valkey": "valkey-server",
            "valkey-cluster": "valkey-server"}
# These come from Debian's unstable release.
PACKAGES |= dict.fromkeys(["cowsql", "cowsql-raft", "dqlite", "pysyncobj"], "unstable")
ZOOKEEPER_JARS = os.environ.get("CLASSPATH", "/usr/share/java/zookeeper.jar") + ":/usr/share/java/slf4j-simple.jar"
NODE_PATH = str(ROOT / "build/libraries/node_modules")
UNSTABLE_MODULES = str(ROOT / "build/servers/unstable/usr/lib/python3/dist-packages")
VERDICTS = {
    "bee-queue-callback": "app exited with status 1.*NOSCRIPT",
    "bee-queue-scripts": "serves-again.* add succeeded before.*NOSCRIPT",
    "cowsql-retry": "was killed by SIGSEGV.* written by io_submit .* their fsync failed",
    "cowsql-truncate": "unexpected closed segment.* kill-process.* before the fsync of raft ",
    "dqlite-segment": "unexpected closed segment",
    "duckdb-checkpoint": "Corrupt database file",
    "duckdb-full-disk": "not enough data in file",
    "galera-stale-member": "is lost: .* but the final read of c1 does not contain it",
    "minio-rename": "not linearizable.* lost the rename of .*xl.meta",
    "mongodb-majority": "not linearizable.* lost bytes .* of db/journal/",
    "mysql-doublewrite": "corruption in the InnoDB tablespace.* fdatasync of db/d/t",
    "mysql-failed-sync": "check exited with status 1.*#ib_redo.* left them only in the cache",
    "nomad-bbolt": "n1 exited with status .* failed-disk.*writeMeta",
    "nomad-pipeline": "n3 lacks a write after a minute",
    "postgresql-failed-sync": "serves-again.* of pg/pg_wal/.* left them only in the cache",
    "postgresql-recovery": "not yet accepting connections",
    "proper-lockfile-release": "a lock that is not stale has one holder.* is broken",
    "proper-lockfile-stale": "a lock that is not stale has one holder.* is broken",
    "pysyncobj-catch-up": "n2 served none of .* although it served before",
    "seaweedfs-index": r"not linearizable.* lost bytes \d+ to \d+ of 1.idx",
    "seaweedfs-repair": "volume 1 is read only",
    "seaweedfs-volume": "nil after the write.* lost bytes 0 to 7 of 1.dat",
    "sqlite-failed-sync": "it was acknowledged.*sqlite-wal.* left them only in the cache",
    "umzug-record": "create-users runs again.* before the write of umzug.json",
    "valkey-manifest": "Unable to obtain the AOF file appendonly.aof.2.base.rdb",
    "valkey-repair": "Failed to truncate AOF appendonly.aof.1.base.rdb",
    "zookeeper-epoch": "The current epoch, 0, is older than the last zxid",
    "zookeeper-log": "Committed proposal cached out of order",
    "zookeeper-snapshot": "No snapshot found, but there are log entries",
}


def path_for(name):
    return f"{ROOT}/build/servers/{PACKAGES.get(name, name)}/bin:/usr/bin:/bin:/usr/sbin"


def zookeeper_checks_its_log():
    version = subprocess.getoutput(f"java -cp {ZOOKEEPER_JARS} org.apache.zookeeper.version.VersionInfoMain")
    return tuple(map(int, re.search(r"(\d+)\.(\d+)\.(\d+)", version).groups())) >= (3, 9, 4)


def node_version():
    return subprocess.getoutput(f"PATH={path_for('node')} node --version")


class Simulated(SimTest):
    def use(self, name):
        self.environment["PATH"] = path_for(name)
        self.environment["NODE_PATH"] = NODE_PATH
        self.environment.pop("PYTHONPATH", None)
        if name == "pysyncobj":
            self.environment["PYTHONPATH"] = UNSTABLE_MODULES
        self.environment.pop("PAWL_SIM_CHECK_NAMES", None)

    def test_each_command_of_the_page_finds_its_bug(self):
        commands = dict(re.findall(r"(?m)^pawl-sim run findings/([\w-]+)\.textproto (.*)", PAGE))
        self.assertEqual(sorted(path.stem for path in FINDINGS.glob("*.textproto")), sorted(commands))
        for name, flags in commands.items():
            with self.subTest(name):
                self.use(name.split("-")[0])
                if name == "zookeeper-log" and not zookeeper_checks_its_log():
                    self.skipTest("an older ZooKeeper starts with the gap in its log")
                if name.startswith("proper-lockfile") and node_version() != "v20.20.2":
                    self.skipTest("the saved holds are addresses in Node.js 20.20.2")
                self.sim(f"run {FINDINGS}/{name}.textproto {flags} --no-evidence", (), 1, VERDICTS[name])

    def test_each_scenario_of_the_survey_passes_without_faults(self):
        names = re.findall(r"(?m)^\| `([\w-]+)` \|", PAGE)
        self.assertEqual(sorted(path.stem for path in FINDINGS.glob("survey/*.textproto")), sorted(names))
        for name in names:
            with self.subTest(name):
                self.use(name)
                if name == "nats" and " v2.9." in subprocess.getoutput(f"PATH={path_for(name)} nats-server -v"):
                    self.skipTest("sync_interval needs NATS 2.10")
                self.passes(f"{FINDINGS}/survey/{name}.textproto --nemesis none --time-limit 1 --step-timeout 120", ())

    def test_each_service_on_a_library_passes_without_faults(self):
        names = re.findall(r"\]\(\S+/findings/libraries/([\w-]+)\.textproto\)", PAGE)
        self.assertEqual(sorted(path.stem for path in FINDINGS.glob("libraries/*.textproto")), sorted(names))
        for name in names:
            with self.subTest(name):
                self.use(name)
                self.passes(f"{FINDINGS}/libraries/{name}.textproto --nemesis none --time-limit 1", ())


if __name__ == "__main__":
    main()
