"""Logs with entries of every earlier feature level replay as they did (make_level_fixtures.py)."""

import json
import re
import unittest

import archive
import support
from store_fixture import WRONG_CLOCK, add_ports, at_time_of_writing, call, released_fields, start

FIXTURES = sorted(it.name.removesuffix(".tar.xz") for it in archive.FIXTURES.glob("levels-*"))


def hashes(report):
    return re.findall(r"digest ([0-9a-f]{32})", report)


def without_revisions(fields):
    """A restore or recovery continues revisions at its own clock. Streams show their IDs only from level 3."""
    return {name: value for name, value in fields.items() if name != "revision" and (name, value) != ("stream_id", "0")}


class ReleasedLevels(support.Test):
    maxDiff = None

    def check_replies(self, node, replies):
        for request, released in replies:
            status, reply = call(node, *request)
            self.assertEqual((status, released_fields(reply, released)), (200, released), request)

    def unpacked(self, fixture):
        cluster = self.cluster(3 if fixture.endswith("finalizing") else 1)
        add_ports(cluster)
        return cluster, archive.unpack(fixture, cluster.folder)

    def test_replay_gives_the_released_state_hashes(self):
        self.assertEqual(len(FIXTURES), 9)
        for fixture in FIXTURES:
            with self.subTest(fixture):
                cluster, _ = self.unpacked(fixture)
                released = hashes((cluster.folder / "inspect.txt").read_text())
                self.assertEqual(len(released), 16 * len(cluster.nodes))
                self.assertEqual(hashes("".join(self.pawld("inspect", it.data) for it in cluster.nodes)), released)

    @unittest.skipUnless(WRONG_CLOCK.exists(), "needs wrong_clock.so")
    def test_directories_give_the_released_replies(self):
        for fixture in FIXTURES:
            with self.subTest(fixture):
                cluster, replies = self.unpacked(fixture)
                environment = at_time_of_writing(cluster.folder)
                for node in cluster.nodes:
                    self.migrate_if_refused(node)
                for node in cluster.nodes[1:]:
                    node.start(env=environment)
                start(cluster.nodes[0], env=environment)
                self.check_replies(cluster.nodes[0], replies)
            self.doCleanups()

    @unittest.skipUnless(WRONG_CLOCK.exists(), "needs wrong_clock.so")
    def test_recovery_keeps_all_data_and_writes_a_level_that_is_served(self):
        for fixture in FIXTURES:
            with self.subTest(fixture):
                (old, replies), node = self.unpacked(fixture), add_ports(self.cluster(1))
                environment = at_time_of_writing(old.folder)
                report = self.pawld("recover", "--final", "--into", node.data,
                                    "--members", support.flag(node, "--members"),
                                    *(it.data for it in old.nodes), env=environment)
                self.assertIn("No acknowledged write is missing", report)
                self.assertIn("feature level: 6", self.pawld("inspect", node.data))
                start(node, env=environment)
                # A recovery of copies restarts the history, which watches and open transactions need.
                kept = [it for it in replies if not re.search("watch|&revision=|transactions:|open-", it[0][0])]
                self.check_replies(node, json.loads(json.dumps(kept), object_hook=without_revisions))
            self.doCleanups()

    def test_backups_give_the_released_replies(self):
        for fixture in FIXTURES:
            with self.subTest(fixture):
                old, node = self.unpacked(fixture)[0].folder, add_ports(self.cluster(1))
                self.pawld("restore", "--into", node.data, old / "pawl.backup")
                self.assertIn("feature level: 6", self.pawld("inspect", node.data))
                start(node)
                support.wait_for(lambda it=node: '"session"' not in json.dumps(call(it, "GET /v1/keys?limit=1000")),
                                 "the keys of fenced sessions to go")
                self.check_replies(node, json.loads((old / "restored.json").read_text(), object_hook=without_revisions))
            self.doCleanups()


if __name__ == "__main__":
    support.main()
