"""The machine and the disk that an external node sees. Usage: supervisor_test.py PAWL_SIM [TEST...]"""

import ctypes
import re
import shlex
import signal
import struct
import subprocess
import sys
import time

sys.dont_write_bytecode = True

from harness import HERE, NODE, PYTHON, SIM, SimTest, main  # noqa: E402

ONE = "--time-limit 1 --node-count 1"
FILE_NODE = [*PYTHON, str(HERE / "file_node.py")]
CRASHES = "-w echo --node-count 1 --time-limit 2 --nemesis-interval 0.2"


def echo(statement):
    return [*NODE, "echo", statement]


def refuse_cpuid_traps():
    """Installs a seccomp filter under which arch_prctl(ARCH_SET_CPUID) fails, as it does on many AMD machines."""
    load, jump_if_equal, verdict = 0x20, 0x15, 0x06
    code = ctypes.create_string_buffer(b"".join(struct.pack("HBBI", *instruction) for instruction in (
        (load, 0, 0, 0), (jump_if_equal, 0, 3, 158), (load, 0, 0, 16), (jump_if_equal, 0, 1, 0x1012),
        (verdict, 0, 0, 0x50013), (verdict, 0, 0, 0x7fff0000))))
    libc, no_new_privileges, set_seccomp = ctypes.CDLL(None), 38, 22
    assert libc.prctl(no_new_privileges, 1, 0, 0, 0) == 0
    assert libc.prctl(set_seccomp, 2, struct.pack("HP", 6, ctypes.addressof(code)), 0, 0) == 0


class Machine(SimTest):
    def compile(self, compiler, source, *flags):
        subprocess.run([compiler, "-pthread", *flags, HERE / "runtimes" / source, "-o", self.directory / "node"],
                       check=True)

    def test_cpus(self):
        report = echo("print('cpus', len(os.sched_getaffinity(0)), os.cpu_count(), "
                      "open('/proc/cpuinfo').read().count('processor'), file=sys.stderr)")
        for flag, count in (("", 4), ("--cpus 1", 1), ("--cpus 64", 64)):
            self.sim(f"replay -w echo {ONE} --rate 5 {flag}", report, 0, f"cpus {count} {count} {count}\n")

    def test_a_loop_that_times_some_work_ends(self):
        self.passes(f"-w echo {ONE}", echo("while -(time.monotonic_ns() - time.monotonic_ns()) <= 5000: pass"))

    def test_reading_the_cycle_counter_takes_little_time(self):
        counter = ("import ctypes, mmap; page = mmap.mmap(-1, 4096, mmap.MAP_PRIVATE, 7); page.write(b'\\x0f1\\xc3')\n"
                   "read = ctypes.CFUNCTYPE(ctypes.c_uint)(ctypes.addressof(ctypes.c_char.from_buffer(page)))\n")
        for work in ("began = time.monotonic()\nfor _ in range(600): read()\nassert time.monotonic() - began < 0.01",
                     "while -(read() - read()) <= 1_000_000: pass"):
            with self.subTest(work):
                self.passes(f"-w echo {ONE} --rate 3", echo(counter + work))

    def test_a_step_timeout_names_the_thread(self):
        spin = ("import ctypes; libc = ctypes.CDLL(None); libc.prctl(15, b'spinner'); libc.syscall(1000)\n"
                "time.sleep(0.01); os.getppid()\nwhile True: pass")
        self.fails(f"-w echo {ONE} --step-timeout 1", echo(spin),
                   r"n0 was running thread \d+ \(spinner\) of python.*, whose last simulated call was getppid; "
                   "the simulator refused python.*: system call 1000")

    def test_nodes_have_their_own_address_layouts(self):
        for flags in ("-pie", "-static-pie"):
            with self.subTest(flags):
                self.compile("gcc", "layout.c", "-fPIE", flags)
                trace = self.sim("replay -w echo --time-limit 1 --nemesis none",
                                 ["sh", "-c", f"./node && {shlex.join(echo(''))}"])
                layouts = dict(re.findall(r"(n\d) stderr: layout (.*)", trace))
                self.assertEqual([3] * 6, [len(set(it)) for it in zip(*map(str.split, layouts.values()))])

    def test_random_device_repeats(self):
        self.compile("g++", "ids.cpp")
        for prepare in (None, refuse_cpuid_traps):
            with self.subTest(prepare):
                self.sim("run -w unique-ids --time-limit 1", ["./node"], 0, " 0 violations", preexec_fn=prepare)

    def test_sanitized_builds_start(self):
        for sanitizer in ("thread", "address"):
            with self.subTest(sanitizer):
                self.compile("gcc", "echo.c", f"-fsanitize={sanitizer}")
                self.passes(f"-w echo {ONE}", ["./node"])

    def test_sanitized_builds_exit_with_their_own_status(self):
        for sanitizer in ("thread", "address", "leak", "undefined"):
            with self.subTest(sanitizer):
                subprocess.run(["gcc", f"-fsanitize={sanitizer}", "-xc", "-o", "tool", "-"], cwd=self.directory,
                               input="int main(void) { return 0; }", text=True, check=True)
                self.passes(f"-w echo {ONE}", ["sh", "-c", f"./tool && {shlex.join(echo(''))}"])

    def test_a_woken_thread_may_take_the_lock_first(self):
        self.compile("gcc", "echo.c")
        (self.directory / "calm.textproto").write_text(
            'title: "no stalls" nodes: 1 knob { name: "thread_stall_permille" min: 0 max: 0 }')
        self.passes("calm.textproto -w echo --time-limit 1", ["./node"])
        self.fails("calm.textproto -w echo --time-limit 1", ["./node", "relock"], "an update is lost")

    def test_bad_settings(self):
        self.sim("run -w echo --cpus 65", echo(""), 64, "--cpus")
        self.sim("run -w echo --file-system zfs", echo(""), 64, "no file system 'zfs'")
        (self.directory / "bad.textproto").write_text('title: "t" workload: "echo" cpus: 0')
        self.sim("run bad.textproto", echo(""), 65, "cpus must be between 1 and 64")


