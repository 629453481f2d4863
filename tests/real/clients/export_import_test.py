"""`pawl export` and `pawl import`: deleted data comes back from the history and a backup, and no number repeats."""

import base64
import json
import subprocess
import unittest

from fixture import BIN, ClusterTest, wait_for
from resp_client import Client

HOUR_MS = 3_600_000
BINARY = {b"app/\xff\x00": b"\x00\xfe\r\n", b"app/text": 'caf\u00e9 "\\\n\x00\x1b'.encode(), b"app/empty": b"",
          b"app/large": bytes(range(256)) * 6144}


def field(line, name):
    return base64.b64decode(line[f"{name}_base64"]) if f"{name}_base64" in line else line[name].encode()


def keys_in(text):
    return {field(line, "key"): field(line, "value") for line in lines_of(text) if "current" not in line}


def lines_of(text):
    return [json.loads(line) for line in text.split(b"\n") if line]


def file_of(*lines):
    return "".join(json.dumps(line) + "\n" for line in lines).encode()


class Transfer(ClusterTest):
    flags = ["--groups", "4"]

    def setUp(self):
        self.node = self.start(1, lambda _: self.flags).nodes[0]
        self.redis = self.enterContext(Client(self.node.resp))

    def run_pawl(self, line, standard_input=b"", code=0):
        words = line.split() if isinstance(line, str) else line
        done = subprocess.run([BIN / "pawl", "--endpoints", self.node.grpc, "--timeout", "60", *words],
                              input=standard_input, capture_output=True, timeout=200)
        self.assertEqual(done.returncode, code, done.stderr)
        return done

    def cli(self, line, standard_input=b"", code=0):
        return self.run_pawl(line, standard_input, code).stdout

    def load(self, text, options="", code=0):
        """Returns the counts that are not 0."""
        summary = lines_of(self.cli(f"--format json import - {options}", text, code))[0]
        return {name: count for name, count in summary.items() if count}

    def now(self):
        return lines_of(self.cli("--format json get-space"))[0]["timestamp"]

    def backup(self):
        path = self.directory() / "pawl.backup"
        self.cli(f"backup {path}")
        return path

    def restore(self):
        backup, restored = self.backup(), self.directory() / "restored"
        subprocess.run([BIN / "pawld", "restore", "--into", restored, backup], check=True, capture_output=True)
        self.node = self.start(1, lambda cluster: use_directory(cluster.nodes[0], restored)).nodes[0]


class RoundTrip(Transfer):
    def test_a_deleted_prefix_comes_back_from_the_history_and_from_a_later_backup(self):
        data = BINARY | {b"app/%d" % number: b"%d" % number for number in range(1100)}
        for space in "", "named", "ranged:spread":
            with self.subTest(space=space):
                option = f"--space={space}"
                self.load(file_of({"space": space, "key": "other", "value": "1"}, *(
                    {"space": space, "key_base64": base64.b64encode(key).decode(),
                     "value_base64": base64.b64encode(value).decode()} for key, value in data.items())))
                before_move = self.now()
                if space.startswith("ranged:"):
                    self.spread_over_groups(space)
                before = self.now()
                self.cli(f"set app/5 later {option}")
                self.cli(f"delete-range app/ {option}")
                backup = self.backup()
                for source in "", f"--from {backup}":
                    self.assertEqual(self.cli(f"export app/ {option} {source}"), b"")
                exported = self.cli(f"export app/ {option} --as-of {before}")
                self.assertEqual(list(keys_in(exported).items()), sorted(data.items()))
                for time in before, before_move:
                    self.assertEqual(self.cli(f"export app/ {option} --as-of {time} --from {backup}"), exported)

                self.cli(f"set app/7 newer {option}")
                counts = {"keys_written": len(data) - 1, "keys_kept": 1}
                self.assertEqual(self.load(exported, "--dry-run"), {"dry_run": True} | counts)
                self.assertEqual(self.load(exported), counts)
                self.assertEqual(self.load(exported), {"keys_kept": len(data)})
                self.assertEqual(keys_in(self.cli(f"export app/ {option}")), data | {b"app/7": b"newer"})
                self.assertEqual(self.load(exported, "--overwrite"), {"keys_written": len(data)})
                self.assertEqual(self.cli(f"export app/ {option}"), exported)

    def spread_over_groups(self, space):
        def groups():
            return [it.get("group", 0) for it in lines_of(self.cli(f"--format json range list {space}"))[0]["ranges"]]

        wanted = [groups()[0], (int(groups()[0]) + 1) % 4]
        self.cli(f"range split {space} app/5 --group {wanted[1]}")
        wait_for(lambda: list(map(int, groups())) == list(map(int, wanted)), "the range does not move")


