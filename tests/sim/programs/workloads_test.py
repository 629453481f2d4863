"""The checks, faults and reports of external nodes. Usage: workloads_test.py PAWL_SIM [TEST...]"""

import json
import os
import re
import shlex
import sys

sys.dont_write_bytecode = True

from harness import HERE, PYTHON, SIM, SimTest, main  # noqa: E402

CALM = "--nemesis none --stall-permille 0 --time-limit 1"
TWO = "--node-count 2"
RAFT = os.path.join(os.path.dirname(SIM), "raft-node")


class Test(SimTest):
    def passes(self, flags, command):
        """Saves the repetition of a seed."""
        return super().passes(f"{flags} --oracles-off deterministic", command)


def node(lie="", statement="", workload=""):
    return [*(["env", "COUNTER=1"] if "counter" in workload else []), *PYTHON, str(HERE / "lying_node.py"), lie,
            statement]


class Lies(Test):
    def test_each_workload_fails_a_lying_node(self):
        many_keys = "--rate 100 --max-writes-per-key 4"
        for workload, flags, lie, says in (
                ("echo", "", "cut-echo", "wrong echo"),
                ("unique-ids", "", "repeat-ids", r"the ID 12676506002282294014967032053\d\d was issued twice: to c\d "),
                ("broadcast", "", "n1-is-empty", r"\d+ is lost: it was acknowledged, but the final read of c\d+ "),
                ("g-set", "", "n1-is-empty", "is lost"),
                ("g-counter", "", "n1-is-empty", "the final read"),
                ("pn-counter", "", "n1-is-empty", "the final read"),
                ("kafka", "", "n1-is-empty", "writes-visible .* n1 never returned offset"),
                ("lin-kv", many_keys, "forget-old-keys",
                 r"lost write: .* the write of \d+ by c\d had completed \(key \d+\)"),
                ("lin-kv", many_keys, "refuse-old-keys", "no node served a read of key 0"),
                ("txn-list-append", many_keys, "forget-old-keys", "not linearizable"),
                ("txn-list-append", "--level read-committed", "discard-writes",
                 r"lost write: \[:append \d+ \d+\]|not read"),
                ("txn-rw-register", "--level read-committed", "discard-writes", r"lost write: \[:w \d+ \d+\]"),
                ("txn-rw-register", "--level serializable", "discard-writes", "lost write|not serializable")):
            with self.subTest(workload=workload, lie=lie):
                self.passes(f"-w {workload} {CALM} {TWO} {flags}", node(workload=workload))
                self.fails(f"-w {workload} {CALM} {TWO} {flags}", node(lie, workload=workload), says)

    def test_every_node_must_answer(self):
        for workload in ("echo", "unique-ids", "lin-kv", "txn-rw-register", "kafka", "g-set", "pn-counter"):
            with self.subTest(workload):
                flags = f"-w {workload} {CALM} {TWO} --rate 40"
                silent = node("n1-falls-silent", workload=workload)
                self.fails(flags, silent, "n1 answered no call|n1 served none")
                self.passes(f"{flags} --allow-silent-nodes", silent)

    def test_a_follower_may_refuse(self):
        self.passes(f"-w lin-kv {CALM}", node("n1-refuses"))


