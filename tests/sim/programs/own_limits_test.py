"""The simulator's limits are stated, and never a program's violation. Usage: own_limits_test.py PAWL_SIM [TEST...]"""

import json
import os
import pathlib
import resource
import shutil
import signal
import subprocess
import sys
import tempfile
import time

sys.dont_write_bytecode = True

from harness import EXAMPLES, SIM, SimTest, main  # noqa: E402
from servers_test import ATTEMPT, python  # noqa: E402

RUN = "run s.textproto --no-evidence --rerun-every 0"


class Limits(SimTest):
    def scenario(self, action, more=""):
        (self.directory / "s.textproto").write_text(
            f'title: "t" action {{ command: {json.dumps(action)} }} check {{ command: "true" }} {more}')


class Space(Limits):
    def with_mount(self, place, options, arguments=RUN):
        """Runs pawl-sim in a private mount namespace, with a new tmpfs. Returns its exit code and its output."""
        def run(*command):
            return subprocess.run(["unshare", "-rm", "sh", "-c",
                                   'mount -t tmpfs -o "$0" own "$1" && shift && exec "$@"',
                                   options, place, *command], cwd=self.directory, env=self.environment, text=True,
                                  stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        if not shutil.which("unshare") or run("true").returncode != 0:
            self.skipTest("nothing can be mounted here")
        result = run(SIM, *arguments.split())
        return result.returncode, result.stdout

    def test_an_example_runs_with_the_dev_shm_of_a_container(self):
        if str(self.directory).startswith("/dev/shm/"):
            self.directory = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(dir="/var/tmp")))
        del self.environment["TMPDIR"]
        self.scenario("cp /bin/dd . && ./dd if=/dev/zero of=large bs=1M count=70")
        shutil.copy(EXAMPLES / "applications/migration.textproto", self.directory)
        shutil.copy(EXAMPLES / "applications/migrate.sql", self.directory)
        for arguments in RUN, "run migration.textproto --no-evidence --at-site none":
            code, output = self.with_mount("/dev/shm", "size=64m,noexec", arguments)
            self.assertEqual(0, code, output)

    def test_a_tmpdir_without_programs_is_passed_over(self):
        self.scenario("cp /bin/true . && ./true")
        self.assertEqual(0, self.with_mount(self.scratch, "noexec")[0])

    def test_a_real_lack_of_space_is_no_violation(self):
        mapping = ("import mmap, os; f = os.open('f', os.O_RDWR | os.O_CREAT); os.ftruncate(f, 9 << 20); "
                   "mmap.mmap(f, 0).write(b'x' * (9 << 20))")
        for options, action in (
            ("size=8m", "head -c 9M /dev/zero > f || { rm f; exit 1; }"), ("size=8m", python(mapping)),
            ("size=8m", "head -c 9M /dev/zero > /dev/shm/f"), ("size=8m", "head -c 5M /dev/zero > f; cp f g"),
            ("nr_inodes=30", "mkdir $(seq 40)"), ("nr_inodes=30", "touch $(seq 40)"), ("nr_inodes=2", "true"),
        ):
            with self.subTest(action):
                self.scenario(action)
                code, output = self.with_mount(self.scratch, options)
                self.assertEqual(65, code, output)
                self.assertRegex(output, "^[^\n]*no space left .* set TMPDIR")

    def test_the_simulated_disk_has_its_stated_size(self):
        fill = ATTEMPT + """
import os
def space(): return [count * 4096 >> 20 for count in (os.statvfs('.').f_blocks, os.statvfs('.').f_bavail)]
file, other = (os.open(name, os.O_RDWR | os.O_CREAT) for name in ('f', '/tmp/g'))
print('sees', space(), os.write(file, bytes(1 << 20)), space(), attempt(os.posix_fallocate, other, 0, 3 << 20),
      os.write(other, bytes(3 << 20)), attempt(os.write, file, b'x'), os.pwrite(file, b'x', 0), os.close(other),
      os.unlink('/tmp/g'), os.write(file, b'x'))"""
        self.scenario(python(fill), "disk_mb: 3")
        self.assertIn("sees [3, 3] 1048576 [3, 2] ENOSPC 2097152 ENOSPC 1 None None 1", self.sim("replay s.textproto"))
        for size, more, code, says in (("63G", "", 0, ""), ("65G", "", 65, "64 GiB .* set disk_mb"),
                                       ("65G", "disk_mb: 70000", 0, ""), ("1", "disk_mb: 0", 65, "at least 1")):
            self.scenario(f"fallocate -l {size} f", more)
            self.sim(RUN, code=code, says=says)