class Contents(Transfer):
    def test_an_export_reads_one_snapshot_while_the_keys_change(self):
        old = {b"k%04d" % number: b"old" * 100 for number in range(2500)}
        self.redis.ask("MSET", *(word for pair in old.items() for word in pair))
        # The pipe fills up during the first page, so the export waits there.
        with subprocess.Popen([BIN / "pawl", "--endpoints", self.node.grpc, "export", "k"], stdout=subprocess.PIPE,
                              stderr=subprocess.PIPE, bufsize=0) as export:
            first = export.stdout.read(1)
            self.redis.pipeline("DEL k2400", "SET k2401 new", "SET k9 new")
            rest, errors = export.communicate(timeout=60)
        self.assertEqual(keys_in(first + rest), old)
        self.assertNotIn(b"changed since the snapshot", errors)

    def test_binary_data_is_exact(self):
        self.redis.ask("MSET", *(word for key, value in BINARY.items() for word in (key, value[:1000])))
        exported = self.cli("export app/")
        self.cli("delete-range app/")
        self.assertEqual(self.load(exported), {"keys_written": len(BINARY)})
        self.assertEqual(self.redis.ask("MGET", *BINARY), [value[:1000] for value in BINARY.values()])

    def test_a_backup_has_the_earlier_values_of_a_key_that_was_appended_to(self):
        times = {}
        for command in "APPEND log " + "a" * 1000, "APPEND log b", "EXPIRE log 9999", "APPEND log c":
            self.redis.pipeline(command)
            times[self.now()] = self.redis.ask("GET", "log").decode()
        self.redis.ask("DEL", "log")
        backup = self.backup()
        for then, value in times.items():
            for source in "", f"--from {backup}":
                [line] = lines_of(self.cli(f"export log --as-of {then} {source}"))
                self.assertEqual(line["value"], value)

    def test_times_to_live_and_sessions(self):
        self.cli("", b"set app/timed 1 --ttl 1h\nlock app/s 1h\nset app/owned 1 --session app/s\n")
        self.redis.pipeline("INCR app/rate", "EXPIRE app/rate 3600")
        exported, before = self.cli("export app/"), self.now()
        self.redis.ask("DEL", "app/timed", "app/owned")
        later = [self.cli(f"export app/ --as-of {before} {source}") for source in ("", f"--from {self.backup()}")]
        for text in exported, *later:
            owned, timed, rate = lines_of(text)
            self.assertEqual(owned, {"key": "app/owned", "value": "1", "session": "app/s"})
            self.redis.ask("DEL", "app/timed", "app/rate")
            self.assertEqual(self.load(text, "--skip 0"),
                             {"keys_written": 1, "keys_of_sessions": 1, "sequences_written": 1})
            for ttl_ms in timed["ttl_ms"], rate["ttl_ms"], *self.redis.pipeline("PTTL app/timed", "PTTL app/rate"):
                self.assertAlmostEqual(ttl_ms, HOUR_MS, delta=HOUR_MS / 10)
            self.assertEqual(self.redis.ask("EXISTS", "app/owned"), 0)

    def test_sequences_only_move_forward(self):
        self.redis.pipeline("SEQ.CREATE up INITIAL 100 INCREMENT 10", "INCRBY up 3", "SEQ.CREATE down INCREMENT -1",
                            "INCR down", "SEQ.CREATE ring INITIAL 5 MIN 1 MAX 7 CYCLE", "SEQ.RESERVE ring 2",
                            "SEQ.RESERVE ring 2", "TS.NEXT time", "INCRBY behind 50", "INCRBY ahead 50",
                            "SEQ.CREATE short MAX 9", "INCR keyed", ["INCR", b"\xffbinary"])
        exported = self.cli(["export", "", "--from", self.backup()])
        # gRPC cannot carry the last name.
        self.assertEqual(lines_of(self.cli(["export", ""], code=1)), lines_of(exported)[:-1])
        self.redis.pipeline(["DEL", *"up down ring time behind short keyed".split(), b"\xffbinary"],
                            "INCR behind", "INCRBY ahead 1000", "SET keyed x")
        self.assertEqual(self.load(exported), {"sequences_skipped": 9})
        counts = {"sequences_written": 5, "sequences_kept": 1, "refused": 3}
        self.assertEqual(self.load(exported, "--skip 100 --dry-run", 1), {"dry_run": True} | counts)
        self.assertEqual(self.load(exported, "--skip 100", 1), counts)
        self.assertEqual(self.load(exported, "--skip 100 --overwrite", 1), {"sequences_kept": 6, "refused": 3})
        self.assertEqual(self.redis.pipeline(*(["INCR", name] for name in ("up", "down", "ring", "behind", "ahead"))),
                         [1140, -102, 3, 151, 1051])
        self.assertEqual(self.redis.pipeline("SEQ.CREATE up INITIAL 100 INCREMENT 10", "SEQ.CREATE time CLOCK"), [0, 0])
        self.assertEqual(self.redis.ask("GET", "keyed"), b"x")
        self.assertEqual(self.load(file_of({"key": "up", "value": "1"}), "--overwrite", 1), {"refused": 1})

    def test_only_numbers_that_a_double_cannot_hold_are_strings(self):
        edge = 1 << 53
        starts = {"a": edge, "b": edge + 1, "c": -edge, "d": -edge - 1, "e": (1 << 63) - 2}
        self.redis.pipeline(*(f"SEQ.CREATE {name} INITIAL {start}" for name, start in starts.items()),
                            f"SEQ.CREATE f INCREMENT {edge + 1} MIN {-edge - 1} MAX {4 * edge + 1}")
        for source in [], ["--from", self.backup()]:
            exported = self.cli(["export", "", *source])
            *lines, bounded = lines_of(exported)
            self.assertEqual([it["current"] for it in lines],
                             [start if abs(start) <= edge else str(start) for start in starts.values()])
            self.assertEqual(bounded, {"sequence": "f", "current": 0, "initial": 0, "increment": str(edge + 1),
                                       "min": str(-edge - 1), "max": str(4 * edge + 1), "permanent": True})
        through_doubles = [json.loads(it, parse_int=lambda text: int(float(text))) for it in exported.splitlines()]
        as_numbers = [it | {"current": int(it["current"])} for it in lines_of(exported)]
        as_strings = [it | {"current": str(it["current"])} for it in lines_of(exported)]
        for lines in through_doubles, as_numbers, as_strings:
            self.redis.ask("DEL", *starts, "f")
            self.assertEqual(self.load(file_of(*lines), "--skip 0"), {"sequences_written": 6})
            self.assertEqual(self.cli(["export", ""]), exported)

    def test_timestamp_sequences_jump(self):
        minute = 60_000_000
        for name, ahead, is_recreated in ("gone", 10 * minute, False), ("back", 10 * minute, True), ("plain", 1, False):
            with self.subTest(name):
                self.redis.ask("TS.NEXT", name)
                self.cli(f"reserve-sequence {name} {ahead}")
                exported = self.cli(f"export {name}")
                self.cli(f"reserve-sequence {name} {minute}")
                last = int(self.redis.ask("GET", name))
                self.redis.pipeline(f"DEL {name}", *[f"TS.NEXT {name}"] * is_recreated)
                self.assertEqual(self.load(exported, f"--skip {minute}"), {"sequences_written": 1})
                self.assertEqual(self.load(exported, f"--skip {minute}"), {"sequences_kept": 1})
                self.assertTrue(last < self.redis.ask("TS.NEXT", name) < last + 5 * minute)

    def test_an_export_says_what_it_leaves_out(self):
        self.cli("", b"set k 1\nset k 1 --space app\nset k 1 --space other\nstream create a\nstream create b\n"
                     b"stream append a record\nstream create gone\nstream delete gone\n")
        self.redis.pipeline("SELECT 2", "SET k 1", "SELECT 0")
        for source in "", f"--from {self.backup()}":
            for option, note in (("", r"3 other spaces \(app, other, pawl.redis.2\)"),
                                 ("--space app", r"the default space and all sequences; 2 other spaces \(other, ")):
                self.assertRegex(self.run_pawl(f"export k {option} {source}").stderr.decode(),
                                 f"not exported: {note}.*; 2 streams; any locks")

    def test_a_suspended_sequence_has_its_last_known_value(self):
        self.redis.pipeline("SEQ.CREATE down INCREMENT -1", "INCR down", "SEQ.CREATE full MAX 2", "INCRBY full 2",
                            "INCRBY resumed 7", "INCRBY up 40")
        self.restore()
        self.cli("resume sequence resumed 100")
        for source in [], ["--from", self.backup()]:
            done = self.run_pawl(["export", "", *source])
            self.assertEqual({it["sequence"]: it["current"] for it in lines_of(done.stdout)},
                             {"down": -1, "full": 2, "resumed": 99, "up": 40})
            self.assertIn(b"2 sequences are suspended", done.stderr)

    def test_an_import_ends_no_suspension(self):
        self.redis.ask("INCR", "known")
        self.restore()
        text = file_of({"sequence": "known", "current": 500}, {"sequence": "new", "current": 500})
        self.assertEqual(self.load(text, "--skip 10", 1), {"sequences_kept": 1, "refused": 1})
        self.cli("next-sequence known", code=1)
        self.cli("get-sequence new", code=1)