class Messages(Test):
    def test_bodies_and_wide_numbers_are_kept(self):
        wide = "9" * 400
        body = f'{{ "z":1.10, "type":"odd", "a":[1e999, -{wide}, "\\u00e9\\u0000", {{"body":{{}}}}] }}'
        (self.directory / "node.py").write_text(f'''
import json, sys
def call(dest, body):
    print('{{"body":{{}}, "b\\\\u006fdy" : %s, "src":"n0", "dest":"%s"}}' % (body, dest), flush=True)
    return sys.stdin.readline()
def store(**body):
    return json.loads(call("lin-kv", json.dumps({{"key": 2 ** 70, **body}})))["body"]
for line in sys.stdin:
    message = json.loads(line)
    request = message["body"]
    if request["type"] == "echo":
        assert {body!r} in call("n0", {body!r})
        value = [{wide}, -2 ** 64, "\\0" + "1" * 30]
        store(type="write", value=value)
        assert store(type="read")["value"] == value
        assert store(type="read", key=2 ** 70 + 1)["code"] == 20
        assert store(type="cas", to=1, **{{"from": [value[0] - 1, *value[1:]]}})["code"] == 22
    reply = {{**request, "type": request["type"] + "_ok", "in_reply_to": request["msg_id"]}}
    print(json.dumps({{"src": "n0", "dest": message["src"], "body": reply}}), flush=True)
''')
        self.passes(f"-w echo {CALM} --node-count 1 --rate 0", [*PYTHON, "node.py"])

    def test_terminal_controls_are_stripped(self):
        text = "a\x1b[2Jb\x1b]0;title\x07c\x9b\x7fd\x1b[1;31me"
        trace = self.sim(f"replay -w echo {CALM} --node-count 1 --rate 0",
                         node("", f"print({text!r}, file=sys.stderr)"))
        self.assertIn("stderr: abcde\n", trace)
        found = self.fails(f"-w g-set {CALM} --node-count 1", node("", f"items.append({text!r})"), "was read, but")
        self.assertNotRegex(found, "[\x07\x1b\x7f\x9b]")


class Aiming(Test):
    def replay(self, fault, code=0, says=""):
        (self.directory / "aimed.textproto").write_text(
            f'title: "t" faults_min: 0 span {{ faults_ms: 3000 }}\n'
            f"fault {{ {fault} every_ms {{ min: 1 max: 100 }} lasts_ms {{ min: 200 max: 200 }} }}")
        return self.sim("replay aimed.textproto -w lin-kv --oracles-off deterministic", [RAFT], code, says)

    def test_a_crash_follows_the_message(self):
        trace = self.replay('kind: CRASH at_message: "append_result"')
        strikes = re.findall(r"([\d.]+) -- that fault: just after (n\d) sends (\w+)", trace)
        self.assertGreater(len(strikes), 1)
        for time, sender, kind in strikes:
            self.assertEqual("append_result", kind)
            self.assertRegex(trace, rf"(?s){time} {sender} -> n\d: append_result .*{time} {sender} DIES")

    def test_held_messages_arrive_after_the_fault(self):
        trace = self.replay('kind: HOLD_MESSAGES at_message: "append_result"')
        holds = re.findall(r"([\d.]+) -- that fault: append_result from all nodes", trace)
        self.assertTrue(holds)
        replies = [float(time) for time in re.findall(r"([\d.]+) n\d -> c\d+: \w+_ok", trace)]
        # The leader may still get what was under way, and then commits nothing until the fault ends.
        for begin in map(float, holds):
            self.assertEqual([], [time for time in replies if begin + 0.04 < time < min(begin + 0.2, 4)])

    def test_bad_aims(self):
        self.replay('kind: PARTITION at_message: "vote"', 65, "`at_message` requires CRASH")
        self.replay('kind: CRASH at_message: "vote" aim_at: "sync"', 65, "cannot be combined")
        (self.directory / "own.textproto").write_text(
            'title: "t" clients { script: NEXT } fault { kind: CRASH at_message: "vote" }')
        self.sim("run own.textproto", code=65, says="only for nodes that speak")


class WithScript(Test):
    def setUp(self):
        super().setUp()
        script = self.directory / "node.sh"
        script.write_text(f'#!/bin/sh\nexec {shlex.join(node()[:-2])} "$@"\n')
        script.chmod(0o755)

    def campaign(self, name):
        return json.loads((self.directory / name).read_text())["campaigns"][0]


