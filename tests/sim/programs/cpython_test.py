"""CPython's own tests of the operating system, as an outside measure. Usage: cpython_test.py PAWL_SIM [TEST...]

A test that passes on Linux must pass in the simulator, unless cpython_gaps.txt says why not. This needs Debian's
libpython3.11-testsuite. On Linux the tests run in a network namespace that has only loopback.
"""

import fnmatch
import functools
import os
import re
import shutil
import subprocess
import sys

sys.dont_write_bytecode = True

from harness import HERE, SIM, SimTest, main  # noqa: E402

MODULES = """os posix fcntl mmap fileio shutil tempfile glob select selectors poll epoll socket socketserver signal time
resource wait4 subprocess threading asyncio.test_unix_events asyncio.test_sendfile""".split()
PYTHON = "/usr/bin/python3"
GAPS = [line for line in (HERE / "cpython_gaps.txt").read_text().splitlines() if line and line[0] != "#"]
# Root gives up its rights, because the simulator's user has none. Others need a user namespace.
UNSHARE, DROP_RIGHTS = (([], "--reuid=65534 --regid=65534 --clear-groups") if os.getuid() == 0 else
                        (["--map-current-user", "--keep-caps"], "--inh-caps=-all --ambient-caps=-all"))


def isolated(command):
    return ["unshare", "--net", *UNSHARE, "sh", "-c", f"ip link set lo up && exec setpriv {DROP_RIGHTS} {command}"]


def outcomes_in(output):
    return dict(re.findall(r"END test\.test_(\S+) (.*)", output))


class CPython(SimTest):
    """Has a test for each module, such as test_socket."""
    maxDiff = None

    def select(self, mode, tests):
        (self.directory / "selection").write_text("\n".join([mode, *(f"test.test_{test}" for test in tests)]))

    def simulated(self, module):
        """A test may end the whole run. The next run then begins after it."""
        (self.directory / "s.textproto").write_text(f"""title: "t" span {{ faults_ms: 20000000 }}
            server {{ hosts: "n1" command: "exec sleep 100000" ready {{ command: "true" }} }}
            driver {{ command: "{PYTHON} cpython_runner.py {module}" files: ["cpython_runner.py", "selection"] }}""")
        outcomes = {}
        while True:
            self.select("except", outcomes)
            output = subprocess.run(
                [SIM, "replay", "s.textproto", "--no-evidence", "--oracles-off", "deterministic"], cwd=self.directory,
                env=self.environment, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, errors="replace").stdout
            outcomes |= outcomes_in(output)
            if "ALL DONE" in output:
                return outcomes
            begun = re.findall(r"BEGIN test\.test_(\S+)", output)
            self.assertTrue(begun, output[-2000:])
            outcomes[begun[-1]] = "ended the run: " + "".join(re.findall("pawl-sim: .*|VIOLATION.*", output))[:300]

    def on_linux(self, module, tests):
        self.select("only", tests)
        self.directory.chmod(0o777)
        output = subprocess.run(isolated(f"{PYTHON} cpython_runner.py {module}"), cwd=self.directory, text=True,
                                stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, start_new_session=True).stdout
        self.assertIn("ALL DONE", output)
        return outcomes_in(output)

    def compare(self, name):
        shutil.copy(HERE / "cpython_runner.py", self.directory)
        outcomes = self.simulated(f"test.test_{name}")
        failed = [test for test, outcome in outcomes.items() if outcome != "passed"]
        lacking = [test for test, outcome in self.on_linux(f"test.test_{name}", failed).items() if outcome == "passed"]
        passed = len(outcomes) - len(failed)
        print(f"{name}: {passed} of {passed + len(lacking)}", flush=True)
        self.assertGreater(passed, 0)
        unexplained = [f"{test}: {outcomes[test]}" for test in lacking
                       if not any(fnmatch.fnmatchcase(test, pattern) for pattern in GAPS)]
        self.assertFalse(unexplained, "\n" + "\n".join(unexplained))


for each in MODULES:
    setattr(CPython, f"test_{each.replace('.test', '')}", functools.partialmethod(CPython.compare, each))

if __name__ == "__main__":
    if subprocess.run(isolated(f"{PYTHON} -c 'import test.test_glob'")).returncode != 0:
        print("skipped: this needs CPython's tests, and permission to make a network namespace")
        sys.exit(77)
    main()
