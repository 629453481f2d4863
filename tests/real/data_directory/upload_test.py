"""A backup counts as stored only once its upload command has succeeded, and rotation reaches the copies."""

import datetime
import http.client
import json
import os
import shutil
import signal
import subprocess
import sys
import time

import support
from backup_test import BackupTest, Load
from continuous_backup_test import Archiver
from support import BIN, ask, metric, nodes, serve_metrics, set_flag, wait_for

STORED_AT = "pawl_last_backup_timestamp_seconds"
COPY, DELETE = 'cp "$PAWL_BACKUP_FILE" "$REMOTE"', 'rm -f "$REMOTE/$PAWL_BACKUP_NAME"'


def names_in(directory):
    return sorted(it.name for it in directory.glob("*.backup"))


class Uploads(BackupTest):
    def setUp(self):
        super().setUp()
        cluster = self.cluster(1)
        [self.node] = cluster.nodes
        serve_metrics(self.node)
        cluster.start()
        self.assertEqual(ask(self.node, "SET a 1"), "OK")
        # The path reaches the commands as text.
        self.local = self.directory() / "a $(false) 'b"
        self.local.mkdir()
        self.environment = dict(os.environ)

    def back_up(self, *flags, status=0):
        # Names count seconds.
        time.sleep(1 - time.time() % 1)
        return self.pawl(self.node, "backup", self.local, "--keep", 2, *flags, status=status, env=self.environment)


class Quick(Uploads):
    def setUp(self):
        super().setUp()
        self.remote = self.directory()
        self.environment["REMOTE"] = str(self.remote)

    def test_failed_uploads_do_not_count_and_displace_nothing(self):
        self.assertIn("upload command exited with 3", self.back_up("--upload", "exit 3", status=74))
        self.assertEqual(metric(self.node, STORED_AT), 0)

        self.environment.update(PAWL_BACKUP_UPLOAD=COPY, PAWL_BACKUP_PRUNE=DELETE)
        self.assertIn("saved and uploaded", self.back_up())
        uploaded, stored_at = names_in(self.remote), metric(self.node, STORED_AT)
        self.assertGreater(stored_at, 0)
        self.assertEqual(names_in(self.local / "pending"), [])

        for command, reason in ("false", "exited with 1"), ("kill -9 $$", "signal 9"):
            self.assertIn(reason, self.back_up("--upload", command, status=74))
            self.assertEqual((names_in(self.local), names_in(self.remote)), (uploaded, uploaded))
            self.assertEqual(len(names_in(self.local / "pending")), 1)
        self.assertEqual(metric(self.node, STORED_AT), stored_at)

        self.back_up()
        self.assertIn("prune command exited with 1", self.back_up("--prune", "false", status=74))
        self.assertEqual(len(names_in(self.local)), 3)
        self.back_up()
        self.assertEqual(names_in(self.remote), names_in(self.local))
        self.assertEqual(len(names_in(self.remote)), 2)
        self.pawld("restore", "--check", self.remote / names_in(self.remote)[0])

    def test_signal_ends_the_upload(self):
        began = self.remote / "began"
        command = [BIN / "pawl", "--endpoints", self.node.grpc, "backup", self.file, "--upload",
                   'trap "exit 0" TERM; touch "$REMOTE/began"; sleep 600']
        with subprocess.Popen(command, env=self.environment, stderr=subprocess.PIPE, text=True) as backup:
            wait_for(began.exists, "the upload")
            backup.terminate()
            self.assertIn("does not count as stored", backup.communicate(timeout=60)[1])
        self.assertEqual(backup.returncode, 128 + signal.SIGTERM)
        self.assertEqual(metric(self.node, STORED_AT), 0)

    def test_misuse(self):
        for words, error in ((("-", "--upload", "true"), "not standard output"),
                             ((self.file, "--upload", " "), "needs a command"),
                             ((self.file, "--upload", "true", "--prune", "true"), "needs --upload and --keep"),
                             ((self.local, "--keep", 1, "--prune", "true"), "needs --upload and --keep")):
            with self.subTest(words):
                self.assertIn(error, self.pawl(self.node, "backup", *words, status=64))


