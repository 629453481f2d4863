#!/usr/bin/python3
"""Tests client libraries against real nodes: first single cases, then a campaign of leader kills and lost responses."""

import argparse
import concurrent.futures
import contextlib
import itertools
import pathlib
import shutil
import signal
import sys
import tempfile
import threading
import time
import unittest

from campaign import Campaign
from contract_cases import Contract
from data_cases import Keys, Sequences, Watches
from drivers import add_arguments, make_cluster, nodes, start_drivers, wait_until_healthy
from host_names import HostNames
from lock_cases import Locks
from outage_cases import Outages
from process_cases import DAY_S, Processes, start_shifted
from proxy import Network
from recipe_cases import Recipes
from retry_cases import Retries
from scope_cases import Scopes
from second_site_cases import SecondSite, Sites
from secured_cases import Secured, SecuredNode
from transaction_cases import Transactions

# Those that wait longest come first.
CASES = (Outages, Contract, Scopes, Processes, Recipes, Watches, Locks, Secured, Sites, Retries, Transactions, Keys,
         Sequences)
# The CLI has only the contract and scopes, and C++ has no recipes.
KINDS = {"cli": {Contract, Scopes}, "cpp": set(CASES) - {Recipes}}
ALSO_FOR_CLI = {"test_transaction_costs_its_size"}
# The cases that a library or its driver does not support. They are reported as skipped.
UNSUPPORTED = {
    # .NET cannot send HTTP/2 through a proxy without TLS.
    "dotnet-grpc": {"proxy_is_used_on_request"},
}
SLOW = {"test_clock_behind_does_not_stop_writes", "test_mirror_misses_no_write_during_its_listing",
        "test_standby_and_mirror_outlast_a_change_of_credentials", "test_contract_release_after_a_change_of_password",
        "test_contract_renewal_refused_for_good", "test_contract_lock_on_a_name_with_a_frozen_address"}
# These count retries or connections, or wait for password hashes. So they run after the others, which keep this process
# and the nodes busy.
ALONE = {"test_first_retries_are_fast", "test_calls_share_connections",
         "test_contract_release_after_a_change_of_password"}
CONCURRENT_CASES = 32


class Servers:
    def __init__(self, options, directory, cleanup):
        self.cluster = make_cluster(options, directory / "default", 3, cleanup)
        self.cluster.start()
        self.single = make_cluster(options, directory / "single", 1, cleanup)
        self.etcd_port, self.monitoring_port = nodes.free_ports(2)
        self.single.nodes[0].command += [f"--etcd={nodes.LOOPBACK}:{self.etcd_port}",
                                         f"--http={nodes.LOOPBACK}:{self.monitoring_port}"]
        self.single.start()
        self.secured = SecuredNode(make_cluster(options, directory / "secured", 1, cleanup))
        self.second_site = SecondSite(*(make_cluster(options, directory / it, 1, cleanup) for it in ("old", "new")))
        self.behind = start_shifted(make_cluster(options, directory / "behind", 1, cleanup), -600)
        if options.slow:
            self.ahead = start_shifted(make_cluster(options, directory / "ahead", 1, cleanup), 3 * DAY_S)
        self.network = Network()
        self.directory, self.cleanup, self.named, self.mutex = directory, cleanup, {}, threading.Lock()
        wait_until_healthy(self.cluster)
        wait_until_healthy(self.single)

    def host_names(self, driver):
        """A second driver of the same language, with its own host names."""
        with self.mutex:
            if driver not in self.named:
                names = HostNames(driver.language, driver.programs, self.directory / driver.language, self.network)
                self.named[driver] = self.cleanup.enter_context(contextlib.closing(names))
            return self.named[driver]


def passes(case):
    began, result, name = time.monotonic(), unittest.TestResult(), case.name.rstrip(".")
    case.run(result)
    verdict = "skipped" if result.skipped else "ok" if result.wasSuccessful() else "FAILED"
    traces = "".join(trace + "\n" for _, trace in result.failures + result.errors + result.skipped)
    print(f"{verdict} {name} ({time.monotonic() - began:.1f} s)\n{traces}", end="", flush=True)
    return result.wasSuccessful()


def run(options, directory, cleanup):
    """Returns the names of the failed cases. A failed campaign raises an exception."""
    pool = cleanup.enter_context(concurrent.futures.ThreadPoolExecutor(CONCURRENT_CASES))
    servers = Servers(options, directory, cleanup)
    drivers = start_drivers(options, servers.cluster, cleanup)
    together, alone, skipped = [], [], 0
    for (kind, method), driver in itertools.product(options.cases, drivers):
        applies_to = getattr(getattr(kind, method), "applies_to", bool)
        is_included = kind in KINDS.get(driver.language, CASES) or method in ALSO_FOR_CLI
        if not is_included or not applies_to(driver.language):
            continue
        if (name := method.removeprefix("test_")) in UNSUPPORTED.get(driver.language, ()):
            print(f"skipped {driver.language}.{name}: not supported", flush=True)
            skipped += 1
        else:
            (alone if method in ALONE else together).append(kind(method, driver, servers))
    cases = together + alone
    results = list(pool.map(passes, together)) + [passes(case) for case in alone]
    failed = [case.name.removeprefix("app/").rstrip(".") for case, passed in zip(cases, results) if not passed]
    print(f"{len(cases) - len(failed)} of {len(cases)} cases passed, {skipped} skipped", flush=True)
    if options.campaign and (libraries := [it for it in drivers if it.language != "cli"]):
        campaign = Campaign(libraries, servers, cleanup, options.outage)
        campaign.run(options.kills)
        campaign.verify(options.bin / "pawl-check")
    return failed


def parse_options():
    parser = argparse.ArgumentParser(description=__doc__)
    add_arguments(parser)
    parser.add_argument("--only", default="", metavar="TEXT", help="a part of the cases' names, or `campaign`")
    parser.add_argument("--kills", type=int, default=2, help="leader kills in the campaign (2)")
    parser.add_argument("--outage", type=int, default=0, metavar="SECONDS",
                        help="how long the campaign stops all nodes (0)")
    parser.add_argument("--slow", action="store_true", help="also run the cases that take long")
    options = parser.parse_args()
    options.cases = [(kind, method) for kind in CASES for method in unittest.TestLoader().getTestCaseNames(kind)
                     if options.only in method and (options.slow or method not in SLOW)]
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
