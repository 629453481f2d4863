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
    def scenario(self, *blocks, hosts=2, mode="sound", server="", driver="count: 2 interval_ms: 400"):
        shutil.copy(HERE / "standby.pl", self.directory)
        names = ", ".join(f'"n{n + 1}"' for n in range(hosts))
        (self.directory / "s.textproto").write_text(f"""title: "t"
            server {{ hosts: [{names}] command: "exec perl standby.pl {mode}" files: "standby.pl" {server} }}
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


if __name__ == "__main__":
    main()
