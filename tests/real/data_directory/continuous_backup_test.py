"""`pawl backup --follow`, and what `pawld restore` and `pawl export` make of its archive."""

import datetime
import json
import re
import shutil
import signal
import subprocess
import tarfile
import time

import archive
import support
from backup_test import BackupTest, Load
from support import BIN, ask, metric, nodes, probe, serve_metrics, wait_for, write

LAG = "pawl_archive_lag_seconds"


def now():
    """A time that separates earlier writes from later ones."""
    time.sleep(0.01)
    text = datetime.datetime.now(datetime.UTC).strftime("%Y-%m-%dT%H:%M:%S.%fZ")
    time.sleep(0.01)
    return text


class Archiver:
    def __init__(self, test, cluster, *flags, directory=None, **options):
        self.directory = directory or test.directory() / "archive"
        self.log = test.directory() / "log"
        self.command = [BIN / "pawl", "--endpoints", cluster.endpoints, "backup", self.directory, "--follow", *flags]
        self.options = options
        test.addCleanup(self.kill)
        self.start()

    def start(self):
        announced = self.log.read_text().count("can be restored") if self.log.exists() else 0
        with self.log.open("a") as log:
            self.process = nodes.start(self.command, stderr=log, **self.options)
        self.wait_for_line("can be restored", announced + 1)

    def wait_for_line(self, text, count=1):
        def has_line():
            assert self.process.poll() is None, self.log.read_text()
            return self.log.read_text().count(text) >= count
        wait_for(has_line, text)

    def stop(self):
        self.process.terminate()
        assert self.process.wait(60) == 0, self.log.read_text()

    def kill(self):
        self.process.kill()
        self.process.wait()

    def files(self, kind):
        return sorted(self.directory.glob(f"*/*.{kind}"))


class ArchiveTest(BackupTest):
    def export(self, directory, *flags):
        done = subprocess.run([BIN / "pawl", "export", "", "--from", directory, *flags], capture_output=True, text=True,
                              timeout=120)
        self.assertEqual(done.returncode, 0, done.stderr)
        lines = map(json.loads, done.stdout.splitlines())
        return {it.get("key", it.get("sequence")): it.get("value", it.get("current")) for it in lines}

    def refusal(self, directory, *flags, status):
        into = self.directory() / "new"
        said = self.pawld("restore", "--into", into, *flags, directory, status=status)
        self.assertFalse(into.exists())
        return said


class Quick(ArchiveTest):
    def test_an_earlier_moment_repeats_no_number(self):
        cluster = self.started(1)
        [node] = cluster.nodes
        before_the_archive = now()
        archiver = Archiver(self, cluster)
        for command in "SET a old", "INCR invoices":
            ask(node, command)
        moment = now()
        for command in "SET a new", "INCRBY invoices 40", "INCRBY late 7", "INCRBY deleted 9", "DEL deleted":
            ask(node, command)
        token = write(node, "LOCK.ACQUIRE job 1000")
        archiver.stop()

        self.assertEqual(self.export(archiver.directory, "--as-of", moment), {"a": "old", "invoices": 1})
        self.assertEqual(self.export(archiver.directory), {"a": "new", "invoices": 41, "late": 7})
        self.assertIn("begins at", self.refusal(archiver.directory, "--until", before_the_archive, status=65))
        self.assertIn("last good moment", self.refusal(archiver.directory, "--until", now(), status=65))
        restored = self.restored(archiver.directory, "--until", moment)
        self.assertEqual(ask(restored, "GET a"), "old")
        status = json.loads(self.pawl(restored, "--format", "json", "resume"))
        self.assertEqual({it["name"]: it["last_known"] for it in status["sequences"]},
                         {"invoices": 41, "late": 7, "deleted": 9})
        self.assertGreater(status["archive_complete_until"], moment)
        self.pawl(restored, "resume", "locks")
        self.assertGreater(write(restored, "LOCK.ACQUIRE job 1000"), token)

    def test_a_deleted_sequence_comes_back_at_its_exact_value(self):
        for groups in 1, 4:
            with self.subTest(groups=groups):
                cluster = self.started(1, "--groups", str(groups))
                [node] = cluster.nodes
                archiver = Archiver(self, cluster)
                for command in "INCRBY invoices 830", "SET kept 1", "INCR invoices", "DEL invoices", "SET kept 2":
                    ask(node, command)
                archiver.stop()
                wait_for(lambda: re.search(r"undo_as_of=\d", node.log_tail()), "the log line")
                [as_of] = set(re.findall(r"undo_as_of=(\d+)", node.log_tail()))
                self.assertEqual(self.export(archiver.directory, "--as-of", as_of), {"invoices": 831, "kept": "1"})
                self.file.write_text(
                    self.pawl(node, "export", "invoices", "--as-of", as_of, "--from", archiver.directory))
                self.pawl(node, "import", self.file, "--skip", 0)
                self.assertEqual(ask(node, "INCR invoices"), 832)

    def test_damage_is_never_skipped(self):
        cluster = self.started(1)
        archiver = Archiver(self, cluster)
        for value in 1, 2, 3:
            ask(cluster.nodes[0], f"SET a {value}")
            archiver.stop()
            archiver.start()
        archiver.stop()
        self.assertEqual(len(archiver.files("base")), 1)
        self.assertRegex(self.pawld("restore", "--check", archiver.directory), r"intact\nIt covers \S+ to \S+\n$")
        segment = archiver.files("segment")[2]
        data = segment.read_bytes()
        damages = {"missing": None, "empty": b"", "short": data[:-3], "flipped": data[:30] + b"\xff\xff" + data[32:],
                   "replaced": archiver.files("segment")[1].read_bytes(),
                   "newer": data.replace(b"archive 1", b"archive 9")}
        for name, damaged in damages.items():
            with self.subTest(name):
                segment.unlink(missing_ok=True)
                if damaged is not None:
                    segment.write_bytes(damaged)
                self.assertIn(segment.name, self.pawld("restore", "--check", archiver.directory, status=74))
                said = self.refusal(archiver.directory, status=74)
                self.assertIn(segment.name, said)
                [last_good] = re.findall(r"last good moment is (\S+Z)", said)
                self.assertIn(self.export(archiver.directory, "--as-of", last_good)["a"], ("1", "2"))

    def test_clusters_are_kept_apart(self):
        directory = self.directory()
        for value in "first", "second":
            cluster = self.started(1)
            ask(cluster.nodes[0], f"SET a {value}")
            archiver = Archiver(self, cluster, "--keep", "1ms", directory=directory)
            self.assertIn("another archiver", self.pawl(cluster.nodes[0], "backup", directory, "--follow", status=75))
            archiver.stop()
        self.assertIn("several clusters", self.refusal(directory, status=65))
        self.assertEqual(sorted(self.export(it)["a"] for it in directory.iterdir()), ["first", "second"])

    def test_format_1_stays_readable(self):
        directory = self.directory()
        with tarfile.open(archive.FIXTURES / "archive1.tar.xz") as tar:
            tar.extractall(directory)
        for groups, expected in json.loads((directory / "replies.json").read_text()).items():
            with self.subTest(groups=groups):
                self.pawld("restore", "--check", directory / groups)
                self.assertEqual(self.export(directory / groups, "--as-of", expected["moment"]), expected["then"])
                self.assertEqual(self.export(directory / groups), expected["end"])
                self.assertEqual(ask(self.restored(directory / groups), "GET a"), expected["end"]["a"])

    def test_misuse(self):
        [node] = self.started(1).nodes
        self.pawl(node, "backup", self.file)
        for words, error in (((self.directory(), "--follow", "--keep", 48), "a time with a unit"),
                             (("-", "--follow"), "needs a directory"), ((self.file, "--follow"), "needs a directory")):
            with self.subTest(words):
                self.assertIn(error, self.pawl(node, "backup", *words, status=64))
        self.assertIn("needs the directory of an archive", self.refusal(self.file, "--until", now(), status=64))
        self.assertIn("has no archive", self.refusal(self.directory(), status=65))


