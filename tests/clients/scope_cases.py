"""A library never releases a lock while its scope runs, however the application stops.

Each row stops a scope in one way. The scope is a block, or the function of a leader loop. It reports when it is told to
stop, and then goes on until the row lets it end.
"""

import json
import os
import signal
import time

from case import Case
from drivers import CallError, Client, Driver, wait_for

BLOCK, LEAD = "block", "lead"
ORDERLY = "told to stop, and released after its end"
LEFT = "told to stop, and left to its lease"
UNDISTURBED = "not told, and released after its end"
DIES = "dies, and leaves the lock to its lease"
ABSENT, REFUSED = "there is no such thing", "refused"
NO_LEAD = {"cpp": ABSENT, "cli": ABSENT}
# Row and kind of scope: the outcome, and the languages that have another.
SCOPES = {
    # A C++ lock keeps its client alive. A disposed .NET client sends nothing more.
    ("close", BLOCK): (ORDERLY, {"cpp": UNDISTURBED, "dotnet": LEFT, "cli": ABSENT}),
    ("close", LEAD): (ORDERLY, {**NO_LEAD, "dotnet": LEFT}),
    ("close_from_inside", BLOCK): (ORDERLY, {**NO_LEAD, "dotnet": LEFT}),
    ("close_from_inside", LEAD): (ORDERLY, {**NO_LEAD, "dotnet": LEFT}),
    ("cancellation", LEAD): (ORDERLY, NO_LEAD),
    ("end_of_the_event_loop", BLOCK): (ABSENT, {"python-asyncio": ORDERLY}),
    ("end_of_the_event_loop", LEAD): (ABSENT, {"python-asyncio": ORDERLY}),
    # Libraries install no signal handlers. `pawl lock` passes the signal on to its command.
    ("sigterm", BLOCK): (DIES, {"cli": ORDERLY}),
    ("fork", BLOCK): (ABSENT, {"python": UNDISTURBED, "cpp": UNDISTURBED}),
    # .NET cannot see a block, and its programs may leave a lock to its session on purpose.
    ("end_of_the_session", BLOCK): (ORDERLY, {"cpp": REFUSED, "cli": ABSENT, "dotnet": "told to stop, and released"}),
    ("end_of_the_session", LEAD): (ORDERLY, NO_LEAD),
    ("loss_of_the_session", BLOCK): ("told before the next grant", {"cpp": REFUSED, "cli": ABSENT}),
    ("close_without_a_scope", BLOCK): ("released", {"dotnet": "left to its lease", "java": "left to its lease",
                                                    "cli": ABSENT}),
}
# Longer than any wait here, so that only a release can free the lock.
LEASE_MS, SHORT_LEASE_MS = 600_000, 3000
# Longer than a library waits for a scope before it gives up.
OBSERVED_S = 3


def expected(row, kind, language):
    usual, others = SCOPES[row, kind]
    return others.get(language, others.get(language.partition("-")[0], usual))


class Scopes(Case):
    def setUp(self):
        self.cluster = self.servers.single
        self.endpoints = self.driver.endpoints(self.cluster)
        self.client = self.connect(self.endpoints)
        self.until_file = self.servers.directory / self.name
        self.addCleanup(self.until_file.touch)
        self.lock = f"{self.name}/work"

    def check(self, row, kind):
        self.kind = kind
        try:
            outcome = getattr(self, row)()
        except CallError as error:
            if error.code != "INVALID_ARGUMENT":
                raise
            outcome = REFUSED
        self.assertEqual(outcome, expected(row, kind, self.driver.language))

    def is_held(self):
        done = self.cluster.ask("get-lock", self.lock)
        self.assertIn(done.returncode, (0, 1), done)
        return str(json.loads(done.stdout).get("token")) == self.token

    def enter(self, client=None, **fields):
        self.scope = (client or self.client).start("scope", name=self.lock, kind=self.kind, lease_ms=LEASE_MS,
                                                   until_file=str(self.until_file), timeout_ms=None, **fields)
        wait_for(lambda: self.scope.events or self.scope.done() and self.scope.result(), "the scope did not begin")
        self.token = self.scope.events[0]["entered"]

    def is_told(self):
        return {"stopping": True} in self.scope.events

    def outcome(self):
        time.sleep(OBSERVED_S)
        if expected(*self.row, self.driver.language) != UNDISTURBED:
            wait_for(self.is_told, "the scope was not told to stop")
        told = "told to stop" if self.is_told() else "not told"
        if not self.is_held():
            return f"{told}, and released"
        self.until_file.touch()
        wait_for(self.scope.done, "the scope's call did not end")
        if expected(*self.row, self.driver.language) == LEFT:
            return f"{told}, and {'left to its lease' if self.is_held() else 'released after its end'}"
        wait_for(lambda: not self.is_held(), "the lock was not released after its scope", interval=0.2)
        return f"{told}, and released after its end"

    def close(self):
        self.enter()
        self.client.close()
        return self.outcome()

    def close_from_inside(self):
        self.enter(action="close")
        return self.outcome()

    def cancellation(self):
        self.enter()
        self.client.cancel(self.scope)
        return self.outcome()

    def end_of_the_event_loop(self):
        self.enter(action="end_loop")
        return self.outcome()

    def fork(self):
        self.enter(action="fork")
        return self.outcome()

    def sigterm(self):
        process = Driver(self.driver.language, self.driver.programs)
        self.addCleanup(process.close)
        self.enter(Client(process, self.endpoints))
        os.kill(self.scope.events[0].get("pid", process.process.pid), signal.SIGTERM)
        wait_for(lambda: self.is_told() or process.process.poll() is not None, "the signal had no effect")
        if process.process.poll() is None:
            return self.outcome()
        return DIES if self.is_held() else "dies, and releases the lock"

    def session(self, client, **fields):
        session = client.lock(f"{self.name}/session", **fields)
        session.result()
        self.enter(client, under=session.request["handle"])
        return session

    def end_of_the_session(self):
        self.client.unlock(self.session(self.client, lease_ms=LEASE_MS))
        return self.outcome()

    def loss_of_the_session(self):
        proxy = self.proxy(self.endpoints)
        self.addCleanup(proxy.heal)
        self.session(self.connect(proxy.endpoints), lease_ms=2 * SHORT_LEASE_MS)
        proxy.reject()
        self.cluster.ask("lock", self.lock, "--wait", "50s").check_returncode()
        return "told before the next grant" if self.is_told() else "still trusted"

    def close_without_a_scope(self):
        self.token = self.client.lock(self.lock).result()["token"]
        self.client.close()
        if expected(*self.row, self.driver.language) == "released":
            wait_for(lambda: not self.is_held(), "closing did not release the lock", interval=0.2)
        return "left to its lease" if self.is_held() else "released"


def add_row(row, kind):
    def test(self):
        self.row = row, kind
        self.check(row, kind)

    test.applies_to = lambda language: expected(row, kind, language) != ABSENT
    setattr(Scopes, f"test_scope_{row}_{kind}", test)


for key in SCOPES:
    add_row(*key)
