"""Signals and lease expiry for commands under `pawl lock` and `pawl elect`."""

import contextlib
import os
import pathlib
import signal
import subprocess
import sys
import unittest

from fixture import BIN, ClusterTest, wait_for

SERVICE = """
import signal, subprocess, sys
worker = subprocess.Popen(["cat"], stdin=subprocess.PIPE)
reloads = {signal.SIGHUP, signal.SIGUSR1, signal.SIGUSR2}
signal.pthread_sigmask(signal.SIG_BLOCK, reloads)
print("ready", flush=True)
for _ in reloads:
    print(signal.sigwait(reloads).name, flush=True)
worker.stdin.close()
sys.exit(worker.wait())
"""


class LockedCommand(ClusterTest):
    def setUp(self):
        self.endpoint = self.start(1).endpoints

    def spawn(self, *words, signals="--default-signal"):
        job = self.enterContext(subprocess.Popen(
            ["env", signals, BIN / "pawl", "--endpoints", self.endpoint, *words], text=True, process_group=0,
            stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.PIPE))

        def kill_job():
            with contextlib.suppress(ProcessLookupError):
                os.killpg(job.pid, signal.SIGKILL)

        self.addCleanup(kill_job)
        return job

    def test_the_command_inherits_signal_dispositions_and_mask(self):
        show = ["grep", "-E", "^Sig(Ign|Blk)", "/proc/self/status"]
        for signals in ("--default-signal", "--ignore-signal=HUP,INT,QUIT,TERM,PIPE,USR1", "--block-signal=HUP,USR1"):
            with self.subTest(signals):
                self.assertEqual(self.spawn("lock", "job", "--", *show, signals=signals).communicate(timeout=60)[0],
                                 subprocess.check_output(["env", signals, *show], text=True))

    def test_the_exit_code_survives_an_ignored_sigchld(self):
        job = self.spawn("lock", "job", "--", "sh", "-c", "exit 7", signals="--ignore-signal=CHLD")
        self.assertEqual(job.wait(30), 7)

    def test_nohup_protects_a_waiter_and_a_holder(self):
        self.pawl(self.endpoint, "lock", "job", "60s")
        job = self.spawn("elect", "job", "--", "sh", "-c", "echo ready; cat", signals="--ignore-signal=HUP")
        wait_for(lambda: "waits" in self.pawl(self.endpoint, "list-locks"), "the job does not wait")
        os.killpg(job.pid, signal.SIGHUP)
        self.pawl(self.endpoint, "unlock", "job", "--token", 1)
        self.assertEqual(job.stdout.readline(), "ready\n")
        os.killpg(job.pid, signal.SIGHUP)
        self.assertEqual((job.communicate("finished", 60)[0], job.returncode), ("finished", 0))

    def test_reload_signals_reach_the_command_and_spare_its_workers(self):
        job = self.spawn("elect", "job", "--", sys.executable, "-c", SERVICE)
        self.assertEqual(job.stdout.readline(), "ready\n")
        for reload in (signal.SIGHUP, signal.SIGUSR1, signal.SIGUSR2):
            job.send_signal(reload)
            self.assertEqual(job.stdout.readline(), reload.name + "\n")
        self.assertEqual(job.wait(60), 0)

    def test_sigterm_reaches_every_process(self):
        job = self.spawn("lock", "job", "--", "sh", "-c", "sleep 300 & echo ready; wait")
        self.assertEqual(job.stdout.readline(), "ready\n")
        job.terminate()
        self.assertEqual(job.wait(60), 128 + signal.SIGTERM)

    def test_the_command_is_gone_before_the_next_holder_starts_although_pawl_is_stopped(self):
        for send in (os.kill, os.killpg):
            with self.subTest(send.__name__):
                job = self.spawn("elect", "job", "2s", "--", "sh", "-c", "trap '' TERM; sleep 300 & echo $!; wait")
                worker = pathlib.Path("/proc", job.stdout.readline().strip())
                self.assertTrue(worker.exists())
                send(job.pid, signal.SIGSTOP)
                self.pawl(self.endpoint, "elect", "job", "--", "test", "!", "-e", worker)
                send(job.pid, signal.SIGCONT)
                self.assertIn("no longer held", job.communicate(timeout=60)[1])
                self.assertEqual(job.returncode, 75)

    def test_a_slow_supervisor_leaves_the_job_before_the_command_starts(self):
        # LeakSanitizer does not work in a traced process.
        done = subprocess.run(
            ["strace", "-f", "-o", os.devnull, "-E", "LSAN_OPTIONS=detect_leaks=0", "-e", "trace=setsid",
             "-e", "inject=setsid:delay_enter=500ms", BIN / "pawl", "--endpoints", self.endpoint,
             "lock", "job", "--", "sh", "-c", "cat /proc/$$/stat /proc/$PPID/stat"],
            capture_output=True, text=True, timeout=60)
        self.assertEqual(done.returncode, 0, done)
        command, supervisor = (int(line.split()[4]) for line in done.stdout.splitlines())
        self.assertEqual(command, os.getpgrp())
        self.assertNotEqual(supervisor, command)

    def test_a_broken_lock_is_reported_if_a_renewal_finds_it_just_after_the_command_has_ended(self):
        for verb in "lock", "elect":
            with self.subTest(verb):
                job = self.spawn(verb, verb, "12s", "--", "sh", "-c", "echo $PPID $PAWL_LOCK_TOKEN; cat")
                supervisor, token = job.stdout.readline().split()
                # The supervisor's exit lasts until after the first renewal.
                delay = ["strace", "-p", supervisor, "-e", "exit_group", "-e", "inject=exit_group:delay_enter=4500ms"]
                with subprocess.Popen(delay, stderr=subprocess.PIPE, text=True) as tracer:
                    if "attached" not in tracer.stderr.readline():
                        self.skipTest("strace cannot attach to a process")
                    self.pawl(self.endpoint, "unlock", verb, "--token", token)
                    job.communicate(timeout=60)
                self.assertEqual(job.returncode, 75)

    def test_the_command_gets_sigterm_first_although_pawl_is_stopped(self):
        job = self.spawn("lock", "job", "3s", "--", "sh", "-c", "trap 'echo bye' TERM; sleep 20 & echo ready; wait")
        self.assertEqual(job.stdout.readline(), "ready\n")
        job.send_signal(signal.SIGSTOP)
        self.pawl(self.endpoint, "elect", "job", "--", "true")
        job.send_signal(signal.SIGCONT)
        self.assertEqual((job.communicate(timeout=60)[0], job.returncode), ("bye\n", 75))


if __name__ == "__main__":
    unittest.main()
