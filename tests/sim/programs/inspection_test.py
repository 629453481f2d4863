"""`exec`, `gdb`, and `replay` up to a moment. Usage: inspection_test.py PAWL_SIM [TEST...]"""

import json
import os
import pathlib
import re
import shlex
import shutil
import signal
import subprocess
import sys
import tempfile
import time

sys.dont_write_bytecode = True

from containers_test import ImageTest, Layer  # noqa: E402
from harness import EXAMPLES, HERE, PYTHON, SIM, main  # noqa: E402

BUILD = tempfile.TemporaryDirectory()
PROGRAM = pathlib.Path(BUILD.name) / "inspected"
# The host on which each kind of program runs.
HOSTS = {"server": "n0", "image": "n0", "node": "n0", "command": "tool"}
ASKS = 'driver { command: "exec ./inspected ask_often" files: "inspected" endless: true count: 2 }'
POWER_CUTS = "fault { kind: CRASH aim: NOW every_ms { min: 700 max: 700 } lasts_ms { min: 200 max: 200 } }"
GO_PROGRAM = """package main
import ("runtime"; "time")
func share(parts int) int {
    runtime.GC()
    return 12 / parts
}
func main() {
    go func() { for { time.Now() } }()
    for parts := 3; ; parts-- { share(parts) }
}
"""


def setUpModule():
    subprocess.run(["cc", "-g", "-pthread", "-o", PROGRAM, HERE / "inspected.c"], check=True)


def tearDownModule():
    BUILD.cleanup()


def states_below(process):
    """Yields the name and the state of each descendant, as /proc has them."""
    for child in pathlib.Path(f"/proc/{process}/task/{process}/children").read_text().split():
        yield pathlib.Path(f"/proc/{child}/stat").read_text().split(maxsplit=1)[1]
        yield from states_below(child)


class InspectionTest(ImageTest):
    def write(self, kind, *blocks, ending="", starts=0, **span):
        shutil.copy(PROGRAM, self.directory)
        settings = f"export ENDING={ending} STARTS={starts}; " if ending else ""
        if kind == "image":
            # The loader and the C library lie where this machine has none, behind an absolute link.
            layer = Layer().add("/bin/inspected", PROGRAM.read_bytes()).add("/state", mode=0o777)
            for path in re.findall(r"(/\S+) \(0x", subprocess.check_output(["ldd", PROGRAM], text=True)):
                hidden = f"/hidden/{pathlib.Path(path).name}"
                layer.add(hidden, pathlib.Path(path).read_bytes()).link(path, hidden)
            self.image(layer, Cmd=["sh", "-c", settings + "exec inspected serve"], Env=["PATH=/bin"],
                       WorkingDir="/state", Volumes={"/state": {}})
        self.scenario({
            "server": f'server {{ hosts: "n0" command: "{settings}./inspected serve; false" files: "inspected" }}'
                      + ASKS,
            "image": f'images: "images.tar" server {{ hosts: "n0" image: "tiny" }} {ASKS}',
            "node": 'workload: "unique-ids" nodes: 1 clients { script: "mixed" think_us { min: 100000 max: 100000 } }'
                    f' command: {json.dumps(["sh", "-c", f"{settings}exec {PROGRAM} node"])}',
            "command": f'action {{ command: "{settings}exec ./inspected once" files: "inspected" at_ms: 0 }}'
                       ' check { command: "true" }'}[kind], *blocks, **span)

    def failure(self):
        """Returns the directory of the evidence."""
        return re.search(r"replay: \S+ replay (\S+)", self.sim("run s.textproto --seed 1", code=1))[1]

    def gdb(self, arguments, *commands, code=0, says=""):
        words = ["-nx", "-batch", *(word for command in commands for word in ("-ex", command))]
        return self.sim(f"gdb {arguments}", words, code, says, stdin=subprocess.DEVNULL)

    def hash(self, code=0):
        return re.search(r"(?m)^1 (\w+)$", self.sim("hash s.textproto --seed 1 --runs 1", code=code))[1]

    def start(self, arguments):
        process = subprocess.Popen([SIM, *shlex.split(arguments)], cwd=self.directory, env=self.environment, text=True,
                                   stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, bufsize=1,
                                   process_group=0)
        self.addCleanup(process.__exit__, None, None, None)
        self.addCleanup(process.kill)
        return process

    def read_until(self, process, pattern):
        seen = ""
        for line in process.stdout:
            seen += line
            if found := re.search(pattern, line):
                return found
        self.fail(f"no line has {pattern}: {seen}")