class Memory(Limits):
    def test_a_limit_of_the_shell_is_no_violation(self):
        if b"__asan_init" in pathlib.Path(SIM).read_bytes():
            self.skipTest("AddressSanitizer cannot start with a limit on the address space")
        self.scenario(python("bytearray(9 << 30)"))
        self.sim(f"{RUN} --jobs 1", code=65, says="raise `ulimit -v`",
                 preexec_fn=lambda: resource.setrlimit(resource.RLIMIT_AS, (8 << 30, 8 << 30)))

    def test_a_kill_by_the_kernel_is_no_violation(self):
        def descendants(process):
            children = [int(child) for task in pathlib.Path(f"/proc/{process}/task").iterdir()
                        for child in (task / "children").read_text().split()]
            return [*children, *(each for child in children for each in descendants(child))]

        self.scenario("exec " + python("open('started', 'w')\nwhile True: pass"))
        for victim in "program", "worker":
            with self.subTest(victim), subprocess.Popen(
                    [SIM, *RUN.split(), "--step-timeout", "600", "--jobs", "1"], cwd=self.directory,
                    env=self.environment, text=True, stdout=subprocess.PIPE, stderr=subprocess.STDOUT) as sim:
                while not any(self.scratch.glob("*/*/data/started")) and sim.poll() is None:
                    time.sleep(0.05)
                [program] = [it for it in descendants(sim.pid) if "python" in os.readlink(f"/proc/{it}/exe")]
                worker = int(pathlib.Path(f"/proc/{program}/stat").read_text().split()[3])
                os.kill(program if victim == "program" else worker, signal.SIGKILL)
                self.assertRegex(sim.communicate(timeout=300)[0], "memory; use fewer --jobs")
                self.assertEqual(65, sim.returncode)


class Descriptors(Limits):
    MAKE_FILES = "seq 1500 | xargs touch"
    SETUP = f'setup {{ command: "{MAKE_FILES}" }}'
    INIT = "init new --client redis -- " + python(
        "import socket; [open(str(i), 'w') for i in range(1500)]; socket.create_server(('', 80)).accept()")

    def setUp(self):
        super().setUp()
        # That check reads the whole directory for each new file.
        del self.environment["PAWL_SIM_CHECK_NAMES"]

    def under_limit(self, soft, hard, arguments, **expected):
        if resource.getrlimit(resource.RLIMIT_NOFILE)[1] < hard:
            self.skipTest(f"needs {hard} descriptors")
        self.sim(arguments, preexec_fn=lambda: resource.setrlimit(resource.RLIMIT_NOFILE, (soft, hard)), **expected)

    def with_many_files(self):
        """Yields each kind of command, once its scenario is written."""
        for arguments, action, more in (
            (RUN, self.MAKE_FILES, ""), (f"{RUN} --in-process", self.MAKE_FILES, ""), (RUN, "true", self.SETUP),
            ("replay s.textproto --quiet", "true", self.SETUP), (self.INIT, "true", ""),
        ):
            self.scenario(action, more)
            yield arguments

    def test_the_usual_soft_limit_is_enough(self):
        for arguments in self.with_many_files():
            with self.subTest(arguments):
                self.under_limit(1024, 4096, arguments)

    def test_a_low_hard_limit_is_no_violation(self):
        for arguments in self.with_many_files():
            with self.subTest(arguments):
                self.under_limit(1024, 1024, arguments, code=65, says="only 1024 descriptors; raise `ulimit -Hn`")
        self.scenario(python("import os; [os.dup(1) for _ in range(2000)]"))
        self.under_limit(1024, 1024, RUN, code=65, says="run out of descriptors .* raise `ulimit -Hn`")
        self.under_limit(1024, 4096, RUN)
        self.scenario(python("import socket; [socket.socket() for _ in range(2000)]"))
        self.under_limit(1024, 1024, RUN, code=65, says="only 1024 descriptors; raise `ulimit -Hn`")
        self.under_limit(1024, 16384, RUN)

    def test_a_leak_is_a_violation(self):
        for opens in "os.dup(1)", "os.open('/etc/passwd', 0)", "os.pipe()", "socket.socket().detach()":
            with self.subTest(opens):
                self.scenario(python(f"import os, socket\nwhile True: {opens}"))
                self.under_limit(1024, 16384, RUN, code=1, says="Too many open files")


class Inputs(Limits):
    def test_long_inputs_are_refused_at_once(self):
        self.scenario("true")
        with open(self.directory / "long", "w") as long:
            long.truncate(1 << 40)
        for arguments, says in (("run long", "a scenario may have at most 64 MiB"), ("run /dev/zero", "binary"),
                                ("replay s.textproto --choices long", "at most 256 MiB"),
                                ("minimize s.textproto --choices /dev/zero", "binary")):
            self.sim(arguments, code=65, says=says)
        with subprocess.Popen(["yes", "# a comment"], stdout=subprocess.PIPE) as endless:
            self.sim("run /dev/stdin", code=65, says="at most 64 MiB", stdin=endless.stdout)

    def test_integers_are_decimal(self):
        self.scenario("true")
        self.sim(f"{RUN} --seed 010 --runs 09 --jobs 01 --cpus 08 --json results")
        campaign = json.loads((self.directory / "results").read_text())["campaigns"][0]
        self.assertEqual((10, 9), (campaign["first_seed"], campaign["runs"]))
        self.sim(f"{RUN} --seed {2 ** 64}", code=64, says="64 bits")


if __name__ == "__main__":
    main()
