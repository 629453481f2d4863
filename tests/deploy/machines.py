"""Machines made of Linux namespaces, on a bridge without a route out. All their writes go to a temporary directory."""

import contextlib
import os
import pathlib
import signal
import subprocess
import sys
import tempfile
import unittest

from support import DEB, TARBALL, attempt, eventually, output, require, skip

CLEAN_ENVIRONMENT = ("env", "-i", "PATH=/usr/sbin:/usr/bin", "HOME=/root", "container=pawl-test")
AS_IMAGE_USER = ("setpriv", "--reuid=7420", "--regid=7420", "--clear-groups", "--no-new-privs")


def main():
    """Runs the tests in namespaces of their own, so that no process, mount or interface outlives them."""
    if os.getpid() != 1:
        require("ip", "curl")
        isolate = ["unshare", "--net", "--cgroup", "--pid", "--mount-proc", "--kill-child"]
        if attempt(*isolate, "true").returncode != 0:
            skip("creating namespaces needs root")
        os.execvp("unshare", [*isolate, sys.executable, "-B", *sys.argv])
    os.umask(0o022)
    output("mount", "-t", "cgroup2", "cgroup2", "/sys/fs/cgroup")
    output("ip", "link", "add", "name", "switch", "up", "type", "bridge")
    unittest.main()


@contextlib.contextmanager
def child_cgroup():
    """Confines a machine's systemd to a subtree of the test's cgroup."""
    top = tempfile.mkdtemp(prefix="pawl-", dir="/sys/fs/cgroup")
    os.chmod(top, 0o755)
    try:
        yield top
    finally:
        for directory, _, _ in os.walk(top, topdown=False):
            os.rmdir(directory)


class Machine:
    def __init__(self, test, name, init):
        self.test, self.name, self.home = test, name, test.work / "homes" / name
        self.home.mkdir(parents=True)
        self.process = subprocess.Popen([
            *CLEAN_ENVIRONMENT, "sh", "-ec", 'echo $$ >"$0/cgroup.procs"; exec "$@"', test.enterContext(child_cgroup()),
            "unshare", "--mount", "--net", "--uts", "--ipc", "--cgroup", "--pid", "--kill-child",
            "sh", pathlib.Path(__file__).resolve().with_name("enter_root.sh"), test.work, name, *init])
        self.pid = eventually(lambda: output("pgrep", "-P", str(self.process.pid))).strip()
        test.addCleanup(self.power_off)
        self.root = pathlib.Path(f"/proc/{self.pid}/root")
        self.enter = ("nsenter", "--all", "--target", self.pid, *CLEAN_ENVIRONMENT)
        eventually(lambda: test.assertTrue((self.root / "run/entered").exists()))
        output("ip", "link", "add", "name", f"port{self.pid}", "up", "master", "switch",
               "type", "veth", "peer", "name", "eth0", "netns", self.pid)
        self.shell("ip link set lo up; ip link set eth0 up")
        self.take_new_address()

    def take_new_address(self):
        hosts = self.test.hosts
        hosts[self.name] = max(hosts.values(), default=0) + 1
        self.shell(f"ip -4 address flush dev eth0; ip address add 192.0.2.{hosts[self.name]}/24 dev eth0")
        self.test.publish_hosts()

    def power_off(self):
        os.kill(int(self.pid), signal.SIGKILL)
        self.process.wait()

    def run(self, *command):
        return output(*self.enter, *command).strip()

    def shell(self, script):
        return self.run("timeout", "90", "bash", "-ec", "cd\n" + script)

    def wait_for(self, script):
        return eventually(lambda: self.shell(script))

    def start_as_image_user(self, *command):
        self.main = subprocess.Popen([*self.enter, *AS_IMAGE_USER, "sh", "-ec",
                                      'cd /var/lib/pawl; echo $$ >/tmp/main.pid; exec "$@"', "sh", *command])
        self.test.addCleanup(self.stop)

    def stop(self):
        if self.main.poll() is None:
            self.shell("kill $(cat /tmp/main.pid)")
        self.test.assertEqual(0, self.main.wait(30))


class MachineTest(unittest.TestCase):
    def setUp(self):
        self.work = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="pawl-deploy-")))
        self.hosts = {}
        (self.work / "hosts").touch()

    def publish_hosts(self, without=None):
        lines = [f"192.0.2.{number} {name}\n" for name, number in self.hosts.items() if name != without]
        (self.work / "hosts").write_text("127.0.0.1 localhost\n" + "".join(lines))

    def server(self, name):
        """A machine that runs systemd, with the .deb in root's home directory."""
        machine = Machine(self, name, ["/lib/systemd/systemd", "--unit=multi-user.target"])
        output("cp", DEB, machine.home)
        machine.wait_for("systemctl start systemd-journald")
        machine.shell("dpkg --purge pawl")  # In case the system that runs the test has it installed.
        return machine

    def container(self, name):
        """A machine with the programs of the tarball and an empty data volume."""
        unpacked = self.work / "unpacked"
        if not unpacked.exists():
            (unpacked / "usr").mkdir(parents=True)
            output("tar", "-xzf", TARBALL, "-C", unpacked / "usr", "--strip-components=1")
        machine = Machine(self, name, ["sleep", "infinity"])
        output("cp", unpacked / "usr/bin/pawl", unpacked / "usr/bin/pawld", machine.root / "usr/bin")
        machine.shell("install -d -o 7420 -g 7420 /var/lib/pawl")
        return machine
