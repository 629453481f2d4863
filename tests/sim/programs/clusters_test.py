"""Faults for clusters of real servers. Usage: clusters_test.py PAWL_SIM [TEST...]"""

import re
import shutil
import sys

sys.dont_write_bytecode = True

from harness import HERE, SimTest, main  # noqa: E402

BY_LOG = 'leader { log: "n* takes over" }'
BY_PROBE = 'leader { command: "test -e /dev/shm/leads" }'


def fault(kind, every_ms, lasts_ms):
    return (f"fault {{ kind: {kind} every_ms {{ min: {every_ms} max: {every_ms} }}"
            f" lasts_ms {{ min: {lasts_ms} max: {lasts_ms} }} }}")


class ClusterTest(SimTest):
    def scenario(self, *blocks, hosts=2, mode="sound", first="", server="", driver="count: 2 interval_ms: 400"):
        shutil.copy(HERE / "standby.pl", self.directory)
        names = ", ".join(f'"n{n + 1}"' for n in range(hosts))
        (self.directory / "s.textproto").write_text(f"""title: "t"
            server {{ hosts: [{names}] command: "{first} exec perl standby.pl {mode}" files: "standby.pl" {server} }}
            driver {{ workload: "unique-ids" client: "exec perl standby.pl client" files: "standby.pl" {driver} }}
            """ + "\n".join(blocks))

    def trace(self, flags="", **expected):
        return self.sim(f"replay s.textproto --no-evidence {flags}", **expected)

    def summary(self, flags="", **expected):
        return self.sim(f"run s.textproto --no-evidence --rerun-every 0 {flags}", **expected)

    def refuses(self, says, *blocks, **fields):
        with self.subTest(says):
            self.scenario(*blocks, **fields)
            self.summary(code=65, says=says)


def victims(trace, kind):
    return re.findall(rf"(\S+) FAULT {kind} for", trace)


class Leaders(ClusterTest):
    def test_a_sign_aims_the_faults_and_without_one_they_go_round(self):
        for sign, expected in (BY_LOG, ["n1"]), (BY_PROBE, ["n1"]), ("", ["n1", "n2", "n3"]):
            with self.subTest(sign):
                self.scenario(fault("ISOLATE_LEADER", 500, 100), "span { faults_ms: 2000 }", hosts=3, server=sign)
                struck = victims(self.trace(), "isolate-leader")
                self.assertEqual(expected, sorted(set(struck[:3])))

    def test_faults_follow_a_failover_and_the_summary_counts_it(self):
        for sign in BY_LOG, BY_PROBE:
            with self.subTest(sign):
                self.scenario(fault("ISOLATE_LEADER", 500, 15000), "span { faults_ms: 17000 }", server=sign)
                self.assertEqual(["n1", "n2"], victims(self.trace(), "isolate-leader"))
                self.summary(says="; 1 failover\n")

    def test_a_sign_that_never_shows_is_a_warning(self):
        self.scenario(fault("KILL_LEADER", 500, 10), "span { faults_ms: 1000 }", server='leader { log: "elected" }')
        self.assertNotIn("failover", self.summary(says="WARNING .*block of n1 ever showed its `leader` sign"))

    def test_a_fault_that_cannot_strike_says_so(self):
        self.scenario(fault("ISOLATE_LEADER", 100, 10), 'fault { kind: CRASH aim_at: "site" }',
                      "span { faults_ms: 500 } faults_min: 0", hosts=1)
        self.summary(code=2,
                     says="; faults at sites cannot strike, .*; isolate-leader cannot strike, because it needs two")

    def test_an_empty_sign_is_refused(self):
        self.refuses("leader: give a part of one line", server="leader {}")


def outage(ms):
    return f"mix {{ outage_percent: 100 outage_ms {{ min: {ms} max: {ms} }} }}"


