"""No number repeats after the loss of files or of a member's disk, and the cluster serves again."""

import json
import shutil
import subprocess

import support
from backup_test import MIB, BackupTest
from support import BIN, ask, ask_once, flag, set_flag, wait_for, write


def fill(node):
    """Leaves a checkpoint, and a journal whose newest file alone has the last numbers."""
    write(node, "SEQ.RESERVE invoices 100 CREATE")
    for number in range(10):
        ask(node, f"SET filler{number} {'x' * MIB}")
    return support.fields(write(node, "SEQ.RESERVE invoices 400"))["last"]


def with_numbers(directory):
    return sorted(path for path in directory.glob("log/*") if b"invoices" in path.read_bytes())


class Quick(BackupTest):
    def wait_until_healthy(self, cluster):
        wait_for(lambda: json.loads(cluster.ask("health").stdout).get("failures_tolerated") == 1, "three voters")

    def test_a_member_rebuilds_without_its_newest_journal_file(self):
        cluster = self.started(3)
        first, second, third = cluster.nodes
        last = fill(first)
        self.wait_until_healthy(cluster)
        wait_for(lambda: len(with_numbers(second.data)) > 1, "the second node's journal")
        second.kill()
        with_numbers(second.data)[-1].unlink()
        second.start()
        wait_for((second.data / "damaged").exists, "the rebuild")
        self.wait_until_healthy(cluster)
        first.kill()
        self.assertEqual(write(third, "SEQ.NEXT invoices"), last + 1)

    def test_a_running_node_acknowledges_nothing_without_its_directory(self):
        node = self.started(1).nodes[0]
        self.assertEqual(ask(node, "INCR orders"), 1)
        # The node may create a file meanwhile, which makes one attempt fail.
        wait_for(lambda: shutil.rmtree(node.data, ignore_errors=True) or not node.data.exists(), "the deletion")
        self.assertNotEqual(ask_once(node, "INCR orders"), 2)
        self.assertEqual(node.process.wait(60), 74)
        self.assertIn("was deleted while the node was running", node.log_tail())

    def test_all_members_restart_after_a_replacement(self):
        for is_moved in False, True:
            with self.subTest(is_moved=is_moved):
                cluster = self.started(3, *([] if is_moved else ["--confirm", "always"]))
                third = cluster.nodes[2]
                write(third, "SEQ.NEXT orders CREATE")
                third.kill()
                shutil.rmtree(third.data)
                third.start()
                ask(third, "SEQ.LIST")
                self.wait_until_healthy(cluster)
                cluster.kill()
                for node in cluster.nodes if is_moved else ():
                    set_flag(node, "--data", shutil.copytree(flag(node, "--data"), self.directory() / "moved"))
                cluster.start()
                if is_moved:
                    wait_for(lambda: cluster.ask("init", "--force").returncode == 0, "the copies to be confirmed")
                self.assertEqual(write(third, "SEQ.NEXT orders"), 2)
                cluster.kill()


class Long(BackupTest):
    def test_one_node_refuses_or_has_everything(self):
        for storage in "rocksdb", "sqlite":
            node = self.started(1, "--storage", storage).nodes[0]
            last = fill(node)
            node.kill()
            (node.data / "reserve").unlink()
            # Each case starts on a copy.
            set_flag(node, "--confirm", "never")
            whole = node.data.rename(node.data.with_name("whole"))
            journal = [path.relative_to(whole) for path in with_numbers(whole)]
            self.assertGreater(len(journal), 1)
            losses = [[path.relative_to(whole)] for path in whole.rglob("*")] + [journal]
            for lost in losses:
                with self.subTest(storage=storage, lost=lost):
                    shutil.copytree(whole, node.data, ignore=lambda directory, names: [
                        it for it in names if (whole / directory / it).relative_to(whole) in lost])
                    inspected = subprocess.run([BIN / "pawld", "inspect", node.data], capture_output=True).returncode
                    node.start()
                    wait_for(lambda: not node.is_running() or ask_once(node, "SEQ.LIST") not in support.TRANSIENT,
                             "the start")
                    if node.is_running():
                        self.assertEqual(write(node, "SEQ.NEXT invoices"), last + 1)
                    else:
                        self.assertIn(node.process.returncode, (65, 74), node.log_tail())
                        self.assertIn(inspected, (65, 74))
                    self.assertFalse(node.is_running() and set(lost) & set(journal[-1:]))
                node.kill()
                shutil.rmtree(node.data)


if __name__ == "__main__":
    support.main()
