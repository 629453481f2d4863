"""Runs pawl-check on ordinary and vacuous histories and reads its reports. Usage: results_test.py PAWL_CHECK"""

import json
import pathlib
import random
import subprocess
import sys
import tempfile
import unittest
from xml.etree import ElementTree

PAWL_CHECK = sys.argv.pop(1)


def op(f, argument, result, process=0, kind="ok"):
    return f"{process}\t:invoke\t:{f}\t{argument}\n{process}\t:{kind}\t:{f}\t{result}\n"


WRITE = op("write", 1, 1)
GOOD = WRITE + op("read", "nil", 1)


def snapshot_history(clients=20, rounds=15):
    """Blind writes under snapshot isolation. The clients' logs are concatenated, so line order is not real time."""
    rand, store, logs = random.Random(1), {}, [""] * clients
    for turn in range(rounds):
        snapshot, written = dict(store), rand.sample(range(100), clients)
        for client, key in enumerate(written):
            read = rand.randrange(100)
            store[key] = turn
            steps = f"[[:r {read} {snapshot.get(read, 'nil')}] [:w {key} {turn}]]"
            logs[client] += op("txn", steps, steps, client)
    return "".join(logs)


class Results(unittest.TestCase):
    def setUp(self):
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.history = self.folder / "history.txt"
        self.junit = self.folder / "junit.xml"

    def check(self, code, text, *flags):
        self.history.write_bytes(text.encode())
        ran = subprocess.run([PAWL_CHECK, *flags, self.history], capture_output=True, timeout=120)
        output = (ran.stdout + ran.stderr).decode(errors="replace")
        self.assertEqual(ran.returncode, code, output)
        return output

    def junit_result(self):
        suite = ElementTree.parse(self.junit).find("testsuite")
        (result,) = suite.find("testcase")
        for tag, counter in (("failure", "failures"), ("error", "errors"), ("skipped", "skipped")):
            self.assertEqual(int(suite.get(counter)), result.tag == tag)
        return result

    def test_errors_are_free_text(self):
        for error in ("no answer in time", 'an open " [quote', '"open', "schema:\n\n{:type x,\n :id Int}\n3 tries"):
            crashed = op("write", 1, f"1\t{error}", 7, "info")
            self.check(0, crashed + op("read", "nil", 1))
            self.check(1, crashed + op("read", "nil", 2))
            self.check(65, crashed + op("read", "nil", 2, kind="okay"))

    def test_an_error_never_hides_an_operation(self):
        for separator in (" ", "\r", "\ttimed out\r"):
            self.assertIn("several operations", self.check(65, GOOD.replace("\n", separator)))

    def test_big_integers_compare_exactly(self):
        for big in (2**63, -2**63 - 1, 2**127):
            write = op("write", big, big)
            self.check(0, write + op("read", "nil", f"{big:+050}N"))
            for other in (2 * big, big + 1, -big, f'"{big}"'):
                self.check(1, write + op("read", "nil", other))
            twice = json.loads(self.check(1, op("generate", "nil", big) * 2, "--json"))
            self.assertEqual(twice["parts"][0]["core"][0]["result"], big)
            self.assertIn("64-bit", self.check(65, op("next", "nil", big)))

    def test_values_under_another_name_are_refused(self):
        for f in ("write", "put", "add", "enqueue", "push"):
            events = [{"process": 0, "type": kind, "f": f, "Value": 1} for kind in ("invoke", "ok")]
            self.assertIn('"value"', self.check(65, json.dumps(events)))

    def test_a_pass_without_evidence_is_marked(self):
        for text, *flags in (
            (WRITE,),
            (op("write", 1, 1, kind="fail"),),
            (op("write", "nil", "nil") + op("read", "nil", "nil"),),
            (WRITE + op("read", "nil", "nil", kind="info"),),
            (WRITE + op("read", "nil", "nil"), "--nil-read", "any"),
            (op("txn", "[[:w 1 1] [:r 2 nil]]", "nil"),),
        ):
            self.assertIn("warning: vacuous pass", self.check(0, text, *flags))
            self.assertTrue(json.loads(self.check(0, text, "--json", *flags))["vacuous"])
            self.assertIn("{:valid? :unknown", self.check(2, text, "--edn", "--require-evidence", *flags))
        self.check(2, op("txn", "[[:w 1 1]]", "nil", kind="info"), "--model", "rw-register")
        self.assertNotIn("vacuous", self.check(0, GOOD, "--require-evidence"))

    def test_junit_has_every_outcome(self):
        self.history = self.folder / '<a&"\x01\udcff.txt'
        for code, text, tag, words in (
            (0, GOOD, "system-out", "linearizable"),
            (0, WRITE, "skipped", "vacuous"),
            (1, WRITE + op("read", "nil", '"]]><é\uffff"'), "failure", "]]><é"),
            (2, op("broadcast", 1, 1), "error", "never read"),
            (65, "{:process", "error", "truncated"),
        ):
            self.check(code, text, "--junit", self.junit)
            self.assertEqual(self.junit_result().tag, tag)
            self.assertIn(words, self.junit_result().text)

    def test_junit_is_written_at_the_deadline(self):
        command = [PAWL_CHECK, "--junit", self.junit, "--deadline", "0.1", "-"]
        with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.DEVNULL) as waiting:
            self.assertEqual(waiting.wait(60), 2)
        self.assertIn("deadline", self.junit_result().text)

    def test_bad_report_paths_are_refused(self):
        self.assertIn("cannot write", self.check(64, GOOD, "--junit", self.folder / "absent" / "junit.xml"))
        for flag in ("--junit", "--html"):
            self.check(64, GOOD, flag, self.history)
            self.assertEqual(self.history.read_text(), GOOD)

    def test_follow_waits_for_the_final_polls(self):
        self.history.write_text(op("send", "[[:send 0 7]]", "[[:send 0 [0 7]]]"))
        with subprocess.Popen([PAWL_CHECK, "--follow", self.history], stdout=subprocess.PIPE, text=True) as follower:
            try:
                self.assertRaises(subprocess.TimeoutExpired, follower.wait, 0.5)
                with self.history.open("a") as history:
                    history.write(op("poll", "[[:poll]]", "[[:poll {0 [[0 7] [1 7]]}]]"))
                self.assertIn("duplicate", follower.communicate(timeout=60)[0])
            finally:
                follower.kill()

    def test_kafka_memory_is_linear_in_partitions(self):
        text = "".join(op("send", f"[[:send {n} {n}]]", f"[[:send {n} [0 {n}]]]")
                       + op("poll", "[[:poll]]", f"[[:poll {{{n} [[0 {n}]]}}]]") for n in range(10_000))
        self.check(0, text, "--memory", "100MB")

    def test_only_the_requested_level_is_searched(self):
        for level, snapshots in (("read-committed", "unknown"), ("snapshot-isolation", "holds")):
            levels = json.loads(self.check(0, snapshot_history(), "--json", "--level", level))["levels"]
            self.assertEqual(levels["snapshot-isolation"], snapshots)


unittest.main()
