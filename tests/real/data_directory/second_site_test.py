"""A cluster that was restored at other addresses keeps the old one from issuing numbers again."""

import contextlib
import http.client
import itertools
import json
import shutil
import signal

import support
from backup_test import BackupTest
from support import ask, ask_once, flag, set_flag, wait_for, write


def next_over_rest(node, mark=None):
    """Returns the status, and the mark of the response."""
    with contextlib.closing(http.client.HTTPConnection(node.rest, timeout=60)) as connection:
        connection.request("POST", "/v1/sequences/invoices:next", headers={"Pawl-Mark": mark} if mark else {})
        response = connection.getresponse()
        return response.status, response.headers["Pawl-Mark"]


class Sites(BackupTest):
    def site(self, size):
        cluster = self.cluster(size)
        for node in cluster.nodes:
            node.serve_rest()
        return cluster

    def first_site(self, size, *flags):
        cluster = self.site(size)
        for node in cluster.nodes:
            node.command += flags
        cluster.start()
        self.assertEqual(write(cluster.nodes[0], "SEQ.NEXT invoices CREATE"), 1)
        return cluster

    def back_up(self, cluster):
        self.pawl(cluster.nodes[0], "backup", self.file)
        return self.file

    def next_site(self, size, command, *words):
        cluster = self.site(size)
        first = cluster.nodes[0]
        self.pawld(command, "--into", first.data, "--members", flag(first, "--members"), "--skip", 1000, *words)
        cluster.start()
        wait_for(lambda: cluster.ask("health").returncode == 0, "the new cluster")
        return cluster

    def warnings(self, cluster):
        done = cluster.ask("health")
        self.assertEqual(done.returncode, 0, done.stdout)
        return [it for it in json.loads(done.stdout)["warnings"] if "old nodes" in it]

    def assert_replaced(self, cluster):
        for node in cluster.nodes:
            wait_for(lambda: "was replaced" in node.log_path.read_text(), "the old node to yield")
            self.assertEqual(ask_once(node, "SEQ.NEXT invoices"), "-NOTLEADER")
            self.assertEqual(next_over_rest(node), (503, None))

    def check_power_returns(self, size, command, *flags):
        old = self.first_site(size, *flags)
        source = self.back_up(old)
        old.kill()
        if command == "recover":
            source = shutil.copytree(old.nodes[0].data, self.directory() / "copy")
        new = self.next_site(size, command, source)
        self.assertRegex(self.warnings(new)[0], f"{flag(old.nodes[0], '--peer')}.*run `pawl takeover`")
        self.assertIn("keeps calling", self.pawl(new.nodes[-1], "takeover"))
        new.kill()
        new.start()
        wait_for(lambda: new.ask("health").returncode == 0, "the restart")
        self.assertIn("keeps calling", self.warnings(new)[0])

        old.start()
        self.assert_replaced(old)
        wait_for(lambda: self.warnings(new) == [], "the warning to end")
        self.assertIn("still runs", self.pawl(old.nodes[0], "init", "--force", status=1))
        new.kill()
        old.kill()
        old.start()
        wait_for(lambda: "replaced" in old.ask("health").stdout, "the old nodes to restart")
        self.assert_replaced(old)

        # The old directories are intact.
        wait_for(lambda: old.ask("init", "--force").returncode == 0, "the old cluster to serve")
        self.assertEqual(write(old.nodes[0], "SEQ.NEXT invoices"), 2)


class Quick(Sites):
    def test_only_a_later_mark_of_the_same_family_is_refused(self):
        first, stranger = self.first_site(1), self.first_site(1)
        second = self.next_site(1, "restore", self.back_up(first))
        third = self.next_site(1, "restore", self.back_up(second))
        drill = self.next_site(1, "restore", "--drill", self.back_up(third))
        family = [it.nodes[0] for it in (first, second, third)]
        marks = [next_over_rest(node)[1] for node in family]
        self.assertEqual(marks, sorted(set(marks)))
        for (age, node), (mark_age, mark) in itertools.product(enumerate(family), enumerate(marks)):
            self.assertEqual(next_over_rest(node, mark), (503 if mark_age > age else 200, marks[age]))
        self.assertEqual(next_over_rest(stranger.nodes[0], marks[-1])[0], 200)
        self.assertEqual(next_over_rest(drill.nodes[0], marks[-1]), (200, None))
        # A client's word stops no node.
        for mark in None, "~", "9" * 20, marks[-1] + "0":
            self.assertEqual(next_over_rest(family[0], mark)[0], 200, mark)
        self.assertEqual(self.warnings(drill), [])
        for cluster in first, drill:
            self.assertIn("replaces no other", self.pawl(cluster.nodes[0], "takeover", "--force", status=1))

    def test_a_source_that_serves_is_stopped_only_by_force(self):
        old = self.first_site(1)
        [node] = self.next_site(1, "restore", self.back_up(old)).nodes
        self.assertIn("still serves", self.pawl(node, "takeover", status=1))
        self.assertEqual(ask(old.nodes[0], "SEQ.NEXT invoices"), 2)
        self.pawl(node, "takeover", "--force")
        self.assert_replaced(old)

    def test_the_old_site_yields_when_its_power_returns(self):
        self.check_power_returns(1, "restore")


class Long(Sites):
    def test_the_old_site_yields_when_its_power_returns(self):
        for row in (3, "restore"), (3, "recover", "--groups", "4"):
            with self.subTest(row):
                self.check_power_returns(*row)
            self.doCleanups()
            self.setUp()

    def test_a_frozen_source_may_still_serve(self):
        old = self.first_site(1)
        new = self.next_site(1, "restore", self.back_up(old))
        old.nodes[0].process.send_signal(signal.SIGSTOP)
        self.assertIn("does not respond", self.pawl(new.nodes[0], "takeover", status=1))
        old.kill()
        self.pawl(new.nodes[0], "takeover", "--forget")
        self.assertEqual(self.warnings(new), [])

    def test_a_restore_in_place_takes_the_configuration_of_years_ago(self):
        cluster = self.cluster(4)
        first, second, third, fourth = cluster.nodes

        def members(*nodes):
            return ",".join(f"{it.id}={flag(it, '--peer')}" for it in nodes)

        for node in first, second, third:
            set_flag(node, "--members", members(first, second, third))
        set_flag(fourth, "--members", None)
        set_flag(fourth, "--join", flag(first, "--peer"))
        cluster.start()
        self.assertEqual(ask(second, "SET mode fast"), "OK")
        self.pawl(second, "member", "replace", 3, 4)
        self.pawl(second, "backup", self.file)
        # The restored node has a stale --members in the first row, and a --join in the second.
        for nodes in (first, second, fourth), (fourth,):
            cluster.kill()
            for node in nodes:
                shutil.rmtree(node.data)
            self.pawld("restore", "--into", nodes[0].data, "--members", members(*nodes), self.file)
            for node in nodes:
                node.start()
            wait_for(lambda: cluster.ask("health").returncode == 0, "the restored cluster")
            self.assertEqual(ask(nodes[-1], "GET mode"), "fast")
            self.assertEqual(len(self.warnings(cluster)), len(nodes) == 1)


if __name__ == "__main__":
    support.main()