class Disk(SimTest):
    def test_what_posix_does_not_promise(self):
        for habit, says in (("no-directory-sync", "a file is lost"), ("wrong-directory", "a file is lost"),
                            ("new-directory", "a file is lost"), ("trust-size", "the log holds zeros")):
            with self.subTest(habit):
                self.fails(f"{CRASHES} --nemesis crash --runs 10", [*FILE_NODE, habit], says)
                self.passes(f"{CRASHES} --nemesis crash --file-system ext4", [*FILE_NODE, habit])

    def test_synced_files_survive(self):
        for habit in ("any-change", "move", "large-file"):
            with self.subTest(habit):
                self.passes(f"{CRASHES} --nemesis crash,kill-process", [*FILE_NODE, habit])

    def test_unsynced_data_survives_a_kill_until_a_power_cut(self):
        def starts(faults):
            flags = "-w echo --node-count 1 --time-limit 15 --rate 4 --nemesis-interval 0.5"
            trace = self.sim(f"replay {flags} --nemesis {faults}", [*FILE_NODE, "count-starts"])
            return [int(count) for count in re.findall(r"starts: (\d+)", trace)]
        killed, mixed = starts("kill-process"), starts("kill-process,crash")
        self.assertGreater(len(killed), 3)
        self.assertEqual(list(range(1, len(killed) + 1)), killed)
        self.assertTrue(any(after < before for before, after in zip(mixed, mixed[1:])), mixed)


class Slow(SimTest):
    def test_a_retry_storm_is_named(self):
        storm = echo("for n in range(10**9): send('lin-kv', {'type': 'read', 'key': 1, 'msg_id': n}); time.sleep(0)")
        self.fails(f"-w echo {ONE}", storm, "n0 floods the network: .*lin-kv")

    def endless(self, *flags):
        """A run of hours that takes little CPU time per step."""
        node = echo("open('started', 'w'); sum(range(300_000))")
        command = [SIM, "run", "-w", "echo", "--time-limit", "3600", "--rate", "1000", *flags, "--", *node]
        return subprocess.Popen(command, env=self.environment, cwd=self.directory, stdout=subprocess.PIPE, text=True)

    def check_interrupted(self, sim, code):
        self.assertRegex(sim.communicate(timeout=600)[0], "UNKNOWN   seed 1: the run was interrupted after")
        self.assertEqual(code, sim.returncode)
        self.assertEqual([], list(self.scratch.iterdir()))

    def test_sigterm_interrupts_a_run(self):
        with self.endless() as sim:
            while not any(self.scratch.glob("*/*/started")) and sim.poll() is None:
                time.sleep(0.05)
            sim.send_signal(signal.SIGTERM)
            self.check_interrupted(sim, 143)

    def test_seconds_interrupts_a_run(self):
        for flags in ([], ["--in-process"]):
            with self.subTest(flags), self.endless("--seconds", "1", *flags) as sim:
                self.check_interrupted(sim, 2)

    def test_synced_files_survive_many_seeds(self):
        for rules in ("posix", "ext4"):
            for habit in ("any-change", "move"):
                self.passes(f"{CRASHES} --nemesis crash,kill-process --file-system {rules} --runs 50",
                            [*FILE_NODE, habit])


if __name__ == "__main__":
    main()
