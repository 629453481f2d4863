"""A restore or recovery that fails never leaves a directory that starts as an empty cluster."""

import itertools
import resource
import signal
import subprocess

import support
from backup_test import BackupTest
from support import BIN, ask, set_flag


def limit_file_size():
    signal.signal(signal.SIGXFSZ, signal.SIG_IGN)
    resource.setrlimit(resource.RLIMIT_FSIZE, (1 << 20,) * 2)


def run_pawld(*words, **options):
    return subprocess.run([BIN / "pawld", *words], capture_output=True, text=True, timeout=120, **options)


class Quick(BackupTest):
    def test_it_refuses_to_start_until_a_second_run_has_succeeded(self):
        old = self.started(1).nodes[0]
        ask(old, "SET customer anna")
        self.pawl(old, "backup", self.file)
        old.kill()
        sources = {"restore": self.file, "recover": old.data}
        for (command, source), storage in itertools.product(sources.items(), ("rocksdb", "sqlite")):
            with self.subTest(command=command, storage=storage):
                node = self.cluster(1).nodes[0]
                words = command, "--into", node.data, "--storage", storage, source
                failed = run_pawld(*words, preexec_fn=limit_file_size)
                self.assertNotEqual(failed.returncode, 0)
                self.assertIn("run this command again", failed.stderr)
                set_flag(node, "--members", None)
                node.command += ["--storage", storage]
                for refused in run_pawld(*node.command[1:]), run_pawld("inspect", node.data):
                    self.assertEqual(refused.returncode, 65, refused.stderr)
                    self.assertIn("has not finished", refused.stderr)
                self.assertEqual(run_pawld(*words).returncode, 0)
                # A directory with data is never replaced.
                self.assertEqual(run_pawld(*words).returncode, 65)
                node.start()
                self.assertEqual(ask(node, "GET customer"), "anna")
                node.kill()


if __name__ == "__main__":
    support.main()