class Quick(InspectionTest):
    def test_a_command_sees_the_host_and_time_stands_still_while_it_reads(self):
        self.write("server", POWER_CUTS)
        shell = self.start("exec s.textproto --at 0.5s n0 --step-timeout 0.5")
        shell.stdin.write("cat count /proc/uptime /proc/*/comm; echo done\n")
        before = self.read_until(shell, r"count (\d+)")[1]
        uptime = self.read_until(shell, r"\d+\.\d+")[0]
        self.read_until(shell, "^inspected")
        self.read_until(shell, "done")
        rest = shell.communicate("cat count /proc/uptime; sleep 9; ./inspected ask; kill -0 $(pgrep -o inspected)")[0]
        self.assertRegex(rest, rf"\Acount {before}\n{uptime} .*\nnumber \d\d\d\n\Z")
        self.assertEqual(0, shell.returncode)

    def test_gdb_follows_threads_children_and_power_cuts_and_the_run_keeps_its_hash(self):
        for kind in "server", "image":
            with self.subTest(kind):
                self.write(kind, POWER_CUTS, "holds { runs_percent: 100 }", ending="exit", starts=2, faults_ms=3000)
                self.assertRegex(self.sim("replay s.textproto --no-evidence", code=1), "(?s)HOLD.*DIES")
                output = self.gdb(
                    "s.textproto --at 0.3s n0", "info threads", "info sharedlibrary",
                    "tbreak awkward", "continue", "stepi 40", "finish",
                    "tbreak work", "continue", *["next"] * 9,
                    "watch count", "continue", "continue", "delete",
                    "tbreak in_child", "continue", "backtrace", "info threads",
                    "dprintf work,\"work %d of start %d\\n\", count, start",
                    "break end_badly", "continue", "backtrace", "print count = 0", "print work()", "monitor moment",
                    "continue", "echo over\\n")
                for pattern in (r"(?s)\* 1 +Thread \d+ \(process \d+.*\n +2 +Thread", r"Yes.*libc.so",
                                r"Old value = \d+\nNew value = \d+\n.*work ",
                                r"#0 +in_child \(number=\d+\).*\n#1 .* in serve ",
                                r"\* \d+ +Thread (\d+) \(process \1\) +in_child",
                                "(?s)of start 1.*executing new program.*of start 2",
                                r"(?s)#0 +end_badly \(ending=\S+ \"exit\"\).*#1 .* in work",
                                "Writing to memory is not allowed", r"pawl-sim: step \d+",
                                "violation of `crash`", f"it has kept its hash, {self.hash(1)}"):
                    self.assertRegex(output, pattern)

    def test_moments(self):
        self.write("server")
        found = re.search(r"n0 at step (\d+) \(0.[67]\d\d s\)\n(count \d+)",
                          self.sim("exec s.textproto --at 700ms n0", ["cat", "count"]))
        self.sim(f"exec s.textproto --at {found[1]} n0 --keep exec", ["sh", "-c", "cat count; rm count"], says=found[2])
        self.sim("replay s.textproto --quiet --at 0.7s --keep time --core n0", code=2,
                 says=f"(?s)stopped after step {found[1]} .*core file: .*inspected")
        self.sim(f"replay s.textproto --quiet --stop-at-step {found[1]} --keep step", code=2)
        for kept in "exec", "time", "step":
            self.assertEqual(found[2] + "\n", (self.directory / kept / "seed-1/n0/data/count").read_text())


