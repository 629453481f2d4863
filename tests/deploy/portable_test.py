"""Uses the release files as an ordinary user: in a root without libraries, and in a minimal Debian 13."""

import json
import os
import pathlib
import shutil
import subprocess
import sys
import tempfile
import unittest

from support import DEB, ROOT, TARBALL, attempt, eventually, output, require, skip

DEBIAN = ROOT / "build/debian-13"
NOBODY = "65534:65534"
HOSTS = ("one.test", "two.test", "three.test")


class InRoot(unittest.TestCase):
    def setUp(self):
        self.work = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="pawl-portable-")))
        self.work.chmod(0o755)
        self.root = self.work / "root"
        self.root.mkdir()

    def mount(self, *words, at):
        (self.root / at).mkdir(exist_ok=True)
        output("mount", *words, self.root / at)
        self.addCleanup(output, "umount", "--lazy", self.root / at)

    def command(self, *words):
        return ["env", "-i", "PATH=/usr/bin:/pawl/bin", "HOME=/tmp", "/usr/sbin/chroot", f"--userspec={NOBODY}",
                self.root, *words]


class EmptyRoot(InRoot):
    def setUp(self):
        super().setUp()
        for directory in "pawl", "etc":
            (self.root / directory).mkdir()
        output("tar", "-xzf", TARBALL, "-C", self.root / "pawl", "--strip-components=1")
        self.mount("-t", "tmpfs", "tmpfs", at="tmp")
        (self.root / "etc/hosts").write_text("".join(f"127.0.0.{i} {host}\n" for i, host in enumerate(HOSTS, 2)))
        # As on a desktop. A static program must not try to load these modules.
        (self.root / "etc/nsswitch.conf").write_text("hosts: mdns4_minimal [!UNAVAIL=return] resolve myhostname\n")

    def run_program(self, *words):
        return output(*self.command(*words))

    def start(self, *words):
        process = subprocess.Popen(self.command(*words), stdout=subprocess.PIPE, text=True)
        self.enterContext(process)
        self.addCleanup(process.kill)
        return process

    def test_cluster_by_host_name_with_tls(self):
        self.run_program("pawl", "certs", "/tmp/certs", "--client=admin", *(f"--node={host}" for host in HOSTS))
        members = ",".join(f"{i}={host}:7421" for i, host in enumerate(HOSTS, 1))
        nodes = [self.start("pawld", f"--id={i}", f"--members={members}", f"--data=/tmp/{i}", f"--grpc={host}:7420",
                            "--resp=off", "--log=error", f"--tls-cert=/tmp/certs/node-{i}.crt",
                            f"--tls-key=/tmp/certs/node-{i}.key", "--tls-ca=/tmp/certs/ca.crt")
                 for i, host in enumerate(HOSTS, 1)]
        pawl = ["pawl", "--endpoints", ",".join(f"{host}:7420" for host in HOSTS), "--tls-ca", "/tmp/certs/ca.crt",
                "--tls-cert", "/tmp/certs/client-admin.crt", "--tls-key", "/tmp/certs/client-admin.key"]
        eventually(lambda: self.run_program(*pawl, "init"))
        eventually(lambda: self.run_program(*pawl, "health"))
        self.assertIn("next orders 1", self.run_program(*pawl, "next-sequence", "orders", "--create"))
        nodes[0].kill()
        self.assertIn("next orders 2", self.run_program(*pawl, "--timeout=60s", "next-sequence", "orders"))
        self.assertIn("jemalloc", " ".join(thread.read_text() for thread in
                                           pathlib.Path(f"/proc/{nodes[1].pid}/task").glob("*/comm")))

    def test_test_server_runs_scripts(self):
        endpoints = json.loads(self.start("pawld", "--dev").stdout.readline())
        self.assertEqual(output("redis-cli", "-u", "redis://" + endpoints["resp"], "eval",
                                "return cjson.encode({bit.band(6, 3)})", "0"), "[2]\n")

    def test_simulate_and_check_a_history(self):
        self.run_program("pawl-sim", "replay", "/pawl/share/pawl/scenarios/quiet.textproto", "--quiet", "--history",
                         "/tmp/history.edn")
        self.assertRegex(self.run_program("pawl-check", "--model", "sequencer", "/tmp/history.edn"), "^linearizable")

    def test_licences_and_checksums(self):
        licences = {path.name for path in (self.root / "pawl/share/doc/pawl/licences").iterdir()}
        self.assertLessEqual({"libc6-dev", "librocksdb-dev", "libssl-dev", "libspdlog-dev", "LGPL-2.1"}, licences)
        listed = output("sh", "-c", 'cd "$0" && sha256sum --check SHA256SUMS', DEB.parent)
        self.assertIn(TARBALL.name, listed)
        self.assertIn("pawl_client-", listed)


class OtherDebian(InRoot):
    def setUp(self):
        super().setUp()
        for directory in "upper", "work":
            (self.work / directory).mkdir()
        self.mount("-t", "overlay", "overlay", "-o",
                   f"lowerdir={DEBIAN},upperdir={self.work}/upper,workdir={self.work}/work", at=".")
        self.mount("-t", "proc", "proc", at="proc")
        self.mount("-t", "tmpfs", "tmpfs", at="dev/shm")

    def find_the_bug(self, package, install, prefix):
        shutil.copy(max(DEB.parent.glob(package), key=os.path.getmtime), self.root / "opt")
        script = f"""mkdir /tmp/project; cd /tmp/project; {install}
            for program in pawld pawl pawl-check; do $program --version; done
            pawl-sim run --workload lin-kv --runs 20 --stop -- python3 {prefix}/share/pawl/examples/nodes/kv.py"""
        done = attempt(*self.command("sh", "-ec", script), timeout=300)
        self.assertEqual(done.returncode, 1, done.stdout + done.stderr)
        self.assertIn("stale read", done.stdout)

    def test_wheel(self):
        self.find_the_bug("pawl_bin-*.whl", "python3 -m venv env; . env/bin/activate; pip install /opt/*.whl", "env")

    def test_npm(self):
        self.find_the_bug("pawl-bin-*.tgz", "npm install --offline /opt/*.tgz; PATH=$PWD/node_modules/.bin:$PATH",
                          "node_modules/pawl-bin")


def install_debian():
    if not (DEBIAN / "complete").exists():
        shutil.rmtree(DEBIAN, ignore_errors=True)
        output("debootstrap", "--variant=minbase", "trixie", DEBIAN, timeout=900)
        output("chroot", DEBIAN, "apt-get", "install", "-y", "--no-install-recommends", "python3-venv", "npm",
               timeout=900)
        (DEBIAN / "complete").touch()


if __name__ == "__main__":
    if os.getpid() != 1:
        require("debootstrap", "ip", "redis-cli")
        isolate = ["unshare", "--net", "--pid", "--mount-proc", "--kill-child"]
        if attempt(*isolate, "true").returncode != 0:
            skip("creating namespaces needs root")
        install_debian()
        os.execvp("unshare", [*isolate, sys.executable, "-B", *sys.argv])
    os.umask(0o022)
    output("ip", "link", "set", "lo", "up")
    unittest.main()