class Long(ArchiveTest):
    def test_elections_restarts_and_kills_cost_no_base(self):
        for groups in 1, 16:
            with self.subTest(groups=groups):
                cluster = self.started(3, "--groups", str(groups))
                archiver = Archiver(self, cluster)
                numbers = []
                for node in cluster.nodes:
                    with Load(cluster).running() as load:
                        load.advance()
                        archiver.kill()
                        load.advance()
                    numbers += load.numbers
                    node.kill()
                    archiver.start()
                    node.start()
                    ask(node, "SEQ.LIST")
                archiver.stop()
                self.assertEqual(len(archiver.files("base")), 1, archiver.log.read_text())
                self.assertEqual(self.export(archiver.directory)["invoices"], numbers[-1])
                self.assert_balanced(self.restored(archiver.directory))

    def test_a_stopped_archiver_leaves_a_hole_and_slows_nobody(self):
        cluster = self.cluster(1)
        [node] = cluster.nodes
        node.command += ["--log-mb", "16"]
        serve_metrics(node)
        cluster.start()
        ask(node, "SEQ.LIST")
        self.assertEqual(metric(node, LAG), 0)
        archiver = Archiver(self, cluster)
        wait_for(lambda: metric(node, "pawl_last_backup_timestamp_seconds") > 0, "the report")
        archiver.process.send_signal(signal.SIGSTOP)
        with probe.Connection(node.resp, 60) as connection:
            for count in range(300):
                self.assertEqual(connection.ask("SET", "large", f"{count:0500000}"), "OK")
        inside = now()
        wait_for(lambda: metric(node, LAG) > 5, "the lag")
        archiver.process.send_signal(signal.SIGCONT)
        archiver.wait_for_line("it has a hole")
        archiver.wait_for_line("can be restored", 2)
        wait_for(lambda: metric(node, LAG) <= 5, "the end of the lag")
        archiver.stop()
        self.assertEqual(self.pawld("restore", "--check", archiver.directory).count("It covers"), 2)
        self.assertRegex(self.refusal(archiver.directory, "--until", inside, status=65), "hole.*last good moment")
        self.assertEqual(self.export(archiver.directory)["large"].lstrip("0"), "299")

    def test_retention_reaches_the_copies_and_breaks_no_chain(self):
        cluster = self.started(1)
        remote = self.directory()
        archiver = Archiver(self, cluster, "--keep", "5s", "--upload", f'cp "$PAWL_BACKUP_FILE" {remote}',
                            "--prune", f'rm -f "{remote}/$PAWL_BACKUP_NAME"')
        [first] = archiver.files("base")
        moments = []

        def first_base_has_expired():
            moments.append((ask(cluster.nodes[0], "INCR count"), now(), time.monotonic()))
            return not first.exists()
        wait_for(first_base_has_expired, "the deletion of the first base", 120)
        archiver.stop()
        self.assertEqual(sorted(it.name for it in remote.iterdir()),
                         sorted(it.name for it in archiver.files("base") + archiver.files("segment")))
        shutil.rmtree(archiver.directory)
        count, moment, _ = next(it for it in moments if it[2] > moments[-1][2] - 4)
        self.assertEqual(self.export(remote, "--as-of", moment), {"count": count})


if __name__ == "__main__":
    support.main()