def use_directory(node, directory):
    node.command[node.command.index("--data") + 1] = str(directory)
    return []


class TimesToLive(Transfer):
    def setUp(self):
        pass

    def test_a_key_that_has_expired_since_has_the_time_that_it_had_left(self):
        for size, groups in (1, "1"), (1, "4"), (3, "4"):
            self.node = self.start(size, lambda _: ["--groups", groups]).nodes[0]
            spaces = "", "named", "ranged:spread"
            for space in spaces:
                self.cli(f"set k v --ttl 8s --space={space}")
            before = self.now()
            wait_for(lambda: not any(self.cli(f"scan k --space={it}") for it in spaces), "the keys do not expire", 60)
            for source in "", f"--from {self.backup()}":
                for space in spaces:
                    with self.subTest(size=size, groups=groups, source=source, space=space):
                        [line] = lines_of(self.cli(f"export k --space={space} --as-of {before} {source}"))
                        # Counted from the export, it would be 1.
                        self.assertGreater(line["ttl_ms"], 1000)


class Rights(Transfer):
    def test_a_reader_who_cannot_see_the_suspension_gets_no_wrong_value(self):
        self.redis.pipeline("INCRBY app/resumed 7", "INCRBY app/suspended 40", "SET app/k v")
        self.restore()
        self.cli("resume sequence app/resumed 100")
        for line in ("user add root --no-password", "user grant root admin", "role add app", "role grant app read app/",
                     "user add app --no-password", "user grant app app"):
            self.cli(line)
        tokens = self.directory()
        for user in "app", "root":
            (tokens / user).write_bytes(self.cli(f"user add-token {user} test"))
        self.cli(f"--token-file {tokens}/root auth enable")
        done = self.run_pawl(f"--token-file {tokens}/app export app/", code=1)
        self.assertEqual([it.get("key") or it["sequence"] for it in lines_of(done.stdout)], ["app/k", "app/resumed"])
        self.assertIn(b"left out 1 sequence without values left", done.stderr)


