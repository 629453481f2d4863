#!/usr/bin/python3
"""Tests client libraries against real nodes: first single cases, then a campaign of leader kills and lost responses."""

import argparse
import concurrent.futures
import contextlib
import pathlib
import shutil
import signal
import sys
import tempfile
import time
import unittest

from campaign import Campaign
from data_cases import Keys, Sequences, Watches
from drivers import add_arguments, make_cluster, start_drivers, wait_until_healthy
from lock_cases import Locks
from proxy import Network
from retry_cases import Retries
from secured_cases import Secured, SecuredNode

# Those that wait longest come first.
CASES = (Watches, Locks, Secured, Retries, Keys, Sequences)
CONCURRENT_CASES = 32


class Servers:
    def __init__(self, options, directory, cleanup):
        self.cluster = make_cluster(options, directory / "default", 3, cleanup)
        self.cluster.start()
        self.secured = SecuredNode(make_cluster(options, directory / "secured", 1, cleanup))
        self.network = Network()
        wait_until_healthy(self.cluster)


def passes(case):
    began, result = time.monotonic(), unittest.TestResult()
    case.run(result)
    verdict = "ok" if result.wasSuccessful() else "FAILED"
    traces = "".join(trace for _, trace in result.failures + result.errors)
    print(f"{verdict} {case.name.rstrip('.')} ({time.monotonic() - began:.1f} s)\n{traces}", end="", flush=True)
    return result.wasSuccessful()


def run(options, directory, cleanup):
    """Returns the names of the failed cases. A failed campaign raises an exception."""
    pool = cleanup.enter_context(concurrent.futures.ThreadPoolExecutor(CONCURRENT_CASES))
    servers = Servers(options, directory, cleanup)
    drivers = start_drivers(options, servers.cluster, cleanup)
    cases = [kind(method, driver, servers) for kind, method in options.cases for driver in drivers]
    failed = [case.name.rstrip(".") for case, passed in zip(cases, pool.map(passes, cases)) if not passed]
    print(f"{len(cases) - len(failed)} of {len(cases)} cases passed", flush=True)
    if options.campaign:
        campaign = Campaign(drivers, servers, cleanup)
        campaign.run(options.kills)
        campaign.verify(options.bin / "pawl-check")
    return failed


def parse_options():
    parser = argparse.ArgumentParser(description=__doc__)
    add_arguments(parser)
    parser.add_argument("--only", default="", metavar="TEXT", help="a part of the cases' names, or `campaign`")
    parser.add_argument("--kills", type=int, default=2, help="leader kills in the campaign (2)")
    options = parser.parse_args()
    options.cases = [(kind, method) for kind in CASES for method in unittest.TestLoader().getTestCaseNames(kind)
                     if options.only in method]
    options.campaign = options.only in ("", "campaign")
    if not options.cases and not options.campaign:
        parser.error(f"no case has {options.only!r} in its name")
    return options


def main():
    options = parse_options()
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))
    directory = pathlib.Path(tempfile.mkdtemp(prefix="pawl-conformance-"))
    print(f"logs and histories, kept after a failure: {directory}", flush=True)
    with contextlib.ExitStack() as cleanup:
        failed = run(options, directory, cleanup)
    if failed:
        sys.exit(f"conformance: FAILED: {' '.join(failed)}")
    shutil.rmtree(directory)
    print("conformance: passed")


if __name__ == "__main__":
    main()
