"""Partial faults, rules, the measured failover time, the load around faults, and the default campaign's plan."""

import itertools
import os
import re
import shutil
import signal
import subprocess

import fault_probes
from harness import HERE, PYTHON, SimTest, main

PROBE = " ".join([*PYTHON, "fault_probes.py"])
SERVERS = "n1", "n2", "n3"


def server(program, hosts, more=""):
    names = ", ".join(f'"{host}"' for host in hosts)
    return f'server {{ hosts: [{names}] command: "exec {PROBE} {program}" files: "fault_probes.py" {more} }}\n'


def fault(kind, *hosts):
    """Strikes once, for three seconds."""
    names = " ".join(f'hosts: "{host}"' for host in hosts)
    return (f'fault {{ kind: {kind} {names} at_log: "knock" lasts_ms {{ min: 3000 max: 3000 }} '
            "every_ms { min: 9000 max: 9000 } }\nspan { faults_ms: 7000 }\n")


def late_and_still(lines):
    """Returns the connections whose lines came late, and the threads that stood still."""
    return [{(host, *words) for host, what, *words in lines if what == sought} for sought in ("late", "still")]


KNOCKER = f'driver {{ command: "exec {PROBE} knocker" files: "fault_probes.py" endless: true }}\n'
WORKLOAD = f'driver {{ workload: "unique-ids" client: "exec {PROBE} client" files: "fault_probes.py" count: 2 %s }}\n'
STANDBYS = server("standby", ("n1", "n2"), 'leader { log: "leads" }') + KNOCKER


class Faults(SimTest):
    def write(self, text):
        shutil.copy(HERE / "fault_probes.py", self.directory)
        (self.directory / "s.textproto").write_text(f'title: "faults"\nholds {{ runs_percent: 0 }}\n{text}')

    def run_scenario(self, text, flags="", code=0, says=""):
        self.write(text)
        return self.sim(f"run s.textproto --no-evidence --rerun-every 0 {flags}", (), code, says, one_seed=False)

    def logged(self, text, seed=1):
        """Returns the different lines of all hosts, each as the host and its words."""
        self.run_scenario(text, f"--seed {seed} --keep kept")
        return {(log.stem, *line.split()) for log in self.directory.glob(f"kept/seed-{seed}/*.log")
                for line in re.findall(r"(?:late|still|knock) .*", log.read_text())}

    def trace(self, text, seed=1):
        self.write(text)
        return self.sim(f"replay s.textproto --seed {seed} --no-evidence")

    def observe(self, kind, *hosts, seed=1):
        return late_and_still(self.logged(server("peer", SERVERS) + KNOCKER + fault(kind, *hosts), seed))


class Partial(Faults):
    def test_a_stopped_process_gets_requests_as_under_sigstop(self):
        with subprocess.Popen([*PYTHON, HERE / "fault_probes.py", "echo"], stdout=subprocess.PIPE, text=True,
                              env={"PROBE_PORT": "0"}) as real:
            self.addCleanup(real.kill)
            port = int(real.stdout.readline().split()[-1])
            real.send_signal(signal.SIGSTOP)
            os.waitpid(real.pid, os.WUNTRACED)
            on_linux = fault_probes.knock("127.0.0.1", port)
            real.kill()
        self.assertEqual("sent", on_linux)
        for kind, progress in ("STOP_PROCESS", on_linux), ("PAUSE", "nothing"), ("KILL_PROCESS", "refused"):
            with self.subTest(kind):
                lines = self.logged(server("echo", ["n1"]) + KNOCKER + fault(kind, "n1"))
                self.assertEqual({"answered", progress}, {words[2] for words in lines})

    def test_one_thread_or_all_stop(self):
        for kind, count in ("STOP_THREAD", 1), ("STOP_PROCESS", 2):
            with self.subTest(kind):
                _, still = self.observe(kind, "n1")
                self.assertEqual(["n1"] * count, [host for host, _ in still])

    def test_a_program_with_one_thread_has_none_to_stop(self):
        self.run_scenario(server("echo", ["n1"]) + KNOCKER + fault("STOP_THREAD"), "--runs 1", 2,
                          "no fault struck; stop-thread cannot strike")

    def test_only_the_named_link_suffers(self):
        link = {(*ends, number) for ends in itertools.permutations(("n1", "n2")) for number in "12"}
        self.assertEqual([link, set()], self.observe("CUT_LINK", "n1", "n2"))
        # Some seeds draw a bandwidth that suffices.
        self.assertEqual(link, set().union(*(self.observe("SLOW_LINK", "n1", "n2", seed=it)[0] for it in (1, 2, 3))))

    def test_some_connections_are_held_while_others_flow(self):
        counts = set()
        for seed in 1, 2, 3, 4:
            late, still = self.observe("HOLD_MESSAGES", "n1", seed=seed)
            self.assertEqual(set(), still)
            self.assertTrue(all("n1" in ends for *ends, _ in late), late)
            counts.add(len(late))
        self.assertIn(1, counts)
        self.assertIn(max(counts), range(2, 8))