class BadInput(Transfer):
    def test_a_bad_line_is_named_and_nothing_is_written(self):
        good = file_of(*({"key": f"k{number}", "value": ""} for number in range(300)))
        for line, message in (
                (b'{"key":"a","val', "complete JSON object"), (b"[]", "JSON object"), (b"{}", "key or sequence"),
                (b'{"key":"a","value":""}\0x', "JSON object"), (b'{"key":"\xe9","value":""}', "UTF-8"),
                (b'{"key":"a"}', "value is missing"), (b'{"key":"a","value":1}', "value must be a string"),
                (b'{"key":"a","value":null}', "value must be a string"), (b'{"key":"","value":""}', "key"),
                (b'{"key":"a","value":"","ttl":5}', "unexpected field 'ttl'"),
                (b'{"key":"a","value":"","ttl_ms":0}', "ttl_ms must be positive"),
                (b'{"key":"a","value_base64":"!"}', "not base64"),
                (b'{"key":"a","value":"","value_base64":""}', "not both"),
                (b'{"key":"a","value":"","space":"a b"}', "space name"),
                (b'{"key":"a","value":"%s"}' % (b"v" * (1536 * 1024 + 1)), "value"),
                (b" " * (10 << 20) + b"1", "10 MiB"),
                (b'{"sequence":"s"}', "current value is missing"),
                (b'{"sequence":"s","current":1e18}', "64-bit integer"),
                (b'{"sequence":"s","current":9223372036854775808}', "64-bit integer"),
                *((b'{"sequence":"s","current":"%s"}' % text, "64-bit integer")
                  for text in (b"9223372036854775808", b"", b"1e3", b" 1", b"1x")),
                (b'{"sequence":"s","current":1,"increment":0}', "increment"),
                (b'{"sequence":"s","current":9,"max":5}', "bounds"),
                (b"pawl-backup 1", "this is a backup")):
            errors = self.run_pawl("import -", good + line, 65).stderr.decode()
            self.assertRegex(errors, f"standard input, line 301: .*{message}.*; nothing was written")
        self.assertEqual(self.redis.ask("DBSIZE"), 0)
        self.assertIn(b"cannot read", self.run_pawl("import /nonexistent", code=65).stderr)

    def test_a_file_from_windows(self):
        path = self.directory() / "keys.jsonl"
        # Longer than one read.
        value = "\U0001f600" * 40_000
        for encoding in ("utf-8-sig", "utf-16", "utf-32"):
            path.write_bytes(f'{{"key":"{encoding}","value":"{value}"}}\r\n\r\n'
                             f'\ufeff{{"key":"{encoding}/b","value":"2"}}'.encode(encoding))
            self.assertRegex(self.cli(f"import {path}"), b"^keys: 2 written")
            self.assertEqual(self.cli(f"get {encoding}").decode().strip(), value)

    def test_usage(self):
        for line in ("export", "export a b", "export a --as-of yesterday", "export a --space", "export a --space a/b",
                     "import", "import a --skip -1", "import a --overwrite=false", "import a --force"):
            self.cli(line, code=64)
        self.cli("", b"import -\n", code=64)


