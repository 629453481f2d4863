"""A backup that is copied over a data directory is detected, whichever tool copies it."""

import os
import signal
import subprocess

import support
from support import ask, ask_once, stop, wait_for, write

COPIED = "moved or restored from a copy"
RESTORES = (
    "cp -a backup/. $DATA",
    "cp -r backup/. $DATA",
    "rsync -a --inplace --checksum backup/ $DATA",
    "rsync -a --inplace --checksum --delete backup/ $DATA",
    "rsync -a --checksum --delete backup/ $DATA",
    "tar -c -C backup . | tar -x -C $DATA",
    "tar -c -C backup . | tar -x --overwrite -C $DATA",
    "rm -r $DATA/log $DATA/rows $DATA/marks $DATA/LOCK && cp -a backup/. $DATA",
)
PARTIAL_RESTORES = ("cp -a backup/log backup/rows $DATA", "cp -r backup/log backup/rows $DATA")


def shell(node, command):
    subprocess.run(command, shell=True, check=True, cwd=node.data.parent, env=dict(os.environ, DATA=node.data.name))


def back_up(node):
    shell(node, "rsync -a --exclude reserve $DATA/ backup")


class Restore(support.Test):
    def node_ahead_of_its_backup(self, is_live_backup, is_killed):
        self.doCleanups()
        node = self.cluster(1).nodes[0]
        node.start()
        self.assertEqual(ask(node, "INCR orders"), 1)
        support.cause_checkpoint(node)
        if is_live_backup:
            node.process.send_signal(signal.SIGSTOP)
            back_up(node)
            node.process.send_signal(signal.SIGCONT)
        else:
            stop(node)
            back_up(node)
            node.start()
        self.assertEqual(ask(node, "INCRBY orders 100"), 101)
        support.cause_checkpoint(node)
        node.kill() if is_killed else stop(node)
        self.assertNotIn(COPIED, node.log_path.read_text())
        return node

    def test_a_single_node_refuses_to_start_until_the_operator_decides(self):
        cases = [(restore, is_live, not is_live) for restore in RESTORES for is_live in (False, True)]
        cases += [(restore, False, is_killed) for restore in PARTIAL_RESTORES for is_killed in (False, True)]
        for restore, is_live_backup, is_killed in cases:
            with self.subTest(restore=restore, is_live_backup=is_live_backup, is_killed=is_killed):
                node = self.node_ahead_of_its_backup(is_live_backup, is_killed)
                shell(node, restore)
                for _ in range(2):
                    self.assertIn("pawld recover --stale", self.pawld(*node.command[1:], status=65))
                for confirm, value in (("never", 2), (None, 3)):
                    support.set_flag(node, "--confirm", confirm)
                    node.start()
                    self.assertEqual(ask(node, "INCR orders"), value)
                    stop(node)

    def test_the_only_voter_refuses_to_start_although_it_has_a_learner(self):
        cluster = self.cluster(2)
        voter, learner = cluster.nodes
        for node in cluster.nodes:
            support.set_flag(node, "--members", None)
        voter.command.append("--alone")
        support.set_flag(learner, "--join", support.flag(voter, "--peer"))
        cluster.start()
        wait_for(lambda: cluster.ask("member", "add", "2").returncode == 0, "the learner to join")
        stop(voter)
        back_up(voter)
        voter.start()
        self.assertEqual(ask(voter, "INCR orders"), 1)
        stop(voter)
        shell(voter, RESTORES[0])
        self.assertIn("no other voter", self.pawld(*voter.command[1:], status=65))

    def test_timestamps_reveal_a_restore_that_leaves_the_marks_valid(self):
        for restore in RESTORES[:4]:
            with self.subTest(restore=restore):
                node = self.node_ahead_of_its_backup(is_live_backup=True, is_killed=True)
                shell(node, restore)
                # The others keep the modification times, and leave what chown leaves.
                if restore.startswith("cp -r"):
                    self.pawld(*node.command[1:], status=65)
                    continue
                node.start()
                ask(node, "GET orders")
                stop(node)
                self.assertIn(COPIED, node.log_path.read_text())

    def test_crashes_renames_and_chmod_are_not_taken_for_a_restore(self):
        node = self.node_ahead_of_its_backup(False, False)
        shell(node, "chmod -R g+r $DATA && mv $DATA elsewhere && mv elsewhere $DATA")
        for value in (102, 103, 104):
            node.start()
            self.assertEqual(ask(node, "INCR orders"), value)
            node.kill()
        self.assertNotIn(COPIED, node.log_path.read_text())

    def test_a_restored_member_forms_no_majority_with_one_that_is_behind(self):
        for restore in (RESTORES[0], "rsync -a --inplace --delete backup/ $DATA", RESTORES[5], PARTIAL_RESTORES[0]):
            with self.subTest(restore=restore):
                self.doCleanups()
                cluster = self.cluster(3)
                witness, restored, behind = cluster.nodes
                cluster.start()
                for node in cluster.nodes:
                    write(node, "SEQ.NEXT orders CREATE")
                stop(restored)
                back_up(restored)
                # rsync compares modification times in whole seconds.
                shell(restored, "find backup -type f ! -name IDENTITY -exec touch -d '1 hour ago' {} +")
                behind.kill()
                restored.start()
                self.assertEqual(support.fields(write(witness, "SEQ.RESERVE orders 100"))["last"], 103)
                cluster.kill()
                shell(restored, restore)
                restored.start()
                behind.start()
                wait_for(lambda: COPIED in restored.log_path.read_text(), "the restore to be detected")
                wait_for(lambda: ask_once(behind, "PING") == "-LOADING", "the node to report that it has no leader")
                self.assertIn(ask_once(behind, "SEQ.NEXT orders KEY next", 2), support.TRANSIENT)
                if restore == RESTORES[0]:
                    restored.kill()
                    new = self.directory() / "new"
                    self.assertIn("SUSPENDED", self.pawld("recover", "--into", new, restored.data, witness.data))
                    restored.start()
                witness.start()
                self.assertEqual(ask(restored, "SEQ.NEXT orders KEY next"), 104)


if __name__ == "__main__":
    support.main()
