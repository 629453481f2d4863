"""A range deletion that does not fit in the history says so, and `pawl delete-range` needs consent for it."""

import http.client
import json
import os
import pty
import re
import subprocess
import unittest

from export_import_test import Transfer, keys_in, lines_of
from fixture import BIN, wait_for
from resp_client import Client

WARNING = b"may be impossible to undo"
QUESTION = b"Delete anyway? [y/N]"


class Deletion(Transfer):
    def begin(self, *flags):
        def with_rest(cluster):
            cluster.nodes[0].serve_rest()
            return ["--history-mb", "16", *flags]

        self.node = self.start(1, with_rest).nodes[0]
        self.redis = self.enterContext(Client(self.node.resp))

    def setUp(self):
        pass

    def fill(self, megabytes, space=""):
        """The keys have different partition keys, so in the default space each group gets only a part."""
        lines = (json.dumps({"space": space, "key": f"k{n}", "value": "v" * 250_000}) for n in range(4 * megabytes))
        self.load("\n".join(lines).encode())

    def count(self, space=""):
        return len(self.cli(f"scan k --omit-values --space={space}").splitlines())

    def on_terminal(self, line, typed=b""):
        """Returns the exit code and all that the terminal showed."""
        main, terminal = pty.openpty()
        self.addCleanup(os.close, main)
        command = ["setsid", "--ctty", "--wait", BIN / "pawl", "--endpoints", self.node.grpc, "--timeout", "60"]
        with subprocess.Popen([*command, *line.split()], stdin=terminal, stdout=terminal, stderr=terminal) as process:
            os.close(terminal)
            os.write(main, typed)
            code = process.wait(120)
        shown = b""
        try:
            while chunk := os.read(main, 4096):
                shown += chunk
        except OSError:
            pass  # The end of a terminal's output is an error.
        return code, shown

    def over_rest(self, query):
        connection = http.client.HTTPConnection(self.node.rest, timeout=60)
        self.addCleanup(connection.close)
        connection.request("DELETE", f"/v1/keys?prefix=k&{query}")
        response = connection.getresponse()
        return response.status, json.load(response)


class Quick(Deletion):
    def test_a_terminal_is_asked_only_before_a_large_deletion(self):
        self.begin("--groups", "4")
        self.fill(1)
        code, shown = self.on_terminal("delete-range k")
        self.assertEqual((code, self.count()), (0, 0), shown)
        self.assertRegex(shown, rb"\Adeleted 4 revision \d+ timestamp \d+\r\n\Z")
        self.fill(18)
        for typed in b"n\n", b"\n", b"yesterday\n", b"\x04":
            code, shown = self.on_terminal("delete-range k", typed)
            self.assertEqual((code, QUESTION in shown, self.count()), (1, True, 72), shown)
        code, shown = self.on_terminal("delete-range k", b"y\n")
        self.assertEqual((code, WARNING in shown, self.count()), (0, True, 0), shown)
        wait_for(lambda: "keys=72 result=done suppressed=0 exceeds_history=true" in self.node.log_path.read_text(),
                 "the deletion is not logged", 30)

    def test_a_script_needs_yes_for_a_large_deletion(self):
        self.begin()
        self.fill(18)
        for line in "delete-range k", "delete-range k --idempotency-key once":
            self.assertIn(b"--yes", self.run_pawl(line, code=1).stderr, line)
        self.run_pawl("", b"delete-range k\n", code=1)
        self.assertEqual(self.count(), 72)
        self.assertIn(WARNING, self.run_pawl("delete-range k --yes").stderr)
        self.assertEqual(self.count(), 0)

    def test_the_log_names_the_time_from_which_an_export_undoes_a_deletion(self):
        self.begin()
        self.fill(1)
        self.cli("delete-range k")
        wait_for(lambda: "undo_as_of=" in self.node.log_path.read_text(), "the deletion is not logged", 30)
        before = re.search(r"undo_as_of=(\d+)", self.node.log_path.read_text())[1]
        self.assertEqual(len(keys_in(self.cli(f"export k --as-of {before}"))), 4)
        self.assertEqual(self.cli(f"scan k --as-of {int(before) + 1}"), b"")

    def test_within_history_is_refused_where_it_cannot_work(self):
        self.begin()
        for line in "delete-range {t} --ephemeral --within-history", "transact delete-range k --within-history":
            self.assertIn(b"within_history", self.run_pawl(line, code=1).stderr)
        self.cli("transact delete-range k --yes", code=64)


class Long(Deletion):
    def test_a_deletion_can_be_undone_or_says_that_it_cannot(self):
        for groups in 1, 16:
            for space in "", "named", "ranged:spread":
                for megabytes, exceeds in (12, False), (20, True):
                    with self.subTest(groups=groups, space=space, megabytes=megabytes):
                        self.begin("--groups", str(groups))
                        self.fill(megabytes, space)
                        before = self.now()
                        if exceeds:
                            self.cli(f"delete-range k --space={space} --within-history", code=1)
                            self.assertEqual(self.over_rest(f"space={space}&within_history=true")[0], 409)
                            self.assertEqual(self.count(space), 4 * megabytes)
                        done = self.run_pawl(f"--format json delete-range k --space={space}" + " --yes" * exceeds)
                        [reply] = lines_of(done.stdout)
                        self.assertEqual((reply["exceeds_history"], WARNING in done.stderr), (exceeds, exceeds))
                        self.assertGreater(reply["history_bytes"], megabytes * 1_000_000)
                        if not exceeds:
                            saved = self.cli(f"export k --space={space} --as-of {before} --from {self.backup()}")
                            self.assertEqual(len(keys_in(saved)), 4 * megabytes)
                        self.doCleanups()

    def test_ways_to_delete_without_a_question(self):
        self.begin("--groups", "4")
        for option in "--yes", "--yes --idempotency-key once":
            self.fill(18)
            code, shown = self.on_terminal(f"delete-range k {option}")
            self.assertEqual((code, QUESTION in shown, WARNING in shown, self.count()), (0, False, True, 0), shown)
        self.fill(18)
        self.assertIn(b"exceeds-history true", self.cli("transact delete-range k"))
        self.fill(18)
        self.assertTrue(self.over_rest("")[1]["exceeds_history"])

    def test_a_manually_compacted_space_keeps_any_deletion(self):
        self.begin()
        self.cli("compact kept --manual")
        self.fill(18, "kept")
        before = self.now()
        self.assertEqual(self.run_pawl("delete-range k --space kept --within-history").stderr, b"")
        self.assertEqual(len(keys_in(self.cli(f"export k --space kept --as-of {before}"))), 72)


if __name__ == "__main__":
    unittest.main()
