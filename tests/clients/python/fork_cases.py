"""Forks while the library is in use. package_test.py runs this with an endpoint; each case gets a new process."""

import asyncio
import os
import signal
import subprocess
import sys
import threading
import unittest

ENDPOINT = sys.argv.pop(1)


def in_children(work, count=3):
    """A child leaves through the interpreter's usual exit, as a gunicorn worker does."""
    children = []
    for _ in range(count):
        if (child := os.fork()) == 0:
            signal.alarm(60)
            work()
            sys.exit(0)
        children.append(child)
    assert (codes := [os.waitpid(child, 0)[1] for child in children]) == [0] * count, codes


def busy_parent():
    client = pawl.Client(ENDPOINT, timeout=60)
    watch, lock = client.watch("fork/done").__enter__(), client.lock("fork/lock", lease=120).acquire()
    numbers, events, stopped = [], [], threading.Event()

    def write():
        while not stopped.is_set():
            numbers.append(client.next("fork/parent", create=True))

    def child():
        with pawl.Client(ENDPOINT, timeout=60) as own, client:
            own.next("fork/children", create=True)
            client.next("fork/children")
        check.assertRaisesRegex(RuntimeError, "fork", lock.release)

    threads = [threading.Thread(target=it, daemon=True) for it in (write, lambda: events.append(next(watch)))]
    for thread in threads:
        thread.start()
    in_children(child)
    stopped.set()
    client.set("fork/done", "1")
    for thread in threads:
        thread.join()
    check.assertEqual(numbers, list(range(1, len(numbers) + 1)))
    check.assertEqual((len(events), client.get_sequence("fork/children").current), (1, 6))
    check.assertEqual((lock.held, client.get_lock("fork/lock").token), (True, lock.token))


def asyncio_parent():
    client = pawl.AsyncClient(ENDPOINT, timeout=60)
    asyncio.run(client.increment("fork/async"))
    in_children(lambda: asyncio.run(client.increment("fork/async")))
    check.assertEqual(asyncio.run(client.increment("fork/async")), 5)


def parent_uses_grpc_itself():
    import grpc

    def child():
        try:
            pawl.Client(ENDPOINT, timeout=60).increment("fork/shared")
        except RuntimeError as error:
            check.assertRegex(str(error), r"fork\(\).*also uses gRPC.*spawn")
        os._exit(0)

    with grpc.insecure_channel(ENDPOINT) as channel, pawl.Client(ENDPOINT, timeout=60) as client:
        channel.unary_unary("/grpc.health.v1.Health/Check")(b"", 60)
        client.increment("fork/shared")
        in_children(child)
        client.increment("fork/shared")


class ForkTest(unittest.TestCase):
    def test_forks(self):
        for case in busy_parent, asyncio_parent, parent_uses_grpc_itself:
            with self.subTest(case.__name__):
                subprocess.run([sys.executable, "-W", "ignore", __file__, ENDPOINT, case.__name__], check=True,
                               timeout=150)


if len(sys.argv) > 1:
    import pawl

    check = unittest.TestCase()
    globals()[sys.argv[1]]()
else:
    unittest.main()