class Kinds(ClusterTest):
    def test_an_outage_is_one_fault_with_slow_clients(self):
        self.scenario("all_faults: true", outage(20000), driver="count: 1 interval_ms: 100", hosts=1)
        trace = self.trace()
        self.assertEqual(["20000"], re.findall(r"FAULT \S+ for (\d+) ms", trace))
        self.assertLess(int(re.search(r"calls (\d+)", trace)[1]), 120)

    def test_a_calm_run_has_more_and_faster_clients(self):
        for count, clients in ("", 6), ("count: 2", 2):
            with self.subTest(count):
                self.scenario("all_faults: true mix { calm_percent: 100 } span { warmup_ms: 0 faults_ms: 300 }",
                              "network { delay_us { min: 200 max: 300 } }", driver=count, hosts=1)
                trace = self.trace("--nemesis crash")
                self.assertNotIn("FAULT", trace)
                self.assertEqual(clients, len(set(re.findall(r" (c\d) runs: ", trace))))
                self.assertGreater(int(re.search(r"calls (\d+)", trace)[1]), clients * 30)

    def test_outages_fit_into_a_length_that_is_set(self):
        self.scenario("all_faults: true mix { calm_percent: 0 }", hosts=1, driver="count: 1 interval_ms: 1000")
        self.summary("--runs 8 --time-limit 12",
                     says=r"in 8 runs \(\d with a long outage, \d with a storm, \d with rules\)")
        self.assertNotIn("outage", self.summary("--runs 8 --time-limit 2"))

    def test_paced_faults_leave_the_service_time(self):
        for percent, is_warned in (0, True), (100, False):
            self.scenario(fault("PAUSE", 100, 1500), f"mix {{ paced_percent: {percent} }} span {{ faults_ms: 8000 }}",
                          hosts=1, driver="count: 1 interval_ms: 200")
            self.assertEqual(is_warned, "was unavailable" in self.summary(says=r"under [2-9] faults"))

    def test_a_paced_storm_gets_back_the_time_of_long_outages(self):
        for wait_ms, faults, is_warned in (0, 1, True), (5000, 2, True), (45000, "[2-4]", False):
            with self.subTest(wait_ms):
                self.scenario(fault("PAUSE", 100, 6000), f"mix {{ paced_percent: 100 pace_wait_ms: {wait_ms} }}",
                              "span { faults_ms: 6000 }", hosts=1, driver="count: 1 interval_ms: 200")
                summary = self.summary("--holds 0", says=rf"under {faults} fault")
                self.assertEqual(is_warned, "was unavailable" in summary)

    def test_any_few_seeds_have_every_kind(self):
        self.scenario("mix { calm_percent: 20 outage_percent: 20 outage_ms { min: 1 max: 1 } } span { faults_ms: 100 }",
                      hosts=1, driver="count: 1 interval_ms: 1000")
        for seed in 1, 1000, 77777:
            self.summary(f"--seed {seed} --runs 8", says=r"\([12] calm, [12] with a long outage, [4-6] with a storm\)")

    def test_threads_stall_in_calm_runs_unless_the_knob_says_otherwise(self):
        for knob, stalls in ("", True), ('knob { name: "thread_stall_permille" min: 0 max: 0 }', False):
            self.scenario("mix { calm_percent: 100 } span { warmup_ms: 0 faults_ms: 300 }", knob, hosts=1,
                          first="sleep 999 &")
            traces = "".join(self.trace(f"--seed {seed}") for seed in (1, 2, 3))
            self.assertEqual(stalls, "a thread stalls" in traces)

    def test_a_synced_start_keeps_the_files_of_the_first_start(self):
        for percent, code in (0, 1), (100, 0):
            self.scenario("fault { kind: CRASH aim: NOW every_ms { min: 200 max: 300 } lasts_ms { min: 1 max: 1 } }",
                          f"mix {{ synced_percent: {percent} }} span {{ faults_ms: 500 }}", hosts=1,
                          first="[ $PAWL_START = 1 ] && sleep 0.1 && echo 1 > id; test -s id || exit 3;")
            self.summary("--runs 3", code=code)

    def test_shares_above_all_runs_are_refused(self):
        self.refuses("add up to more than 100", "mix { calm_percent: 60 outage_percent: 60 }")


