"""A run costs what happens in it, and the shortcuts change nothing. Usage: costs_test.py PAWL_SIM [TEST...]

Costs are counted in bytes and events, never in time.
"""

import json
import os
import re
import resource
import shlex
import subprocess
import sys
import time

sys.dont_write_bytecode = True

from cost_programs import WAYS_TO_STORE  # noqa: E402
from harness import HERE, PYTHON, SIM, main  # noqa: E402
from servers_test import ServerTest, block, driver  # noqa: E402

PROGRAMS = HERE / "cost_programs.py"
CUTS = "fault { kind: CRASH aim: NOW every_ms { min: 200 max: 200 } lasts_ms { min: 10 max: 10 } }"


def server(function, prepare="true"):
    command = f"exec {shlex.join(PYTHON)} cost_programs.py {function}"
    return f'server {{ hosts: "db" command: "{command}" files: "{PROGRAMS}" prepare: {json.dumps(prepare)} }}'


class Costs(ServerTest):
    def moved_mib(self, flags="", code=0):
        """What all processes of a campaign read and write with system calls."""
        self.environment.pop("PAWL_SIM_CHECK_NAMES", None)
        script = f'"$0" run s.textproto --jobs 1 --rerun-every 0 {flags} >&2; code=$?; cat /proc/$$/io; exit $code'
        done = subprocess.run(["sh", "-c", script, SIM], cwd=self.directory, env=self.environment, text=True,
                              capture_output=True)
        self.assertEqual(code, done.returncode, done.stderr)
        return sum(map(int, re.findall(r"(?m)^[rw]char: (\d+)", done.stdout))) >> 20

    def test_neither_a_seed_nor_a_power_cut_copies_the_disk(self):
        blocks = server("listen", "yes | head -c 64M > data"), driver("import time; time.sleep(1)")
        self.scenario(*blocks, faults_ms=700, warmup_ms=100)
        one_quiet_seed = self.moved_mib("--runs 1")
        self.scenario(*blocks, CUTS, faults_ms=700, warmup_ms=100)
        self.assertLess(self.moved_mib("--runs 2") - one_quiet_seed, 48)

    def test_a_sync_of_a_mapped_file_reads_what_has_changed(self):
        moved = []
        for function in "listen", "many_syncs":
            self.scenario(server(function, "truncate -s 2G pages"), driver())
            moved.append(self.moved_mib("--runs 1"))
        self.assertLess(moved[1] - moved[0], 8)

    def test_a_sync_finds_every_store_and_a_power_cut_may_lose_every_other(self):
        count = len(WAYS_TO_STORE)
        self.scenario(server("stored_pages", "truncate -s 1M pages"), driver("import time; time.sleep(3)"), CUTS,
                      faults_ms=250 * count, warmup_ms=100)
        (self.directory / "quiet.txt").write_text(
            "sparse\n" + "".join(f"knobs full_length {n} 1\n" for n in range(3))
            + "".join(f"fault.crash.1 fault.strikes {n} 1\n" for n in range(2 * count)))
        trace = self.sim("replay s.textproto --choices quiet.txt --no-evidence")
        starts = re.findall(r"log: has (\d+) (\S+)", trace)[:count + 1]
        self.assertEqual([(str(done), "x" * done + "-" * (2 * count - done)) for done in range(count + 1)], starts)
        self.assertEqual(count, len(re.findall(r"db lost bytes \d+ to \d+ of pages", trace)))

    def test_a_sync_of_a_clean_file_writes_nothing(self):
        trace = self.replay(server("listen", "echo a > clean; echo a > dirty").replace(
            'command: "', 'command: "echo b >> dirty; sync clean . dirty dirty; '), driver())
        self.assertEqual(["fsync dirty"], re.findall(r"fsync \w+", trace))

    def test_an_idle_hour_has_few_events(self):
        for faults_ms in 1000, 3_600_000:
            with self.subTest(faults_ms=faults_ms):
                trace = self.replay(server("listen"), driver("import time; time.sleep(3600)", "timeout_ms: 4000000"),
                                    faults_ms=faults_ms, says="c1 exited with status 0")
                self.assertLess(int(re.search(r", events (\d+)", trace)[1]), 2000)

    def check_with(self, function):
        command = f"{shlex.join(PYTHON)} cost_programs.py {function}"
        self.scenario(server("listen"), driver(), f'check {{ command: "{command}" files: "{PROGRAMS}" }}', faults_ms=10)

    def test_an_ending_process_stops_no_idle_one(self):
        switches = []
        for idle_count in 0, 40:
            self.check_with(f"children {idle_count}")
            before = resource.getrusage(resource.RUSAGE_CHILDREN).ru_nvcsw
            self.moved_mib("--runs 1")
            switches.append(resource.getrusage(resource.RUSAGE_CHILDREN).ru_nvcsw - before)
        self.assertLess(switches[1], switches[0] * 1.5)

    def test_a_shared_futex_reads_no_list_of_mappings(self):
        if tuple(map(int, re.findall(r"\d+", os.uname().release)[:2])) < (6, 11):
            self.skipTest("needs Linux 6.11")
        moved = []
        for mapping_count in 0, 500:
            self.check_with(f"turns {mapping_count}")
            moved.append(self.moved_mib("--runs 1"))
        self.assertLess(moved[1] - moved[0], 4)

    def test_a_failing_seed_runs_twice(self):
        # Each run reads so much that the rest does not count.
        reads = block("check", "dd if=/dev/zero of=/dev/null bs=1M count=200 2> /dev/null; exit 1")
        broken = [f'property {{ name: "{name}" always {{ command: "echo 7; exit 1" }} }}' for name in "PQ"]
        for holds, properties in (0, []), (100, []), (100, broken):
            with self.subTest(holds=holds, properties=properties):
                self.scenario(server("listen").replace("exec ", "sleep 9999 & exec "),
                              driver("import time; time.sleep(1)"), reads, *properties, faults_ms=1000)
                self.assertEqual(2, self.moved_mib(f"--runs 1 --holds {holds} --out out", code=1) // 400)
        self.assertEqual(3, len(list(self.directory.glob("out/s-1*/timeline.html"))))

    def test_the_first_failure_is_the_same_with_any_number_of_jobs(self):
        fails = "import os; n = os.urandom(1)[0]; exit(n % 2)"
        self.scenario(server("listen"), driver(fails), faults_ms=10)
        outputs = set()
        for jobs in 1, 4:
            output = self.sim(f"run s.textproto --jobs {jobs} --rerun-every 0", code=1, one_seed=False)
            [seed] = re.findall(r"VIOLATION seed (\d+)", output)
            self.assertIn(seed, self.failed_at_once)
            outputs.add(re.sub(r" simulated in .*", "", output))
        self.assertEqual(1, len(outputs), outputs)

    def test_every_kind_of_wait_ends_among_many_idle_threads(self):
        native = subprocess.run([*PYTHON, PROGRAMS, "crowd"], text=True, capture_output=True, check=True).stdout
        self.assertEqual(10, native.count("=10"))
        crowd = f'check {{ command: "{shlex.join(PYTHON)} cost_programs.py crowd" files: "{PROGRAMS}" }}'
        self.replay(server("listen"), driver(), crowd, says=f"(?s)log: early 0\n.*log: {native.splitlines()[-1]}\n")


class Cache(ServerTest):
    def test_a_prepared_disk_is_reused_until_anything_that_it_read_changes(self):
        real, cache = self.directory / "real", self.directory / "cache"
        self.environment["PAWL_SIM_CACHE"] = str(cache)
        # The name of a real directory, the command that prepares from it, and a change that must show.
        rows = [("content", "cat $0/a", "echo b > a"),
                ("absent", "cat $0/c || echo a", "echo b > c"),
                ("link", "cat $0/link", "ln -sfn b link"),
                ("link_on_the_disk", "ln -s $0/link own; cat own", "ln -sfn b link"),
                ("relative", "cd $0; cat a", "echo b > a"),
                ("listing", "ls $0 | grep -qx c && echo b || echo a", "touch c"),
                ("script", "$0/script", "ln -sfn /bin/echo shell"),
                ("program", "$0/program && echo a || echo b", "cp /bin/false program")]
        for name, _, _ in rows:
            (real / name).mkdir(parents=True)
            subprocess.run("echo a > a; echo b > b; ln -s a link; ln -s /bin/sh shell; cp /bin/true program;"
                           "printf '#!%s/shell\\necho a\\n' $PWD > script; chmod +x script",
                           shell=True, cwd=real / name, check=True)
        # A disk is not kept if it was made from a file of the last two seconds.
        time.sleep(2)

        def product(command, more=""):
            setup = json.dumps(f"({command}) > made; mkdir empty; ln made hard; ln -s /data/made soft")
            (self.directory / "s.textproto").write_text(
                f'title: "t" setup {{ command: {setup} {more} }} action {{ command: "true" }}'
                'check { command: "echo made $(cat soft) $(stat -c \'%n %i %h %a %Y %b\' *)" }')
            return re.search("log: made (.*)", self.sim("replay s.textproto --no-evidence"))[1]

        def stored():
            return {path.name: path.stat().st_ino for path in cache.iterdir()}

        for count, (name, command, change) in enumerate(rows, 1):
            with self.subTest(name):
                command = command.replace("$0", str(real / name))
                first, before = product(command), stored()
                self.assertEqual((first, before), (product(command), stored()))
                self.assertEqual(count, len(before))
                subprocess.run(change, shell=True, cwd=real / name, check=True)
                self.assertEqual(("a ", False), (first[:2], product(command).startswith("a ")))
        # Another job of a CI system has installed the same file again.
        command = f"cat {real}/content/b"
        product(command)
        subprocess.run("cp -p b new; mv new b", shell=True, cwd=real / "content", check=True)
        time.sleep(2)
        before = stored()
        product(command)
        self.assertEqual(before, stored())
        subprocess.run("echo c > new; touch -r b new; mv new b", shell=True, cwd=real / "content", check=True)
        self.assertRegex(product(command), "^c ")
        for text in "a", "b":
            (self.directory / "given").write_text(text)
            self.assertRegex(product("cat given", 'files: "given"'), f"^{text} ")
            self.assertRegex(product("echo $V", f'env: "V={text}"'), f"^{text} ")
        whole = product("echo a")
        for size in 4096, 100, 0:
            for path in cache.iterdir():
                subprocess.run(["truncate", "-s", str(size), path], check=True)
            self.assertEqual(whole, product("echo a"))


class Slow(ServerTest):
    def test_the_example_of_the_readme_shrinks_to_a_few_operations(self):
        self.sim("init", ["redis-server"], says="next: ")
        output = self.sim("run redis-server.textproto --minimize --jobs 1", code=1, says="-minimal", one_seed=False)
        [history] = self.directory.glob("pawl-failures/*-minimal/history.edn")
        self.assertLessEqual(history.read_text().count(":invoke"), 10)
        self.sim(re.findall(r"replay: \S+ (.*)", output)[-1], code=1, says="not linearizable")
        seed = re.search(r"VIOLATION seed (\d+)", output)[1]
        self.sim(f"cause redis-server.textproto --seed {seed} --jobs 1", code=1, says=r"It rises from \d+ % to")


if __name__ == "__main__":
    main()
