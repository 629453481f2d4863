"""The directory of a failure names its run for every command, also after the program has changed. Minimising leaves
the faults and calls that it needs.

Usage: failures_test.py PAWL_SIM [TEST...]
"""

import json
import re
import shlex
import shutil
import subprocess
import sys

sys.dont_write_bytecode = True

from containers_test import ImageTest  # noqa: E402
from harness import HERE, NODE, PYTHON, SIM, main  # noqa: E402

# A kill between the two steps leaves an order open, which the next start reports.
ORDERS = """[ -e open ] && echo BUG: half an order >&2
: changed
for i in 1 2 3 4 5 6; do : > open; sleep 0.03; rm open; sleep 0.07; done
"""
KILLS = "fault { kind: KILL_PROCESS aim: NOW every_ms { min: 400 max: 500 } lasts_ms { min: 400 max: 400 } }"
SERVE = 'command: "sh orders.sh & exec busybox httpd -f -p 80" files: "orders.sh"'
PROGRAMS = {
    "server": f'server {{ hosts: "db" {SERVE} }}',
    "container": f'images: "images.tar" server {{ hosts: "db" image: "tiny" {SERVE} }}',
    "node": 'workload: "echo" nodes: 1',
    "command": 'action { command: "sh orders.sh" files: "orders.sh" }'
               ' check { command: "sh orders.sh" files: "orders.sh" }',
}
LOAD = 'driver { command: "while :; do busybox wget -qO /dev/null db/orders.sh; sleep 1; done" endless: true }'


class Handles(ImageTest):
    def edit(self, old, new):
        script = self.directory / "orders.sh"
        script.write_text(script.read_text().replace(old, new))

    def find(self, kind, flags=""):
        """Returns the verdict and the arguments of its replay command."""
        if kind == "container":
            self.image()
        (self.directory / "orders.sh").write_text(ORDERS)
        self.scenario(PROGRAMS[kind], LOAD if kind in ("server", "container") else "", KILLS, 'fail_on_log: "BUG:"',
                      faults_ms=500)
        command = ["sh", "-c", f"sh orders.sh ; exec {shlex.join(NODE)} echo"] if kind == "node" else ()
        output = self.sim(f"run s.textproto --runs 30 --stop --jobs 1 --holds 0 --rerun-every 0 {flags}", command, 1)
        return re.search(r"(VIOLATION.*)\n  replay: \S+ replay (.*)", output).groups()

    def check_changes(self, kind):
        verdict, directory = self.find(kind)
        self.assertRegex(directory, r"^pawl-failures/s-\d+$")
        self.assertIn(verdict, self.sim(f"replay {directory} --quiet", code=1))
        self.edit(": changed", "sleep 0.05; echo a new line >&2")
        self.sim(f"replay {directory} --quiet", code=1,
                 says=r"Changed since then: \S*orders\.sh\.\nnote: A run close to it does(.*\n)*VIOLATION.*half an")
        self.assertIn("a new line", (self.directory / directory / "trace.txt").read_text())
        self.assertNotIn("note:", self.sim(f"replay {directory} --quiet", code=1))
        self.edit("BUG:", "repaired")
        self.sim(f"replay {directory} --quiet", code=2,
                 says=r"To show that the bug is fixed, run `\S+ run --runs 100 s.textproto .*--holds 0(.*\n)+UNKNOWN")


