"""Data directories and backups of the store give the replies that their own release gave (make_store_fixtures.py)."""

import itertools
import re
import shutil

import archive
import support
from store_fixture import WRONG_CLOCK, add_ports, at_time_of_writing, call, released_fields, start


class ReleasedStore(support.Test):
    maxDiff = None

    def check(self, kind: str, finalize: bool = False) -> None:
        fixtures = sorted(archive.FIXTURES.glob(f"format*-{kind}.tar.xz"))
        self.assertTrue(fixtures)
        for fixture in fixtures:
            cluster = self.cluster(1)
            node = add_ports(cluster)
            replies = archive.unpack(fixture.name.removesuffix(".tar.xz"), cluster.folder)
            environment = None
            if kind == "backup":
                self.pawld("restore", "--into", node.data, cluster.folder / "pawl.backup")
            elif WRONG_CLOCK.exists():
                cluster.use_storage(kind)
                environment = at_time_of_writing(cluster.folder)
                self.migrate_if_refused(node)
            else:
                self.skipTest("needs wrong_clock.so")
            start(node, env=environment)
            if finalize:
                done = cluster.ask("--timeout", "50", "upgrade", "finalize")
                self.assertEqual(done.returncode, 0, done)
                support.stop(node)
                start(node, env=environment)
            if kind == "backup":
                # A restore fences sessions, and the release answered just before it deleted their keys.
                support.wait_for(lambda node=node: support.ask(node, "EXISTS stored/owned") == 0, "a key stays")
                for _, released in replies:
                    if "entries" in released:
                        released["entries"] = [it for it in released["entries"] if "session" not in it]
            for request, released in replies:
                with self.subTest(fixture=fixture.name, request=request[0]):
                    status, reply = call(node, *request)
                    self.assertEqual(status, 200, reply)
                    if kind == "backup" and request[0] == "POST /v3/lease/timetolive":
                        # The release reported a lease whose keys it had deleted; a restore revokes it.
                        self.assertEqual(reply["TTL"], "-1")
                    else:
                        self.assertEqual(released_fields(reply, released), released)

    def test_replay_gives_the_released_state_hashes(self) -> None:
        """Otherwise replicas of two versions would diverge."""
        kinds = "rocksdb", "sqlite", "suspended"
        for fixture in (it for kind in kinds for it in archive.FIXTURES.glob(f"*-{kind}.tar.xz")):
            directory = self.directory()
            archive.unpack(fixture.name.removesuffix(".tar.xz"), directory)
            reports = self.pawld("inspect", directory / "node-1"), (directory / "inspect.txt").read_text()
            hashes, released = (re.findall(r"digest ([0-9a-f]{32})", report) for report in reports)
            self.assertTrue(released)
            self.assertEqual(hashes, released, fixture.name)

    def test_rocksdb(self) -> None:
        self.check("rocksdb")

    def test_sqlite(self) -> None:
        self.check("sqlite")

    def test_backup(self) -> None:
        self.check("backup")

    def test_export(self) -> None:
        for fixture in "format10-export", "format11-export", "format12-export":
            cluster = self.cluster(1)
            node = add_ports(cluster)
            replies = archive.unpack(fixture, cluster.folder)
            start(node)
            done = cluster.ask("--timeout", "50", "import", str(cluster.folder / "export.jsonl"), "--skip", "10")
            self.assertEqual(done.returncode, 0, done)
            for request, released in replies:
                self.assertEqual(released_fields(call(node, *request)[1], released), released)

    def test_suspensions_stay_in_force_until_they_are_ended(self) -> None:
        fixtures = "format9-suspended", "format10-suspended", "format11-suspended", "format12-suspended"
        for fixture, source in itertools.product(fixtures, ("directory", "backup")):
            cluster = self.cluster(1)
            node = add_ports(cluster)
            replies = archive.unpack(fixture, cluster.folder)
            if source == "backup":
                shutil.rmtree(node.data)
                self.pawld("restore", "--into", node.data, cluster.folder / "pawl.backup")
            self.migrate_if_refused(node)
            start(node)
            for request, (status, released) in replies:
                with self.subTest(fixture=fixture, source=source, request=request[0]):
                    got, reply = call(node, *request)
                    self.assertEqual((got, reply.get("code")), (status, released["code"]))
            for words in "sequence numbers 500", "new-sequences new-spaces sequential-keys streams locks":
                done = cluster.ask("resume", *words.split())
                self.assertEqual(done.returncode, 0, done)
            self.assertEqual([call(node, *request)[0] for request, _ in replies], [200] * len(replies))

    def test_migration_completes_a_stuck_transaction(self) -> None:
        for ending in "killed", "stopped":
            cluster = self.cluster(1)
            node = add_ports(cluster)
            archive.unpack(f"format8-stuck-hold-{ending}", cluster.folder)
            self.migrate_if_refused(node)
            node.start()
            self.assertEqual(support.ask(node, "GET a"), "new")
            self.assertEqual(support.ask(node, "GET b"), "6")
            support.wait_for(lambda node=node: re.search("transaction that was stuck.*keys=b", node.log_tail(1000)),
                             "the keys were not logged")
            support.stop(node)

    def test_after_finalization(self) -> None:
        self.check("rocksdb", finalize=True)


if __name__ == "__main__":
    support.main()