class AsOnLinux(Faults):
    def test_the_programs_see_the_same(self):
        unshare = ["unshare", "--map-root-user", "--net", "--mount"]
        if subprocess.run([*unshare, "ip", "link", "add", "type", "veth"]).returncode != 0:
            self.skipTest("this system allows no network namespaces")

        def counts(observation):
            return list(map(len, observation))

        # A seed chooses the connection, the thread and the bandwidth, so one of a few must match.
        for kind, hosts, view in (("CUT_LINK", ("n1", "n2"), list), ("SLOW_LINK", ("n1", "n2"), list),
                                  ("HOLD_MESSAGES", ("n1",), counts), ("STOP_THREAD", ("n1",), counts)):
            with self.subTest(kind):
                output = subprocess.check_output([*unshare, *PYTHON, HERE / "faults_on_linux.py", kind], text=True)
                on_linux = late_and_still([line.split() for line in output.splitlines()])
                self.assertTrue(any(on_linux))
                self.assertIn(view(on_linux), [view(self.observe(kind, *hosts, seed=seed)) for seed in (1, 2, 3, 4)])


class Rules(Faults):
    STEPS = server("steps", ("n1", "n2")) + KNOCKER + 'fail_on_log: "BUG"\nspan { faults_ms: 5000 }\n'

    def test_a_fault_follows_a_line(self):
        for fields, code in (('at_log: "begins * job"', 2), ('at_log: "begins*"', 1), ('at_log: "*"', 1),
                             ('at_log: "begins" delay_ms { min: 100 max: 100 }', 0)):
            with self.subTest(fields):
                output = self.run_scenario(f"{self.STEPS}fault {{ kind: KILL_PROCESS {fields} }}", "--runs 1", code)
                self.assertEqual(code == 1, "got kill-process after n" in output, output)
                self.assertEqual(code == 2, 'no line of a log fitted at_log "begins * job"' in output, output)

    def test_it_strikes_the_writer_a_peer_or_a_named_host(self):
        for fields, is_right in (("", str.__eq__), ("peer_percent: 100", str.__ne__),
                                 ('hosts: "n2"', lambda struck, _: struck == "n2")):
            with self.subTest(fields):
                trace = self.trace(f'{self.STEPS}fault {{ kind: STOP_PROCESS at_log: "begins" {fields} }}')
                pairs = re.findall(r"(n\d) +FAULT stop-process.*\n.*after (n\d) logged `begins job", trace)
                self.assertTrue(pairs and all(is_right(*pair) for pair in pairs), pairs or trace)

    def test_mistakes_are_refused(self):
        for fields, says in (('kind: PAUSE at_log: ""', "give a part of one line"),
                             ("kind: PAUSE delay_ms { min: 1 max: 2 }", "need at_log"),
                             ('kind: CRASH at_log: "x" aim_at: "site"', "cannot be combined"),
                             ('kind: CRASH_LOOP at_log: "x"', "cannot trigger CRASH_LOOP"),
                             ('kind: PAUSE at_log: "x" hosts: "n1" peer_percent: 5', "cannot be combined with hosts")):
            with self.subTest(fields):
                self.run_scenario(f"{self.STEPS}fault {{ {fields} }}", code=65, says=says)

    def test_lengths_fit_the_failover_and_the_cache_changes_nothing(self):
        scenario = STANDBYS + "mix { rule_percent: 100 outage_percent: 1 }\n"
        self.environment["PAWL_SIM_CACHE"] = str(self.directory / "cache")
        first, second = (self.trace(scenario) for _ in range(2))
        self.assertEqual(1, len(list(self.directory.glob("cache/prepared-*"))))
        self.assertEqual(*(re.findall(r"(?m)^ *\d+\.\d+ .*", trace) for trace in (first, second)))
        self.assertIn(int(re.search(r"a failover takes (\d+) ms", first)[1]), range(4500, 6000))
        summary = self.run_scenario(scenario, "--runs 4")
        self.assertGreaterEqual(int(re.search(r"(\d+) failovers", summary)[1]), 8)

    def test_the_failover_is_measured_whether_or_not_the_hosts_are_idle_when_the_faults_begin(self):
        for warmup_ms in 1000, 1234, 1777:
            with self.subTest(warmup_ms):
                scenario = STANDBYS + f"mix {{ rule_percent: 100 }}\nspan {{ warmup_ms: {warmup_ms} }}\n"
                self.assertRegex(self.trace(scenario), r"a failover takes \d+ ms")

    def test_no_fault_outlasts_the_outages_that_the_drivers_bear(self):
        for seed in 1, 2, 3:
            plan = re.search("the plan of this run: .*", self.trace(STANDBYS + "mix { rule_percent: 100 }\n", seed))[0]
            self.assertLessEqual(max(map(int, re.findall(r"for \d+ to (\d+) ms", plan))), 3000, plan)


