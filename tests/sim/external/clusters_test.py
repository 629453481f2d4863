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
        self.summary(says="; faults at sites cannot strike, .*; isolate-leader cannot strike, because it needs two")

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
        self.summary("--runs 8 --time-limit 12", says=r"in 8 runs \(\d with a long outage, \d with a storm\)")
        self.assertNotIn("outage", self.summary("--runs 8 --time-limit 2"))

    def test_paced_faults_leave_the_service_time(self):
        for percent, is_warned in (0, True), (100, False):
            self.scenario(fault("PAUSE", 100, 1500), f"mix {{ paced_percent: {percent} }} span {{ faults_ms: 8000 }}",
                          hosts=1, driver="count: 1 interval_ms: 200")
            self.assertEqual(is_warned, "was unavailable" in self.summary(says=r"under [2-9] faults"))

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
        self.summary("--runs 40", says=r"\d calm, \d+ with a long outage, \d+ with a storm\); \d+ failovers")


if __name__ == "__main__":
    main()