class Limits(Transfer):
    flags = ["--quota-mb", "1", "--history-mb", "16"]

    def test_a_full_quota_stops_the_import(self):
        done = self.run_pawl("import -", file_of(*({"key": f"k{n}", "value": "v" * 200} for n in range(9000))), 1)
        self.assertRegex(done.stderr, b"stops at line [0-9]+; it is safe to repeat\nquota")
        self.assertRegex(done.stdout.decode(), f"^keys: {self.redis.ask('DBSIZE')} written")

    def test_a_time_outside_the_history_exports_nothing(self):
        self.redis.ask("SET", "k", "first")
        first = self.now()
        for _ in range(100):
            self.assertEqual(self.redis.ask("SET", "k", "v" * 200_000), "+OK")
        backup = self.backup()
        # A leader keeps dropped changes for another 30 seconds.
        read = [BIN / "pawl", "--endpoints", self.node.grpc, "get", "k", "--as-of", str(first)]
        wait_for(lambda: subprocess.run(read, capture_output=True).returncode != 0, "the old value remains", 120)
        for options, message in ((f"--as-of {first}", b"compacted"),
                                 (f"--as-of {first} --from {backup}", b"history begins"),
                                 (f"--as-of 2200-01-01T00:00:00Z --from {backup}", b"backup ends")):
            done = self.run_pawl(f"--format json export k {options}", code=1)
            self.assertEqual(done.stdout, b"")
            self.assertIn(message, done.stderr)
        self.assertEqual(self.cli("export k --from -", backup.read_bytes()[:-5], 74), b"")


if __name__ == "__main__":
    unittest.main()
