"""The key/value commands of `pawl`."""

import base64
import datetime
import json
import os
import pty
import re
import shlex
import signal
import subprocess
import time
import tty
import unittest

from fixture import BIN, ROOT, ClusterTest, wait_for

VALUE_MAX = 1536 * 1024


class CliTest(ClusterTest):
    def command(self, line):
        return [BIN / "pawl", "--endpoints", self.endpoints, *shlex.split(line)]

    def run_line(self, line, code=0, data=b""):
        done = subprocess.run(self.command(line), input=data, capture_output=True, timeout=90)
        self.assertEqual(done.returncode, code, (line, done.stdout[:500], done.stderr))
        return done

    def expect(self, line, pattern="(?s:.*)", code=0, data=b""):
        done = self.run_line(line, code, data)
        self.assertRegex((done.stdout + done.stderr).decode(), rf"\A{pattern}\Z", line)

    def query(self, line, code=0):
        return json.loads(self.run_line("--format json " + line, code).stdout)

    def spawn(self, line, stdout):
        process = self.enterContext(subprocess.Popen(self.command(line), stdout=stdout, stderr=subprocess.DEVNULL))
        self.addCleanup(process.kill)
        return process


class SharedCluster(CliTest):
    @classmethod
    def setUpClass(cls):
        owner = ClusterTest()
        cls.addClassCleanup(owner.doCleanups)
        cls.endpoints = owner.start(3).endpoints

    def test_conditions_and_exit_codes(self):
        for line in ("get c", "delete c", "extend c --ttl 1s", "set c 1 --if-present"):
            self.expect(line, "not found\n", 1)
        self.assertEqual(self.run_line("get c", 1).stdout, b"")
        self.assertIsNone(self.query("get c", 1)["entry"])
        self.expect("exists c", "false\n", 1)
        revision = self.query("set c 1 --if-revision 0")["revision"]
        for condition in ("--if-absent", "--if-revision 0", "--if-value ''"):
            self.expect(f"set c 2 {condition}", "not applied.*\n", 1)
        self.expect(f"set c 2 --if-revision={revision} --return-previous", r"ok revision \d+\nprevious c\t1\n")
        for _ in range(2):
            self.expect("increment c -5 --idempotency-key once", "-3\n")
        self.expect("", r"ok revision \d+ size 5\n-3 or\ntrue\nok .*\n",
                    data=b"append c ' or'\nget c\nexists c\ndelete c")

    def test_arguments_are_stored_verbatim(self):
        for value in ("[1,2]", "{}", "", "-", "++", "%%", "-x", "\udcff"):
            self.expect(f"set verbatim '{value}'")
            self.assertEqual(self.run_line("get verbatim").stdout, os.fsencode(value))
        self.expect("set -- --help --format")
        self.expect("get -- --help", "--format")

    def test_binary_values(self):
        value, path = os.urandom(VALUE_MAX - 1) + b"\n", self.directory() / "value"
        path.write_bytes(value)
        for key, source in enumerate(("", "--value-file -", f"--value-file {path}")):
            self.expect(f"set binary{key} {source}", data=value)
            self.assertEqual(self.run_line(f"get binary{key}").stdout, value)
        self.expect("set binary0", f".*longer than {VALUE_MAX} bytes.*\n", 64, value + b"x")
        self.assertNotIn("value", self.query("get binary0 --omit-value")["entry"])
        self.expect("set --key-base64 /wA= é")
        entry = self.query("get --key-base64 /wA=")["entry"]
        self.assertEqual((entry.get("key"), base64.b64decode(entry["key_base64"]), entry["value"]),
                         (None, b"\xff\0", "é"))

    def test_control_bytes_are_escaped(self):
        self.expect("set escape", data="é\x1b[2J\x9b\n\\".encode() + b"\xff")
        self.expect("scan escape", "escape\t" + re.escape(r"é\x1b[2J\xc2\x9b\n\\\xff") + "\n")
        screen, terminal = (self.enterContext(open(it, "r+b", buffering=0)) for it in pty.openpty())
        tty.setraw(terminal)
        self.assertEqual(self.spawn("get escape", terminal).wait(60), 0)
        self.assertEqual(screen.read(100).decode(), "é\\x1b[2J\\xc2\\x9b\n\\\\xff\n")

    def test_expiry_sessions_and_guards(self):
        for line, minutes in (("set e 1 --ttl 1h30m", 90), ("extend e --ttl 2d", 2880), ("extend e --persist", 0),
                              (f"set e --keep-value --expire-at {int(time.time() + 3600) * 1000}", 60)):
            self.expect(line)
            self.assertAlmostEqual(self.query("get e")["entry"]["ttl_ms"] / 60000, minutes, delta=minutes / 10)
        token = self.query("lock {s}:lock")["token"]
        self.expect(f"set {{s}}key 1 --session {{s}}:lock --guard {{s}}:lock:{token}")
        self.assertEqual(self.query("get {s}key")["entry"]["session"], {"lock": "{s}:lock", "token": token})
        self.expect(f"unlock {{s}}:lock --token {token}")
        self.expect(f"set {{s}}key 1 --guard {{s}}:lock:{token}", "fenced: .*\n", 1)
        self.expect("get {s}key", "not found\n", 1)

    def test_history(self):
        timestamp = self.query("set h old")["timestamp"]
        self.expect("set h new")
        epoch = datetime.datetime.fromtimestamp(0, datetime.timezone(datetime.timedelta(hours=2)))
        for moment in (timestamp, (epoch + datetime.timedelta(microseconds=timestamp)).isoformat()):
            self.expect(f"get h --as-of {moment}", "old")
        self.expect("", data=b"set h 1 --space old\nset h 2 --space old\ncompact old --revision 3")
        self.expect("get h --space old --revision 2", "compacted: .*\n", 1)
        self.expect("get-space old", "revision 3 .* keys 1 .*\n")

    def test_scan_pages_through_one_snapshot(self):
        keys = [f"page-{i:04}" for i in range(1100)]
        lines = ["transact " + " and ".join(f"set {key} {'v' * 200}" for key in keys[i::20]) for i in range(20)]
        self.expect("", data="\n".join(lines).encode())
        # The first page does not fit into the pipe, so the deletion precedes the second page.
        scan = self.spawn("scan page-", subprocess.PIPE)
        scan.stdout.peek(1)
        self.expect("delete-range page-10", "deleted 100 .*\n")
        self.assertEqual([line.split()[0].decode() for line in scan.stdout], keys)
        self.expect("scan page- --limit 2 --omit-values --count", "page-0000\npage-0001\ncount 1000\n")
        self.expect("delete-range page-10", "deleted 0 .*\n")

    def test_transactions(self):
        self.expect("transact next-sequence invoices --create and set invoices/ --value-file - --append-number "
                    "--digits 3", r"then\n.* 1\.\.1 .*\nok revision \d+ key invoices/001\n", data=b"\xff")
        self.assertEqual(self.run_line("get invoices/001").stdout, b"\xff")
        line = "transact if key t missing and invoices value = 1 then set t and and set else 7 else get t and get u"
        self.expect(line, "then\nok .*\nok .*\n")
        self.expect(line, "else\nt\tand\nnot found\n")
        done = self.query("transact if key t value = and and key else number gt 6 and key t missing --space x "
                          "and prefix {none}/ missing and key incarnation = 0 then increment else 1")
        self.assertEqual((done["branch"], done["answers"][0]["number"]), ("then", "8"))
        line = f"transact if key else unchanged-since {done['answers'][0]['timestamp']} then delete else"
        self.expect(line)
        self.expect(line, "conflict: .*\n", 1)

    def test_usage_errors(self):
        for line in ("get", "set u", "set u 1 2", "set u 1 --value 2", "set u 1 --ttl 10", "set u 1 --ttl 0s",
                     "set u 1 --ttl", "set u --value-file /", "set u --value-base64 ?", "get u --as-of 0",
                     "get u --revision -1", "get u --guard a:1", "get u --space \udcff", "scan --limit 4294967296",
                     "watch", "watch ''", "watch u --prefix u", "watch u --times 0", "help nothing",
                     "set u --value-file - --if-value-file -", "transact watch u", "transact compact u",
                     "transact if key u size = 1 then get u", "transact if key u value", "transact set u",
                     "transact if key '' exists then get u", "transact next-sequence u --create --initial 5"):
            self.expect(line, "pawl: .+\n", 64)
        self.expect("", ".*standard input.*\n", 64, b"set u --value-file -\nget u\n")

    def test_help_follows_the_proto(self):
        proto, listing = (ROOT / "core/wire/store.proto").read_text(), self.run_line("help").stdout.decode()
        for command in re.findall(r'command: "(.*?)"', proto):
            self.assertIn(command, listing)
        comment = re.search(r"// (.*)\n *bool if_absent", (ROOT / "core/wire/store/keys.proto").read_text())[1]
        for line in ("help set", "set --help"):
            self.expect(line, rf"(?s:usage: set KEY VALUE.*--if-absent\s+{re.escape(comment)}.*)")

    def test_watch_selects_keys_and_start(self):
        self.expect("", data=b"set a 1 --space w\nset ab 2 --space w\ndelete a --space w")
        watch = "watch --space w --from-revision 2"
        self.expect(f"{watch} a --times 2 --with-previous", "2 set a\t1\n4 delete a\nprevious a\t1\n")
        self.expect(f"{watch} --prefix '' --times 2", "2 set a\t1\n3 set ab\t2\n")
        cursor = self.query(f"{watch} --start aa --end b --times 1")["cursor"]
        self.expect("set ab 3 --space w")
        self.expect(f"watch --space w --start aa --end b --cursor '{cursor}' --times 1", "5 set ab\t3\n")
        self.expect("compact w --revision 4")
        self.expect(f"{watch} a", "compacted: .*\n", 1)
        self.expect("watch a --cursor nonsense", "invalid-argument: .*\n", 1)


class Failover(CliTest):
    def test_watch_resumes_through_another_node(self):
        cluster, output = self.start(3), self.directory() / "events"
        self.endpoints = cluster.nodes[0].grpc
        revision = self.query("set w-0 0")["revision"]
        watch = self.spawn(f"watch --prefix w- --from-revision {revision}", self.enterContext(output.open("w")))
        wait_for(output.read_text, "the first event did not arrive")
        cluster.nodes[0].kill()
        self.expect("--timeout 0.1 watch w", "unreachable: .*\n", 69)
        self.endpoints = cluster.endpoints
        self.expect("--timeout 60", data="".join(f"set w-{i} {i}\n" for i in range(1, 20)).encode())
        wait_for(lambda: output.read_text().count("\n") >= 20, "the watch did not resume")
        watch.terminate()
        self.assertEqual(watch.wait(60), 128 + signal.SIGTERM)
        self.assertCountEqual([int(line.split()[-1]) for line in output.read_text().splitlines()], range(20))


if __name__ == "__main__":
    unittest.main()