class Quick(Handles):
    def test_a_server_that_changes(self):
        self.check_changes("server")

    def test_every_verb_takes_the_directory_from_anywhere(self):
        verdict, directory = self.find("server")
        seed = directory.rpartition("-")[2]
        record = json.loads((self.directory / directory / "failure.json").read_text())
        self.assertRegex(record["faults"][0], r"At 0\.\d+ s, db gets kill-process for 400 ms")
        self.assertLessEqual({"the CPU model", "the scenario", "busybox", "orders.sh"}, set(record["inputs"]))
        self.sim(f"hash {directory}/", code=1, says=f"{seed} {record['hash']}")
        self.sim(f"run {directory} --no-evidence", code=1, says=re.escape(verdict), one_seed=False)
        self.sim(f"sites {directory}", code=1, says=f"seed {seed} passes")
        self.sim(f"replay {directory} --seed 99 --nemesis none --quiet", says="run passed")
        # The checkout has moved, and the command runs outside it.
        moved = self.directory / "moved"
        moved.mkdir()
        for name in "s.textproto", "orders.sh", "pawl-failures":
            shutil.move(self.directory / name, moved)
        self.assertNotIn("note:", self.sim(f"replay moved/{directory} --quiet", code=1, says=re.escape(verdict)))
        self.assertFalse((self.directory / "pawl-failures").exists())

    def test_without_evidence_the_command_carries_the_expectation(self):
        _, arguments = self.find("server", "--no-evidence")
        self.assertRegex(arguments, r"--expect assertion/\w{6}/\w{6} ")
        self.edit(": changed", "sleep 0.05")
        self.sim(f"replay {arguments} --quiet --no-evidence", code=1,
                 says="has changed.*\nnote: A run close to it does")
        self.sim("replay s.textproto --expect assertion", code=64, says="copy it from the command")

    def test_an_interrupted_search_is_no_pass(self):
        _, directory = self.find("command")
        self.edit("BUG:", "repaired")
        for verb in "replay", "run":
            with self.subTest(verb), subprocess.Popen([SIM, verb, directory], cwd=self.directory, env=self.environment,
                                                      stdout=subprocess.PIPE, text=True) as search:
                self.assertIn("no longer has its violation", search.stdout.readline())
                search.terminate()
                self.assertRegex(search.stdout.read(), "UNKNOWN +seed")

    def test_a_campaign_names_the_seeds_whose_violations_it_does_not_show(self):
        self.scenario('action { command: "true" } check { command: "false" }')
        self.sim("run s.textproto --runs 13 --keep-going --no-evidence --jobs 1", code=1,
                 says="and 3 more; seeds with violations include 11, 12, 13\n")

    def test_a_damaged_record_is_refused(self):
        path = self.directory / "failure" / "failure.json"
        path.parent.mkdir()
        sound = {"directory": "", "directory_from_here": "..", "scenario": "s.textproto", "seed": 1, "options": [],
                 "command": [], "hash": "", "inputs": {}}
        for change, says in (({"seed": -1}, "invalid value of 'seed'"), ({"options": 3}, "must be array"),
                             ({"options": ["--holds", "101"]}, "--holds.*not in range"),
                             ({"options": ["--holds"]}, "--holds has no value"),
                             ({"options": ["--history", "s.textproto"]}, "--history is no option of a recorded run"),
                             ({"expect": "crash"}, "invalid value of 'expect'"), ({"choices": "some"}, "choices: "),
                             ({}, "s.textproto: cannot be read")):
            with self.subTest(says):
                path.write_text(json.dumps(sound | change))
                self.sim("replay failure", code=65, says=says)
        path.write_text("{")
        self.sim("replay failure", code=65, says="failure.json: .*parse error")

    def test_the_record_has_no_credential(self):
        command = ["sh", "-c", "read line; exit 3", "--password", "correct-horse", "API_KEY=battery-staple"]
        self.sim("run -w echo --node-count 1", command, 1)
        for name in "failure.json", "verdict.txt":
            self.assertNotRegex((self.directory / "pawl-failures/echo-1" / name).read_text(), "horse|staple")
        self.sim("replay pawl-failures/echo-1", code=64, says="add `-- COMMAND` again")
        self.sim("replay pawl-failures/echo-1 --quiet", command, 1, "status 3")