class Load(Faults):
    def test_the_pace_follows_the_faults_unless_it_is_set(self):
        calls = []
        for interval in "", "interval_ms: 50":
            summary = self.run_scenario(server("echo", ["n1"]) + WORKLOAD % interval + "mix { rule_percent: 100 }\n",
                                        "--runs 2")
            calls.append(int(re.search(r"checked (\d+) calls", summary)[1]))
        self.assertLess(1.5 * calls[0], calls[1])


class Burst(Faults):
    def test_a_stopped_server_gets_a_hundred_writes_at_once(self):
        # The only recurring fault is then STOP_PROCESS.
        choices = {"load.has_burst": 1, "load.delays_burst": 0, "rules.outage": 4, "rules.have_partial_fault": 0}
        lines = (f"knobs {label} 0 {value}\n" for label, value in choices.items())
        (self.directory / "choices.txt").write_text("partial\n" + "".join(lines))
        for bulk, has_burst in ("[0, 0, 0, 1]", True), ("0", False):
            with self.subTest(bulk):
                self.write(server("echo", ["n1"]) + WORKLOAD % f"bulk_mb: {bulk}" + "mix { rule_percent: 100 }\n")
                trace = self.sim("replay s.textproto --choices choices.txt --no-evidence")
                stop = float(re.search(r"([\d.]+) n1 +FAULT stop-process", trace)[1])
                times = map(float, re.findall(r"([\d.]+) c\d +-> n1: ping", trace))
                self.assertEqual(has_burst, sum(stop <= time < stop + 0.5 for time in times) >= 100)


class Plan(Faults):
    def test_each_member_gets_each_outage(self):
        mix = "mix { outage_percent: 50 %s }\nspan { faults_ms: 1000 }\n"
        servers = server("echo", ["n1"]) + server("echo", ["db"]) + server("echo", ["cache"])
        self.run_scenario(servers + KNOCKER + mix % 'outage_ms { min: 2000 max: 3000 } spare: "cache"',
                          says=r"16 runs(.|\n)*plan: db, n1 have had each long outage \(cut off, killed, stopped\)")
        self.assertRegex(self.trace(servers + KNOCKER + mix % "", 2), r"n1 +FAULT partition for 6\d{4}")

    def test_it_says_which_outages_the_drivers_did_not_outlast(self):
        driver = f'driver {{ command: "{PROBE.replace("fault_probes.py", "-c")} \'import fault_probes as p; ' \
                 'p.knock(\\"n1\\", 7000); p.time.sleep(5)\'" files: "fault_probes.py" }\n'
        self.run_scenario(server("echo", ["n1"]) + driver + "mix { outage_percent: 100 }\n",
                          says="plan: 0 of 3 long outages .*: n1 cut off, n1 killed, n1 stopped")


if __name__ == "__main__":
    main()