class Slow(InspectionTest):
    def test_each_kind_of_program_at_its_violation(self):
        for kind, host in HOSTS.items():
            with self.subTest(kind):
                self.write(kind, ending="crash")
                failure = self.failure()
                self.sim(f"exec {failure} {host}", ["cat", "count"], says=rf"{host} at step \d+ .*\ncount 3\n\Z")
                self.sim(f"exec {failure} {host}", code=7, says="count 3\nend\n",
                         input="cat count; echo end | cat; exit 7")
                self.gdb(f"{failure} {host}", "backtrace", "print count",
                         says=r"(?s)#0 .*end_badly .*inspected.c:19\n#1 .* in work .*\$1 = 3")
                self.sim(f"replay {failure} --quiet --at violation --keep kept-{kind}", code=1)
                self.assertEqual(["count 3\n"], [it.read_text() for it in self.directory.glob(f"kept-{kind}/**/count")])

    def test_refusals(self):
        self.write("server")
        for arguments, code, says in (
            ("exec s.textproto n0", 64, "this run has no violation; name a time or a step"),
            ("replay s.textproto --core n0", 64, "this run has no violation"),
            ("exec s.textproto", 64, "host is required"),
            ("exec s.textproto --at 1 n9", 64, 'there is no host "n9"; the hosts are: n0, c1, c2'),
            *((f"exec s.textproto --at '{at}' n0", 64, "neither a time")
              for at in ("0", "7.2", "s", "1.s", "1e3s", "1 s")),
            ("exec s.textproto --at 999s n0", 64, "the run ends earlier, at step"),
            ("gdb s.textproto --at 99999999 n0", 64, "the run ends earlier, at step"),
            ("exec s.textproto --at 1s n0 -- missing", 127, "missing: not found"),
            ("gdb s.textproto --at 1s n0 --process 7", 64, r"no process 7; its processes are: \d+ \(sh\), \d+ \(insp"),
            ("gdb s.textproto --at 1s n0 --process other", 64, 'n0 runs no program "other" from that moment on'),
            (f"exec {HERE.parents[2]}/scenarios/small.textproto n1", 64, "has no real programs"),
        ):
            with self.subTest(arguments):
                self.sim(arguments, code=code, says=says)
        self.write("image")
        self.sim("exec s.textproto --at 1s n0 -- missing", code=65, says="cannot run missing")

    def test_malformed_packets_and_writes_are_refused(self):
        self.write("server")
        packets = {"m": "E01", "m0,8": "E01", "mzz,1": "E01", "m1,2,3": "E01", "Hg7": "E01", "T": "E01",
                   "Z0,0,1": "E01", "Z0,": "E01",
                   "Z2,0,8": "E01", "Z2,1001,40": "E01", "Z2,ffffffffffffffff,8": "E01", "vCont;": "E01",
                   "vCont;s": "E01", "vCont;x:1": "E01", "G00": "E01", "P0=00": "E01", "M1000,1:00": "E01",
                   "qXfer:auxv:read::ffffff,1": "E01", "vFile:open:": "F-1,16", "vFile:open:2f,0,0": "F-1,2",
                   "vFile:open:2f,1,0": "F-1,1e", "vFile:pread:0,1,0": "F-1,9", "vFile:close:1": "F-1,9", "unknown": ""}
        output = self.gdb("s.textproto --at 1s n0", *(f"maintenance packet {it}" for it in packets), "continue",
                          says=f"kept its hash, {self.hash()}")
        self.assertEqual(packets, dict(re.findall(r'sending: (.*)\nreceived: "(.*)"', output)))

    def test_the_tutorial(self):
        shutil.copytree(EXAMPLES / "servers/debugging", self.directory, dirs_exist_ok=True)
        build = ["c++", "-g", "-pthread", "-o", "ids", "ids.cc"]
        subprocess.run(build, cwd=self.directory, check=True)
        found = self.sim("run ids.textproto --runs 100 --stop", code=1)
        failure, twice = re.search(r"replay: \S+ replay (\S+)", found)[1], re.search(r'the ID "(\d+)"', found)[1]
        seen = self.gdb(f"{failure} --at 1 n1 --process ids", f"break answer if id == {twice}", "continue", "up",
                        "print ids->limit_", "monitor moment", says=rf"\$1 = {twice}\n")
        step = int(re.search(r"pawl-sim: step (\d+)", seen)[1]) - 1
        self.sim(f"exec {failure} --at {step} n1 -- od -An -td8 limit", says=rf" {twice}\n")
        self.gdb(f"{failure} --at {step} n1", f"break Ids::take if next_ == {twice}", "continue", "next", "next",
                 says=r"20\t +if \(next_ > limit_\) reserve\(\);\n21\t")
        source = self.directory / "ids.cc"
        source.write_text(source.read_text().replace("next_ > limit_", "next_ >= limit_"))
        subprocess.run(build, cwd=self.directory, check=True)
        self.sim("run ids.textproto --runs 6", says=" 0 violations, 0 unknown")

    def test_a_go_program_is_stepped_and_stops_at_its_panic(self):
        (self.directory / "p.go").write_text(GO_PROGRAM)
        subprocess.run(["go", "build", "-gcflags=-N -l", "p.go"], cwd=self.directory, check=True)
        self.scenario('action { command: "exec ./p" files: "p" at_ms: 0 } check { command: "true" }',
                      "holds { runs_percent: 100 }")
        self.gdb("s.textproto --at 1 tool --process p", "break main.share if parts == 2", "continue", "stepi 3000",
                 "delete", "break runtime.gopanic", "continue", "backtrace", "delete", "continue",
                 says=rf"(?s)main.share \(parts=2.*#\d .* in main.share \(parts=0.*kept its hash, {self.hash(1)}")

    def test_input_and_output(self):
        self.write("server")
        self.sim("exec s.textproto --at 1s n0 -- sh -i +m", input="echo out\n", says=r"out\n\$ ")
        lines = "".join(f"{number}\n" for number in range(50_000))
        self.assertIn(lines, self.sim("exec s.textproto --at 1s n0 -- cat", input=lines))
        self.assertIn(lines, self.sim("exec s.textproto --at 1s n0",
                                      [*PYTHON, "-uc", "for number in range(50_000): print(number)"]))
        for wait in "select.select([0, os.pipe()[0]], [], [])", "it = select.epoll(); it.register(0, 1); it.poll()":
            self.sim("exec s.textproto --at 1s n0", [*PYTHON, "-c", f"import os, select; {wait}; print(input() * 2)"],
                     says="typedtyped", input="typed\n")

    def test_a_command_waits_for_a_host_without_power(self):
        self.write("server", POWER_CUTS)
        cut = re.search(r"([\d.]+) n0 DIES", self.sim("replay s.textproto --no-evidence"))[1]
        self.gdb(f"s.textproto --at {float(cut) + 0.1:.3f}s n0", code=64, says="the host has no process; name a shell")
        self.sim(f"exec s.textproto --at {float(cut) + 0.1:.3f}s n0", ["sh", "-c", "sleep 5; echo start $PAWL_START"],
                 says="(?s)n0 has no power.*start [12]\n")

    def test_an_exit_and_an_endless_loop_are_caught_where_they_happen(self):
        for ending, frames in ("exit", r"exit.*\n#\d.* in end_badly"), ("loop", r"#0 .*end_badly"):
            with self.subTest(ending):
                self.write("command", ending=ending)
                self.gdb("s.textproto tool --step-timeout 0.5", "backtrace", says=frames)
        self.sim("exec s.textproto tool --step-timeout 0.5 -- cat count", says="count 2")

    def test_a_program_is_awaited_by_name_and_a_detached_run_goes_on(self):
        for kind, host in HOSTS.items():
            with self.subTest(kind):
                self.write(kind)
                self.gdb(f"s.textproto --at 1 {host} --process inspected", "break main", "continue", "next",
                         "print start", "detach",
                         says=rf"(?s)Breakpoint 1, main .*\$1 = [01]\n.*kept its hash, {self.hash()}")

    def test_ctrl_c_stops_the_program_for_gdb(self):
        self.write("command", ending="loop")
        gdb = self.start("gdb s.textproto tool --step-timeout 0.5 --"
                         " -nx -batch -ex 'echo attached\\n' -ex continue -ex backtrace")
        self.read_until(gdb, "^attached")
        while not any(it.startswith("(inspected) R") for it in states_below(gdb.pid)) and gdb.poll() is None:
            time.sleep(0.01)
        os.killpg(gdb.pid, signal.SIGINT)
        self.assertRegex(gdb.communicate()[0], "(?s)SIGINT.*#0 .*end_badly")
        self.assertEqual(0, gdb.returncode)


if __name__ == "__main__":
    main()
