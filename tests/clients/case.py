"""What the conformance cases share. They run concurrently, so each has its own names, clients and proxies."""

import contextlib
import unittest

from drivers import CallError, Client, wait_for
from proxy import Proxy

DID_NOT_HAPPEN, MAY_HAVE_HAPPENED = "DID_NOT_HAPPEN", "MAY_HAVE_HAPPENED"
# The deadline of calls that are meant to reach it.
SHORT_MS = 2500
INCREMENT_SCRIPT = "local n = redis.call('get', KEYS[1]) + 1 redis.call('set', KEYS[1], n) return n"


class Case(unittest.TestCase):
    def __init__(self, method, driver, servers):
        super().__init__(method)
        self.driver, self.servers = driver, servers
        self.name = f"{driver.language}.{method.removeprefix('test_')}."
        self.endpoints = driver.endpoints(servers.cluster)

    def setUp(self):
        self.client = self.connect(self.endpoints)

    def connect(self, endpoints, **options):
        return self.enterContext(contextlib.closing(Client(self.driver, endpoints, **options)))

    def proxy(self, targets):
        return self.enterContext(contextlib.closing(Proxy(self.servers.network, targets)))

    def proxied(self, targets=None, **options):
        """A proxy, and a client that is connected through it."""
        proxy = self.proxy(targets or self.endpoints)
        client = self.connect(proxy.endpoints, **options)
        # Closing a client releases its locks, which needs a node.
        self.addCleanup(proxy.heal)
        client("get", key=self.name + "missing")
        return proxy, client

    def sequence(self, **parameters):
        self.client("create", name=self.name, **{name: str(value) for name, value in parameters.items()})
        return self.name

    def counter(self, suffix):
        self.client("set", key=self.name + suffix, value="0")
        return self.name + suffix

    def wait_for_waiters(self, count):
        def matches():
            return len(self.servers.cluster.ask("list-locks", self.name).stdout.splitlines()) == 1 + count
        wait_for(matches, f"the lock did not come to have {count} waiters", interval=0.2)

    def error_of(self, call):
        with self.assertRaises(CallError) as caught:
            call.result()
        self.assertNotEqual(caught.exception.code, "DRIVER", caught.exception)
        return caught.exception

    def assert_fails(self, call, code=None, certainty=DID_NOT_HAPPEN):
        error = self.error_of(call)
        self.assertEqual((error.code, error.certainty), (code or error.code, certainty), error)
        return error
