"""Runs pawl-check on ordinary and vacuous histories and reads its reports. Usage: results_test.py PAWL_CHECK"""

import itertools
import json
import pathlib
import random
import signal
import subprocess
import sys
import tempfile
import time
import unittest
from xml.etree import ElementTree

PAWL_CHECK = sys.argv.pop(1)


def op(f, argument, result, process=0, kind="ok"):
    return f"{process}\t:invoke\t:{f}\t{argument}\n{process}\t:{kind}\t:{f}\t{result}\n"


WRITE = op("write", 1, 1)
GOOD = WRITE + op("read", "nil", 1)


def event_maps(f, request, reply):
    return f"{{:process 0 :type :invoke :f :{f} {request}}}\n{{:process 0 :type :ok :f :{f} {reply}}}\n"


def timed(f, value, begin, end, process=0, kind="ok", more=""):
    return "".join(f"{{:process {process} :type :{it} :f :{f} :value {value} :time {at} {more}}}\n"
                   for it, at in (("invoke", begin), (kind, end)))


def counter_history(adds, final):
    """`adds` are (outcome, amount). A stale read precedes the final one."""
    calls = [(kind, {"f": "add", "value": amount}) for kind, amount in adds]
    calls += [("ok", {"f": "read", "value": 0, "final?": False}), ("ok", {"f": "read", "value": final, "final?": True})]
    return json.dumps([{"process": process, "type": kind, **fields}
                       for process, (outcome, fields) in enumerate(calls) for kind in ("invoke", outcome)])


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


