"""Runs the tests of one of CPython's test modules, each in a process of its own, and prints a line for each.

Usage: cpython_runner.py MODULE. The file `selection` holds "only" or "except", and then the IDs of tests.
"""

import os
import signal
import sys
import time
import unittest

from test import support

TIMEOUT_SECONDS = 120


def tests_in(suite):
    for test in suite:
        yield from tests_in(test) if isinstance(test, unittest.TestSuite) else [test]


def run_here(test, report):
    os.setpgrp()
    signal.pthread_sigmask(signal.SIG_SETMASK, [])
    for stream in (1, 2):
        os.dup2(null := os.open(os.devnull, os.O_WRONLY), stream)
        os.close(null)
    result = unittest.TestResult()
    unittest.TestSuite([test]).run(result)
    reasons = [text.strip() for _, text in result.errors + result.failures + result.skipped]
    with open(report, "w", errors="replace") as file:
        file.write("failed " + ascii(reasons[0][-200:].splitlines()[-2:]) if reasons else "passed")


def outcome_of(test):
    report = os.path.abspath("report")
    with open(report, "w") as file:
        file.write("failed without a result")
    if (child := os.fork()) == 0:
        try:
            run_here(test, report)
        finally:
            os._exit(0)
    while not os.waitid(os.P_PID, child, os.WEXITED | os.WNOHANG | os.WNOWAIT):
        if not signal.sigtimedwait([signal.SIGCHLD], TIMEOUT_SECONDS):
            break
    os.killpg(child, signal.SIGKILL)
    os.waitpid(child, 0)
    with open(report) as file:
        return file.read()


def main():
    # Leaves out the tests that need much time or space. The network is simulated, or has only loopback.
    support.use_resources = ["network"]
    with open("selection") as file:
        mode, *listed = file.read().split()
    tests = list(tests_in(unittest.defaultTestLoader.loadTestsFromName(sys.argv[1])))
    signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGCHLD])
    for test in tests:
        if (test.id() in listed) == (mode == "only"):
            print("BEGIN", test.id(), flush=True)
            time.sleep(0.002)
            print("END", test.id(), outcome_of(test), flush=True)
    print("ALL DONE", flush=True)


main()
