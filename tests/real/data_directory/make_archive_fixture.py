"""Writes the fixture of the archive's format. Usage: make_archive_fixture.py BIN_DIR

Run it once for each new version of the format, under a new name.
"""

import archive
import support
from continuous_backup_test import Archiver, ArchiveTest, now
from support import ask


class Fixture(ArchiveTest):
    def test_write(self):
        files, expected = {}, {}
        for groups in "1", "3":
            cluster = self.started(1, "--groups", groups)
            [node] = cluster.nodes
            ask(node, "SET based yes")
            archiver = Archiver(self, cluster)
            for command in "SET a old", "INCRBY invoices 5":
                ask(node, command)
            archiver.stop()
            moment = now()
            archiver.start()
            for command in "SET a new", "DEL based", "INCR invoices":
                ask(node, command)
            archiver.stop()
            expected[groups] = {"moment": moment, "then": {"based": "yes", "a": "old", "invoices": 5},
                                "end": {"a": "new", "invoices": 6}}
            for path in archiver.files("base") + archiver.files("segment"):
                files[f"{groups}/{path.relative_to(archiver.directory)}"] = path.read_bytes()
        archive.pack("archive1", files, expected)


if __name__ == "__main__":
    support.main()