class Maelstrom(WithScript):
    def test_a_pasted_command_line(self):
        logs = shlex.quote("print('serving', file=sys.stderr)")
        output = self.sim("test -w broadcast --bin node.sh --nodes n1,n2 --time-limit 3 --rate 10 --concurrency 2n "
                          f"--latency 100 --key-count 3 --test-count 2 --log-stderr --json out.json honest {logs}")
        for says in ("warning: --key-count does not apply", "2 runs, 0 violations", r"\d n0 stderr: serving\n",
                     r"messages per operation: 0\.[3-6]\d between nodes, 2\.[3-6]\d with",
                     "stable latency: median 0 ms", "latency of read: .* max 10[01] ms"):
            self.assertRegex(output, says)
        self.assertNotIn(" -> ", output)
        report = self.directory / "store/broadcast-1"
        self.assertRegex((report / "n0.log").read_text(), r"starts \(boot 1\)\n +[\d.]+ serving\n")
        self.assertNotIn("serving", (report / "n1.log").read_text())
        self.assertRegex((report / "plots.html").read_text(), "(?s)<circle .*<polyline .*<td>forward<td>")
        self.assertIn('"violation":{}', (report / "timeline.html").read_text())
        replay = re.search(r"replay: \S+ (replay .*)", (report / "verdict.txt").read_text())[1]
        self.assertIn((report / "trace.txt").read_text(), self.sim(replay))
        self.assertEqual({}, self.campaign("out.json")["marks"])

    def test_shards_merge_their_figures(self):
        flags = f"-w echo {CALM} {TWO} --runs 2"
        for name, shard in (("whole", "1/1"), ("1", "1/2"), ("2", "2/2")):
            self.passes(f"{flags} --shard {shard} --json {name}.json", node())
        self.sim("merge 1.json 2.json --json merged.json", says="latency of echo")
        self.assertEqual(self.campaign("whole.json")["performance"], self.campaign("merged.json")["performance"])

    def test_rate_0_sends_nothing_during_the_time_limit(self):
        output = self.sim(f"test --bin {RAFT} --node-count 3 --time-limit 2 --rate 0 --log-net-send --no-evidence")
        self.assertEqual("2.000000", re.search(r"([\d.]+) -- c\d+ -> n\d", output)[1])
        self.assertRegex(output, r"0\.\d+ n\d -> n\d: request_vote")

    def test_isolation_levels(self):
        flags = f"run -w txn-rw-register {CALM} --node-count 1 --no-evidence --oracles-off deterministic"
        self.assertNotIn("warning", self.sim(f"{flags} --consistency-models 'repeatable-read, read-atomic'", node()))
        self.sim(f"{flags} --consistency-models cursor-stability", node(), 0, "checks only read-committed")
        self.sim(f"{flags} --consistency-models eventual", node(), 64, "no consistency model 'eventual'")

    def test_bad_command_lines(self):
        self.sim("test -w echo", code=64, says="add --bin FILE")
        self.sim("test --bin node.sh --latency-dist normal", code=64, says="not constant, uniform or exponential")
        self.sim("test -w echo --bin node.sh --node-count 1 --time-limit 1 --out node.sh", code=73, says="--out")


class Slow(WithScript):
    def test_latency_distributions(self):
        for name, median, slowest in (("uniform", 100, (190, 201)), ("exponential", 67, (300, 1001))):
            with self.subTest(name):
                self.sim(f"test -w echo --bin node.sh -n a -n b --latency 100 --latency-dist {name} --rate 200 "
                         "--concurrency 40n --time-limit 3 --no-evidence --oracles-off deterministic --json out.json")
                counts = self.campaign("out.json")["performance"]["latencies"]["echo"]["histogram_us"]
                forwarded = [us / 1000 for us, count in counts for _ in range(count) if us > 1000]
                self.assertAlmostEqual(100, sum(forwarded) / len(forwarded), delta=15)
                self.assertAlmostEqual(median, forwarded[len(forwarded) // 2], delta=15)
                self.assertTrue(slowest[0] < forwarded[-1] < slowest[1], forwarded[-1])

    def test_stable_latency(self):
        self.passes(f"-w g-set {CALM} --node-count 1 --rate 200 --latency 0 --json out.json", node("show-late"))
        stable = self.campaign("out.json")["performance"]["stable_latency"]
        self.assertAlmostEqual(490_000, stable["max_us"], delta=11_000)

    def test_all_draws_a_mix_for_each_seed(self):
        mixes = set()
        for seed in range(1, 5):
            trace = self.sim(f"replay -w lin-kv --nemesis all --time-limit 3 --seed {seed} --oracles-off deterministic",
                             [RAFT])
            mixes.add(frozenset(re.findall(r"FAULT (\S+)", trace)))
        self.assertEqual(4, len(mixes))
        trace = self.sim("replay -w lin-kv --time-limit 3 --oracles-off deterministic", [RAFT], 0, r"n\d \| n\d n\d")
        self.assertEqual({"partition"}, set(re.findall(r"FAULT (\S+)", trace)))


if __name__ == "__main__":
    main()