def wait_until_polling(pid: int) -> None:
    """Until the process sleeps with a handler for SIGTERM, as a follower does at the end of its file."""
    give_up = time.monotonic() + 60
    while time.monotonic() < give_up:
        status = dict(line.split(":", 1) for line in pathlib.Path(f"/proc/{pid}/status").read_text().splitlines())
        if "sleeping" in status["State"] and int(status["SigCgt"], 16) & 1 << signal.SIGTERM - 1:
            return
        time.sleep(0.005)
    raise TimeoutError("the follower never waited")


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

    def check_streamed(self, code, text, *flags):
        """Pads the history to the size from which it is checked while it is read."""
        padding = f'{{:process :nemesis :type :info :f :pad :pad "{"x" * 2**16}"}}\n' * 2**10
        return self.check(code, text + padding, *flags)

    def junit_result(self):
        suite = ElementTree.parse(self.junit).find("testsuite")
        (result,) = suite.find("testcase")
        for tag, counter in (("failure", "failures"), ("error", "errors"), ("skipped", "skipped")):
            self.assertEqual(int(suite.get(counter)), result.tag == tag)
        return result

    def test_files_as_windows_saves_them(self) -> None:
        # Longer than a block of the reader.
        history = op("write", '"é\U0001f600"', '"é\U0001f600"') * 5000 + op("read", "nil", '"ü"')
        expected = self.check(1, history, "--quiet").splitlines()[1:]
        for encoding in ("utf-8", "utf-16-le", "utf-16-be", "utf-32-le"):
            with self.subTest(encoding):
                saved = ("\ufeff" + history.replace("\n", "\r\n")).encode(encoding)
                self.history.write_bytes(saved)
                for source in (self.history, "-"):
                    ran = subprocess.run([PAWL_CHECK, "--quiet", source], input=saved, capture_output=True)
                    self.assertEqual((ran.returncode, ran.stdout.decode().splitlines()[1:]), (1, expected))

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

    def test_a_history_without_evidence_is_unknown(self):
        for text, *flags in (
            (WRITE,),
            (WRITE + op("cas", "[1 2]", "[1 2]") + op("read", "nil", "nil", kind="fail"),),
            (op("write", 1, 1, kind="fail"),),
            (op("write", "nil", "nil") + op("read", "nil", "nil"),),
            (WRITE + op("read", "nil", "nil", kind="info"),),
            (WRITE + op("read", "nil", "nil"), "--nil-read", "any"),
            (op("txn", "[[:w 1 1] [:r 2 nil]]", "nil"),),
        ):
            self.assertIn("--allow-vacuous", self.check(2, text, *flags))
            self.assertIn("{:valid? :unknown", self.check(2, text, "--edn", *flags))
            self.assertIn("warning: vacuous pass", self.check(0, text, "--allow-vacuous", *flags))
            self.assertTrue(json.loads(self.check(0, text, "--json", "--allow-vacuous", *flags))["vacuous"])
        self.check(2, op("txn", "[[:w 1 1]]", "nil", kind="info"), "--model", "rw-register")
        self.assertNotIn("vacuous", self.check(0, GOOD, "--require-evidence"))

    def test_a_kind_of_operation_that_never_succeeds_is_marked(self):
        for kind in ("fail", "info"):
            text = GOOD + op("cas", "[1 2]", "[1 2]", 1, kind)
            self.assertRegex(self.check(2, text), "no cas succeeded .*--allow-vacuous")
            self.assertIn("vacuous pass: no cas succeeded", self.check(0, text, "--allow-vacuous"))
            self.check(1, text + op("read", "nil", 7))
            self.check(2, text, "--require-evidence")
            self.check(0, text + op("cas", "[1 3]", "[1 3]"), "--require-evidence")
        text = op("add", 1, 1, kind="fail") + op("read", "nil", 0)
        self.assertIn("no add succeeded", self.check(0, text, "--model", "counter-bounds"))
        self.check(2, text, "--model", "counter-bounds", "--require-evidence")
        text = event_maps("next", "", ":value 1") + event_maps("read", "", "").replace(":ok", ":fail")
        self.assertIn("no read succeeded", self.check_streamed(2, text))

    def test_a_pass_needs_the_whole_history_in_the_right_order(self):
        def keyed(field, first, second, f="write", then="read"):
            return timed(f, 1, 1, 2, more=f":{field} {first}") + timed(then, 1, 3, 4, more=f":{field} {second}")

        def logged(*lines):
            return "".join(f"INFO jepsen.util - {line}\n" for line in GOOD.splitlines()) + "\n".join(lines) + "\n"
        write, read = timed("write", 1, 1, 2), timed("read", 1, 3, 4)
        late_write = timed("write", 1, 50, 60) + timed("read", 1, 10, 20, 1)
        steps = "[[:w 1 1] [:r 1 1]]"
        late_transaction = timed("txn", steps, 50, 60) + timed("txn", "[[:r 1 1]]", 10, 20, 1)
        late_number = timed("next", 1, 50, 60) + timed("next", 2, 10, 20, 1)
        stray = '{:process "c1" :type :info :f :write :value 2}\n'
        # The history, what the report names, and the exit codes with further options.
        for text, named, remedies in (
            (late_write, "line 3: use --order time", {"--order time": 1, "--order lines": 0}),
            (late_write, "in time order it is not linearizable", {}),
            (timed("write", 1, 1, 9) + timed("read", 1, 5, 10), "in time order it cannot be checked", {}),
            (late_transaction, "--order time", {"--order time": 1, "--level serializable": 0}),
            (late_number, "--order time", {"--order time": 1}),
            (write + stray + read, "line 3: .*--allow-ignored", {"--allow-ignored": 0}),
            (logged("WARN [c2] 2 :invoke :read nil"), "line 5: .*--allow-ignored", {"--allow-ignored": 0}),
            (logged("INFO jepsen.util - {:process 2, :type :ok, :f :read}"), "--allow-ignored", {}),
            (logged('INFO {"type": "invoke", "process": 2, "f": "read"}'), "--allow-ignored", {}),
            *((keyed(field, 1, 2), f"--key-field {field}", {f"--key-field {field}": 1, "--key-field key": 0})
              for field in ("k", "Key", "register", "object_id")),
            (keyed("id", 1, 2) + timed("read", 1, 5, 6, more=":id 2"), "--key-field id", {"--key-field :id": 1}),
        ):
            with self.subTest(text):
                self.assertRegex(self.check(2, text), named)
                for flags, code in remedies.items():
                    self.check(code, text, *flags.split())
        for text in late_transaction, late_number:
            self.assertIn("--order time", self.check_streamed(2, text))
        self.assertIn("--key-field k", self.check(1, keyed("k", 1, 2, "next", "next")))
        self.check_streamed(0, keyed("k", 1, 2, "next", "next"), "--key-field", "k")
        for text in (
            write + "{:process :nemesis :type :info :f :write :time 0}\n"
            + "{:process :chaos :type :info :f :kill}\n" + read,
            write + timed("read", 1, 5, 0, 1, "info") + timed("read", 1, 6, 7),
            "{:process 1 :type :invoke :f :read :time 2}\n" + write + read,
            logged("INFO jepsen.core - Analysis complete",
                   ' {:op {:type :invoke, :process 1}, :status :ok :valid? true}',
                   "throw+: {:type :timeout, :op {:type :invoke, :process 1}}"),
            keyed("node", 1, 2), keyed("id", 1, 2), keyed("k", 1, 1), keyed("key 7 :k", 1, 2),
            op("acquire", "nil", "nil") + op("release", "nil", "nil"), op("generate", "nil", 1),
        ):
            with self.subTest(text):
                self.check(0, text)

    def test_a_history_passes_if_both_orders_do(self):
        def overlapping(f, first, then, second):
            return timed(f, first, 1, 9) + timed(then, second, 5, 10, 1)
        number, transaction = overlapping("next", 1, "next", 2), overlapping("txn", "[[:w 1 1]]", "txn", "[[:r 1 1]]")
        for check, text, *flags in (
            (self.check, overlapping("write", 1, "read", 1)),
            (self.check, overlapping("write", 1, "read", 1), "--search"),
            (self.check, overlapping("write", "[:a 1]", "read", "[:a 1]"), "--tuples", "yes"),
            (self.check, overlapping("add", 1, "read", "#{1}"), "--model", "set"),
            *itertools.product((self.check, self.check_streamed), (number, transaction)),
        ):
            with self.subTest(text, check=check.__name__, flags=flags):
                self.assertIn("passes in line order and in time order", check(0, text, *flags))
        self.check(1, overlapping("write", 1, "read", "nil"))
        self.assertIn("--allow-vacuous", self.check(2, overlapping("write", 1, "write", 2)))

    def test_no_part_of_a_file_is_passed_over(self):
        def logged(text):
            return "".join(f"INFO jepsen.util - {line}\n" for line in text.splitlines())

        def wide(text, encoding="utf-16-le"):
            return text.encode(encoding).decode()
        stale, stale_maps = op("read", "nil", 2, 1), timed("read", 2, 5, 6, 1)
        maps, failed = timed("write", 1, 1, 2) + timed("read", 1, 3, 4), op("write", 3, "3 timeout", 7, "info")
        # Each file begins with a sound history, and the rest is a violation.
        for name, code, text in (
            ("EDN with CR and a comment", 1, (maps + "; more\n" + stale_maps).replace("\n", "\r")),
            ("UTF-16 in a comment", 65, maps + "; more" + wide(stale_maps.replace("\n", ""))),
            ("UTF-16 after EDN", 65, maps + wide(stale_maps)),
            ("CR after the comment of a tuple", 65, GOOD[:-1] + " ; more\r" + stale.replace("\n", "\r")),
            *((f"{it} after a log", 2, logged(GOOD) + wide(logged(stale), it))
              for it in ("utf-16-le", "utf-16-be", "utf-32-le")),
            ("UTF-16 in an error", 2, GOOD + failed[:-1] + wide(stale.replace("\n", " "))),
            ("UTF-16 after an error", 2, GOOD + failed + wide(stale)),
            ("a log after an error", 2, GOOD + failed + logged(stale)),
            ("EDN after an error", 2, GOOD + failed + stale_maps),
            ("CR after an error", 2, GOOD + failed + "  at main\r" + stale.replace("\n", "\r")),
            ("a log without newlines", 2, logged(GOOD)[:-1] + " " + logged(stale).replace("\n", " ")),
            ("a failure behind an unknown prefix", 2,
             logged(GOOD + "2 :invoke :write 2") + "WARN [c2] 2 :fail :write 2\n" + logged(stale)),
            ("CR in a log", 2, logged(GOOD) + "INFO the nemesis ends\r" + stale_maps.replace("\n", "\r")),
        ):
            with self.subTest(name):
                self.check(code, text)
                if code == 2:
                    self.check(0, text, "--allow-ignored")
        self.check(0, (GOOD + failed).replace("\n", " ; fine\r\n") + "error - 503 :unavailable\n")

    def test_control_characters_are_escaped(self):
        for control in "\x1b", "\x07", "\x7f", "\x9b":
            self.history = self.folder / f"a{control}.txt"
            stale = WRITE + op("read", "nil", f':a{control}', f'"p{control}"')
            for code, text, *flags in (
                (1, stale), (1, stale, "--json"), (1, stale, "--edn"), (1, WRITE + op("read", "nil", f'"{control}"')),
                (65, op(f"f{control}", 1, 1)), (65, f"[0 :t{control} :read]"), (64, GOOD, "--model", control),
                (64, GOOD, f"--{control}"), (65, GOOD, "--model-file", control), (64, GOOD, "--html", f"no/{control}"),
            ):
                with self.subTest(text, flags=flags):
                    output = self.check(code, text, *flags)
                    self.assertNotIn(control, output)
                    self.assertIn(f"\\u{ord(control):04x}", output)

    def test_no_report_replaces_an_input(self):
        model, link = self.folder / "page.part", self.folder / "link"
        model.write_text("kept")
        link.symlink_to(self.history)
        for flags in (["--junit", link], ["--html", self.history], ["--model-file", model, "--junit", model],
                      ["--model-command", f"python3 {model}", "--html", model],
                      ["--model-file", model, "--html", self.folder / "page"]):
            self.assertIn("is an input file", self.check(64, GOOD, *flags))
        self.assertIn("same file", self.check(64, GOOD, "--junit", self.junit, "--html", self.junit))
        with self.history.open() as history:
            ran = subprocess.run([PAWL_CHECK, "--junit", link, "-"], stdin=history, capture_output=True)
        self.assertEqual((64, GOOD, "kept"), (ran.returncode, self.history.read_text(), model.read_text()))

    def test_integers_are_decimal(self):
        balances = op("read", "nil", "{0 4, 1 6}")
        self.check(0, balances, "--model", "bank", "--total", "010", "--jobs", "09", "--memory", "089MB")
        self.check(1, balances, "--model", "bank", "--total", "-010")

    def test_a_table_has_limits(self):
        self.assertIn("4 MiB", self.check(65, GOOD, "--model-file", "/dev/zero"))
        table = self.folder / "table.json"
        table.write_text(json.dumps({"start": 0, "steps": [{"f": "read"}] * 20_001}))
        self.assertIn("20000 steps", self.check(65, GOOD, "--model-file", table))

    def test_a_reply_must_repeat_the_steps_of_its_request(self):
        request = "[[:r :a nil] [:w :a 2]]"
        self.check(0, op("txn", request, "[[:read :a nil] [:write :a 2]]"), "--allow-vacuous")
        for reply in ("", "[:r :a nil]", "[:r :b nil] [:w :a 2]", "[:r :a nil] [:w :a 3]", "[:w :a 2] [:r :a 2]",
                      "[:r :a nil] [:append :a 2]", "[:r :a nil] [:w :a 2] [:w :b 1]"):
            for flags in ((), ("--search",), ("--level", "read-committed"), ("--model", "long-fork")):
                self.assertIn("does not match", self.check(65, op("txn", request, f"[{reply}]"), *flags))
        for reply in ("", "[:send 1 [0 7]]", "[:send 0 [0 8]]", "[:poll {}]"):
            for model in ("kafka", "gapless-log"):
                text = op("send", "[[:send 0 7]]", f"[{reply}]")
                self.assertIn("does not match", self.check(65, text, "--model", model))
        for code, value in ((0, 1), (65, 2)):
            reply = f":value [[:w :a {value}] [:r :a {value}]]"
            self.check_streamed(code, event_maps("txn", ":value [[:w :a 1] [:r :a]]", reply))

    def test_a_reply_must_repeat_the_key_and_the_token(self):
        for check in (self.check, self.check_streamed):
            self.assertIn("completes with key", check(65, event_maps("next", ':key "a"', ':key "b" :value 1')))
        for field, (code, token) in itertools.product((":value", ":token"), ((0, 2), (65, 1))):
            granted = event_maps("acquire", "", f"{field} 2")
            self.check(code, granted + event_maps("release", f"{field} {token}", f"{field} 2"))

    def test_other_models_take_an_update_from_its_request(self):
        for model, update, read, result in (
            ("register", "write", "read", 2), ("kv", "put", "get", 2), ("counter", "add", "read", 2),
            ("counter-bounds", "add", "read", 2), ("set", "add", "read", [2]), ("set-full", "add", "read", [2]),
            ("fifo-queue", "enqueue", "dequeue", 2), ("unordered-queue", "enqueue", "dequeue", 2),
            ("total-queue", "enqueue", "dequeue", 2), ("stack", "push", "pop", 2),
        ):
            for code, requested in ((0, 2), (1, 1)):
                self.check(code, op(update, requested, 2) + op(read, "nil", result), "--model", model)
        self.check(1, WRITE + op("cas", "[5 2]", "[1 2]"))
        self.check(1, op("reserve", "[3 nil]", "[2 [1 2]]"))

    def test_a_read_needs_a_value_only_in_the_reply(self):
        for f in ("txn", "read"):
            for code, reply in ((0, "[[:r :k [1]]]"), (1, "[[:r :k []]]"), (65, "[[:r :k]]")):
                self.check(code, op("txn", "[[:append :k 1]]", "nil") + op(f, "[[:r :k]]", reply))

    def test_console_log(self):
        start = "INFO [2026-01-05 10:00:00,000] jepsen worker 0 - jepsen."
        for logger in ("util", "print"):
            for code, text in ((0, GOOD), (1, GOOD + op("read", "nil", 2)), (65, GOOD + op("read", 1, 1, kind="okay"))):
                lines = [":nemesis\t:info\t:start\tnil", "Waiting for 3 nodes", *text.splitlines()]
                self.check(code, "".join(f"{start}{logger} {line}\n" for line in lines))

    def test_a_final_read_is_a_possible_sum(self):
        for model, unknown in (("g-counter", ()), ("g-counter", (1, 4, 4)), ("pn-counter", (-5, 0, 2, 3))):
            adds = [("ok", 3), ("fail", 1), *(("info", amount) for amount in unknown)]
            sums = {3 + sum(subset) for subset in itertools.product(*((0, amount) for amount in unknown))}
            for final in range(-3, 14):
                self.check(0 if final in sums else 1, counter_history(adds, final), "--model", model)
        for code, final in ((0, 0), (1, 1), (0, 2)):
            read = event_maps("read", ":final? true", f":value {final}").replace("process 0", "process 1")
            overlapping = event_maps("add", ":value 2", "").replace("\n", "\n" + read, 1)
            self.check(code, overlapping, "--model", "g-counter")

    def test_limits_of_eventual_counters(self):
        model = ("--model", "g-counter")
        self.assertIn(":final?", self.check(2, op("add", 1, 1) + op("read", "nil", 1), *model))
        self.assertIn("pn-counter", self.check(65, counter_history([("ok", -1)], -1), *model))
        self.assertIn("pn-counter", self.check(1, counter_history([("ok", 1)], 1)))
        self.check(0, counter_history([("ok", 1)], 6), "--init", "5", *model)
        self.check(1, counter_history([("ok", 2**62)] * 4, 0), *model)
        for code, final in ((2, 2), (1, -1)):
            self.check(code, counter_history([("info", 3**n) for n in range(35)], final), *model)

    def test_a_stale_read_is_named(self):
        stale = op("read", "nil", 1, 3)
        for flags in ((), ("--search",)):
            for update in (op("write", 2, 2), op("cas", "[1 2]", "[1 2]")):
                self.assertIn("stale read: process 3 read 1 after the write of 2 had completed",
                              self.check(1, WRITE + update + stale, *flags))
            self.assertIn("stale read: process 3 read 1 after process 0 had read the newer value 2",
                          self.check(1, WRITE + op("write", 2, 2, 1, "info") + op("read", "nil", 2) + stale, *flags))
            self.assertNotIn("stale", self.check(1, op("write", 2, 2) + stale + WRITE, *flags))

    def test_a_lost_write_is_named(self):
        write = event_maps("write", ":value 1", ":value 1")
        self.assertIn("lost write: the final read of process 0 returned nil after the write of 1 by process 0 had",
                      self.check(1, write + event_maps("read", ":final? true", ":value nil"), "--model", "register"))
        self.assertIn("lost write: the cas of process 3 did not find 1 after the write of 1 by process 0 had",
                      self.check(1, WRITE + op("cas", "[1 2]", "[1 2]", 3, "fail"), "--cas-fail", "differs"))

    def test_a_repeated_id_is_named(self):
        self.assertIn("the ID 7 was issued twice: to process 0 and to process 2",
                      self.check(1, "".join(op("generate", "nil", 7 + process % 2, process) for process in range(3))))

    def test_every_final_read_of_a_set_is_complete(self):
        def read(elements, mark=":final? true"):
            return event_maps("read", mark, f":value {elements}")

        adds = event_maps("add", ":value 10", ":value 10"), event_maps("add", ":value 11", ":value 11")
        whole = read("[10 11]")
        for code, reads in ((1, read("[10]") + whole), (1, whole + read("nil") + whole), (1, whole + read("[10]")),
                            (0, read("[10]", "") + whole), (0, whole + whole)):
            self.check(code, "".join(adds) + reads, "--model", "set-full")
        self.check(0, adds[0] + read("[10]") + adds[1] + whole, "--model", "set-full")

    def test_junit_has_every_outcome(self):
        self.history = self.folder / '<a&"\x01\udcff.txt'
        for code, text, tag, words in (
            (0, GOOD, "system-out", "linearizable"),
            (0, op("write", 1, 1, kind="fail") + op("read", "nil", "nil") + op("cas", "[nil 2]", "nil"), "skipped",
             "vacuous"),
            (2, GOOD + op("cas", "[1 2]", "nil", kind="fail"), "error", "no cas succeeded"),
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

    def test_follow_judges_all_that_was_written_before_the_signal(self) -> None:
        first = op("next", "nil", 1)
        for model, before, after, code in (("sequencer", "", first, 0), ("sequencer", first, first, 1),
                                           ("register", "", GOOD, 0), ("register", GOOD, op("read", "nil", 2), 1)):
            for ending in (signal.SIGINT, signal.SIGTERM):
                self.history.write_text(before)
                command = [PAWL_CHECK, "--model", model, "--follow", self.history]
                with self.subTest(model=model, before=before, ending=ending), \
                        subprocess.Popen(command, stdout=subprocess.PIPE, text=True) as follower:
                    try:
                        wait_until_polling(follower.pid)
                        follower.send_signal(signal.SIGSTOP)
                        with self.history.open("a") as history:
                            history.write(after)
                        follower.send_signal(ending)
                        follower.send_signal(signal.SIGCONT)
                        output = follower.communicate(timeout=60)[0]
                    finally:
                        follower.kill()
                    self.assertEqual(follower.returncode, code, output)

    def test_kafka_memory_is_linear_in_partitions(self):
        text = "".join(op("send", f"[[:send {n} {n}]]", f"[[:send {n} [0 {n}]]]")
                       + op("poll", "[[:poll]]", f"[[:poll {{{n} [[0 {n}]]}}]]") for n in range(10_000))
        self.check(0, text, "--memory", "100MB")

    def test_only_the_requested_level_is_searched(self):
        for level, snapshots in (("read-committed", "unknown"), ("snapshot-isolation", "holds")):
            levels = json.loads(self.check(0, snapshot_history(), "--json", "--level", level))["levels"]
            self.assertEqual(levels["snapshot-isolation"], snapshots)

    def test_the_real_time_order_is_tried_first(self):
        rand, store, text = random.Random(1), {}, ""
        for turn in range(50):
            steps = {}
            for client in rand.sample(range(8), 8):
                read, key = rand.sample(range(4), 2)
                store[key] = turn * 8 + client
                steps[client] = f"[[:r {read} {store.get(read, 'nil')}] [:w {key} {store[key]}]]"
            for kind in ("invoke", "ok"):
                text += "".join(f"{client} :{kind} :txn {steps[client]}\n" for client in range(8))
        for level in ("snapshot-isolation", "strong-session-snapshot-isolation"):
            levels = json.loads(self.check(0, text, "--json", "--level", level))["levels"]
            self.assertEqual(levels["strong-snapshot-isolation"], "holds")


unittest.main()