class Minimal(ImageTest):
    def write_third_start(self, kind):
        """The third start of a host fails, among faults that do not matter."""
        start = '[ $PAWL_START -lt 3 ] || echo BUG: a third start >&2; '
        serve = json.dumps(start + "exec busybox httpd -f -p 80 -h /")
        node = json.dumps(["sh", "-c", f"{start}exec {shlex.join(NODE)} echo"])
        load = LOAD.replace("orders.sh", "etc/group")
        self.scenario({
            "server": f'server {{ hosts: "db" command: {serve} }} {load}',
            "container": f'images: "images.tar" server {{ hosts: "db" image: "tiny" command: {serve} }} {load}',
            "node": f'workload: "echo" nodes: 1 command: {node}',
        }[kind], 'fail_on_log: "BUG:"',
            "fault { kind: CRASH aim: NOW every_ms { min: 900 max: 1200 } lasts_ms { min: 10 max: 50 } }",
            "fault { kind: PAUSE every_ms { min: 100 max: 300 } lasts_ms { min: 10 max: 50 } }",
            "fault { kind: SLOW_DISK every_ms { min: 100 max: 300 } lasts_ms { min: 10 max: 50 } }", faults_ms=4000)

    def check_faults(self, kind):
        self.write_third_start(kind)
        self.sim("run s.textproto --seed 1 --rerun-every 0", code=1)
        record = json.loads((self.directory / "pawl-failures/s-1/failure.json").read_text())
        self.assertGreater(len(record["faults"]), 6)
        output = self.sim("minimize pawl-failures/s-1 --runs 20 --jobs 1", code=1,
                          says=r"The run has 2 faults.*:\n(  At [\d.]+ s, \w+ gets crash for \d+ ms\n){2}")
        self.sim(re.findall(r"replay: \S+ (.*)", output)[-1] + " --quiet --keep kept", code=1, says="a third start")
        self.assertIn("BUG:", "".join(log.read_text() for log in self.directory.glob("kept/seed-1/*.log")))

    def test_faults_of_a_server(self):
        self.check_faults("server")

    def test_an_exit_with_another_error_is_no_smaller_failure(self):
        # The first start of the server serves `first`, and each later one does not.
        server = "mkdir -p w; rm -f w/first; [ $PAWL_START != 1 ] || : > w/first; exec busybox httpd -f -p 80 -h w"
        server = f'server {{ hosts: "db" command: {json.dumps(server)} }}'
        load = LOAD.replace("orders.sh", "first")
        for prefix in "error: ", "", "error: a harmless one; echo ":
            torn, expired = f"echo {prefix}file $$ is torn", f"echo {prefix}the licence has expired"
            ends = f"&& {{ {expired}; }} || {{ {torn}; }}; exit 1"
            asks = json.dumps(f"sleep 3; busybox wget -qO /dev/null db/first 2> /dev/null {ends}")
            exits = json.dumps(f"[ $PAWL_START = 1 ] || {{ {torn}; exit 1; }};"
                               f" busybox httpd -p 80 -h /; sleep 1; {expired}; exit 1")
            programs = {
                "server": f'server {{ hosts: "db" command: {exits} }} {load}',
                "driver": f"{server} driver {{ command: {asks} }}",
                "check": f"{server} {load} check {{ command: {asks} }}",
                "action": f'{server} {load} action {{ host: "db" at_ms: 900 command: "test -e w/first {ends}" }}',
            }
            for kind, program in programs.items():
                with self.subTest(kind, prefix=prefix):
                    self.check_cause(program)

    def test_a_failed_start_with_another_error_is_no_smaller_failure(self):
        start = json.dumps("[ $PAWL_START != 1 ] || { : > ready; exec sleep 999; }; rm -f ready;"
                           " [ $PAWL_START = 2 ] && echo error: the licence has expired || echo error: a file is torn;"
                           " exec sleep 999")
        self.scenario(f'server {{ hosts: "db" command: {start} ready {{ command: "test -e ready" }} }}', LOAD, KILLS,
                      faults_ms=3000)
        self.sim("minimize s.textproto --runs 20 --jobs 1 --no-evidence", code=1, says="The run has 2 faults")

    def check_cause(self, program):
        self.scenario(program, KILLS)
        output = self.sim("minimize s.textproto --runs 20 --jobs 1 --no-evidence", code=1, says="The run has 1 fault")
        self.assertIn("is torn", output)
        self.assertNotIn("licence", output)

    def test_faults_of_other_kinds(self):
        self.image()
        for kind in "container", "node":
            with self.subTest(kind):
                self.check_faults(kind)

    def set_server(self, at_start, at_call, *blocks):
        program = f"{shlex.join(PYTHON)} either_kind.py"
        files = f'files: "{HERE}/either_kind.py"'
        serve = json.dumps(f"exec {program} server {shlex.join([at_start, at_call])}")
        self.scenario(f'server {{ hosts: "n0" command: {serve} {files} }}',
                      f'driver {{ workload: "set" client: "exec {program} client" {files} count: 2 interval_ms: 50 }}',
                      "holds { runs_percent: 0 }", *blocks, faults_ms=2000)

    def test_a_lost_write_keeps_one_fault_and_one_write_with_any_number_of_jobs(self):
        self.set_server("syncs = False", "", "fault { kind: CRASH every_ms { min: 300 max: 600 } }")
        self.sim("run s.textproto --seed 1 --rerun-every 0", code=1, says="is lost")
        stories = [self.sim(f"minimize pawl-failures/s-1 --runs 30 --jobs {jobs}", code=1).partition("The run has")[2]
                   for jobs in (1, 2)]
        self.assertRegex(stories[0], r"^ 1 fault and \d+ calls:\n.* calls add .*\n.* n0 gets crash.*\n.* calls read")
        self.assertEqual(*stories)
        # The result has waited for the final reads, although the trials have not.
        history = (self.directory / "pawl-failures/s-1-minimal/history.edn").read_text()
        self.assertGreater(history.count(":f :read"), 4)
        self.sim("cause pawl-failures/s-1 --runs 14 --jobs 1", code=1, says="taking the minimised run")
        self.assertTrue((self.directory / "pawl-failures/s-1-minimal/cause.json").exists())

    def test_a_replica_that_is_only_slow_is_no_smaller_failure(self):
        # Without a fault the reads are stale for the first 12 s. After a fault they stay stale permanently.
        self.set_server("", "if again or time.monotonic() - began < 12: answer = 'stale' if f == 'read' else 'serve'",
                        "fault { kind: KILL_PROCESS every_ms { min: 600 max: 900 } }")
        self.sim("minimize s.textproto --runs 16 --jobs 1 --no-evidence --save saved.textproto", code=1,
                 says="The run has 1 fault")
        self.assertNotIn("note:", self.sim("replay saved.textproto --quiet --no-evidence", code=1, says="is lost"))


class Slow(Handles):
    def test_other_kinds_that_change(self):
        for kind in "container", "node", "command":
            with self.subTest(kind):
                self.check_changes(kind)


if __name__ == "__main__":
    main()