class Defaults(ClusterTest):
    def test_all_faults_find_a_failover_that_repeats_ids(self):
        self.scenario("all_faults: true", mode="faulty", server=BY_LOG)
        self.fails("s.textproto --runs 40", (), "twice|duplicate")
        self.scenario("all_faults: true", server=BY_LOG)
        self.summary("--runs 40",
                     says=r"\d calm, \d+ with a long outage, \d+ with a storm, \d+ with rules\); \d+ failovers")


def action(host, command, fields):
    return f'action {{ host: {host} live: true command: "{command}" {fields} }}'


class Actions(ClusterTest):
    def test_members_come_and_go_in_order_and_the_clients_follow(self):
        self.scenario(action('"n1"', "echo adding; sleep 1; echo added", 'at_random: true adds: "n3"'),
                      action('["n2", "n3"]', "echo removing", 'at_random: true removes: "n2"'),
                      "span { warmup_ms: 500 faults_ms: 500 }", hosts=3)
        events = re.findall(r"(n\d) (runs|gets SIGTERM|log: add\w+|log: removing)", self.trace())
        self.assertEqual([("n1", "log: adding"), ("n1", "log: added")], events[2:4])
        self.assertEqual([("n2", "gets SIGTERM"), ("n3", "log: removing"), ("n3", "runs")], sorted(events[4:]))
        trace = self.trace()
        self.assertRegex(trace, r"c\d -> n3")
        self.assertNotRegex(trace.partition("n2 gets SIGTERM")[2], r"c\d -> n2: .*SYN")

    def test_a_run_without_the_action_never_starts_the_server(self):
        self.scenario('action { host: "n2" at_random: true runs_percent: 0 adds: "n2" }', fault("KILL_PROCESS", 200, 1),
                      "span { faults_ms: 1000 }")
        trace = self.trace()
        self.assertNotIn("n2 runs", trace)
        self.assertEqual({"n1"}, set(victims(trace, "kill-process")))

    def test_a_live_command_recurs_beside_its_server(self):
        self.scenario(action('["n1", "n2"]', "pgrep -c perl", "every_ms { min: 100 max: 200 }"),
                      "span { faults_ms: 2000 }")
        trace = self.trace()
        self.assertEqual({"n1", "n2"}, set(re.findall(r"(n\d) log: 1\n", trace)))
        self.assertEqual(2, len(re.findall(r"n\d runs: ", trace)))

    def test_a_live_command_is_tried_until_it_succeeds(self):
        for command, code, says in (("test -n \\\"$PAWL_INTERRUPTED\\\"", 0, "status 1, and is tried again"),
                                    ("test -e once || { touch once; sleep 999; }", 0, "the action is killed"),
                                    ("echo no quorum; false", 1, "exit-status .*n1 did not complete .*no quorum")):
            with self.subTest(command):
                self.scenario(action('"n1"', command, ""), "span { faults_ms: 500 }", hosts=1,
                              driver="count: 1 interval_ms: 2000")
                self.trace(code=code, says=says)

    def test_a_spared_host_is_struck_only_by_name(self):
        faults = [fault(kind, 300, 10) for kind in ("CRASH_ALL", "KILL_LEADER", "PAUSE", "KILL_PROCESS")]
        self.scenario(*faults, fault('CLOCK_JUMP hosts: "n1" jump_ms { min: 1 max: 1 }', 300, 10),
                      'mix { spare: "n1" } span { faults_ms: 1500 }', server=BY_LOG)
        trace = self.trace()
        self.assertEqual({"clock-jump"}, set(re.findall(r"n1 FAULT (\S+)", trace)))
        self.assertEqual(1, trace.count("n1 runs: "))

    def test_mistakes_are_named(self):
        for block, says in (('action { host: "n1" live: true }', "a live one needs a command"),
                            (action('"n1"', "true", "at_ms: 5 at_random: true"), "only one of at_ms"),
                            (action('"n1"', "true", 'every_ms { min: 1 max: 9 } adds: "n2"'), "only once"),
                            (action('"n1"', "true", 'adds: "c1"'), 'adds: no server has the host "c1"'),
                            ('action { live: true command: "true" } check { command: "true" }', "need a host"),
                            ('mix { spare: ["n1", "n2"] }', "leaves no server for the faults")):
            self.refuses(says, block)


if __name__ == "__main__":
    main()