class Long(Uploads):
    """The manual's commands, against MinIO."""

    def start_minio(self):
        port, console_port = nodes.free_ports(2)
        settings = {"TYPE": "s3", "PROVIDER": "Minio", "ENDPOINT": f"http://{nodes.LOOPBACK}:{port}",
                    "ACCESS_KEY_ID": "operator", "SECRET_ACCESS_KEY": "a-test-secret"}
        self.environment.update({f"RCLONE_CONFIG_STORE_{name}": value for name, value in settings.items()},
                                RCLONE_CONFIG="/dev/null", RCLONE_RETRIES="1", RCLONE_LOW_LEVEL_RETRIES="1")
        self.environment.pop("AWS_CA_BUNDLE", None)
        minio = nodes.start(["minio", "server", "--quiet", "--address", f"{nodes.LOOPBACK}:{port}", "--console-address",
                             f"{nodes.LOOPBACK}:{console_port}", "--certs-dir", self.directory(), self.directory()],
                            env=dict(os.environ, MINIO_ROOT_USER="operator", MINIO_ROOT_PASSWORD="a-test-secret",
                                     MINIO_UPDATE="off", MINIO_BROWSER="off"), stdout=subprocess.DEVNULL)
        self.addCleanup(minio.wait)
        self.addCleanup(minio.kill)

        def is_ready():
            try:
                connection = http.client.HTTPConnection(nodes.LOOPBACK, port, timeout=5)
                connection.request("GET", "/minio/health/cluster")
                return connection.getresponse().status == 200
            except OSError:
                return False
        wait_for(is_ready, "MinIO")
        return minio

    def shell(self, command):
        return subprocess.run(command, shell=True, check=True, env=self.environment, stdout=subprocess.PIPE,
                              text=True, timeout=120).stdout

    def test_backup_goes_to_the_bucket_and_back(self):
        minio = self.start_minio()
        self.shell("rclone mkdir store:backups")
        flags = ("--upload", 'rclone copy "$PAWL_BACKUP_FILE" store:backups/pawl',
                 "--prune", 'rclone delete store:backups/pawl --include "/$PAWL_BACKUP_NAME"')
        # This one has no copy when it is rotated out.
        self.back_up()
        for value in 2, 3, 4:
            ask(self.node, f"SET a {value}")
            self.back_up(*flags)
        self.assertEqual(self.shell("rclone lsf store:backups/pawl").split(), names_in(self.local))
        self.assertEqual(len(names_in(self.local)), 2)

        [restored] = self.cluster(1).nodes
        self.shell('newest=$(rclone lsf store:backups/pawl | sort | tail -n 1)\n'
                   f'rclone cat "store:backups/pawl/$newest" | {BIN}/pawld restore --into {restored.data} -')
        set_flag(restored, "--members", None)
        restored.start()
        self.assertEqual(ask(restored, "GET a"), "4")

        stored_at = metric(self.node, STORED_AT)
        minio.kill()
        self.assertIn("does not count as stored", self.back_up(*flags, status=74))
        self.assertEqual(metric(self.node, STORED_AT), stored_at)

    def test_all_nodes_are_lost_and_the_bucket_remains(self):
        self.start_minio()
        self.shell("rclone mkdir store:backups")
        for groups in 1, 16:
            with self.subTest(groups=groups):
                self.lose_everything(groups, f"store:backups/{groups}")

    def lose_everything(self, groups, bucket):
        cluster = self.started(3, "--groups", str(groups))
        archiver = Archiver(self, cluster, "--upload", f'rclone copy "$PAWL_BACKUP_FILE" {bucket}',
                            env=self.environment)
        # Each pair is a time, and a number that had been issued by then.
        issued = []
        with Load(cluster).running() as load:
            load.advance()
            while self.shell(f"rclone lsf {bucket} || true").count(".segment") < 4:
                issued.append((time.time(), load.numbers[-1]))
                time.sleep(0.5)
            time.sleep(5)
            archiver.kill()
            lost_at = time.time()
        cluster.kill()
        for directory in archiver.directory, *(it.data for it in cluster.nodes):
            shutil.rmtree(directory)

        fetched = self.directory()
        self.shell(f"rclone copy {bucket} {fetched}")
        node = self.restored(fetched)
        self.assert_balanced(node)
        status = json.loads(self.pawl(node, "--format", "json", "resume"))
        complete_until = datetime.datetime.fromisoformat(status["archive_complete_until"]).timestamp()
        [last_known] = [it["last_known"] for it in status["sequences"]]
        self.assertGreaterEqual(last_known, max(number for at, number in issued if at < complete_until - 0.5))
        # The fourth segment was seen in the bucket, so one period of ten seconds bounds what can be missing before it.
        self.assertGreater(complete_until, issued[-1][0] - 10)
        print(f"{groups} groups: the last {lost_at - complete_until:.1f} s were lost")


if __name__ == "__main__":
    if "Long" in sys.argv and not (shutil.which("minio") and shutil.which("rclone")):
        print("skipped: needs minio and rclone")
        sys.exit(77)
    support.main()
