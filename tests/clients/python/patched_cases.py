"""The blocking client in a process that gevent, freezegun or a signal handler interferes with.

package_test.py runs this with an endpoint. Each case gets a new process, and imports only what it needs.
"""

import subprocess
import sys
import unittest

ENDPOINT = sys.argv.pop(1)
check = unittest.TestCase()


def holds_a_lock_and_times_out(name, sleep):
    """A lease of two seconds lasts only if renewals are sent."""
    import pawl

    with pawl.Client(ENDPOINT, timeout=60) as client:
        with client.lock(name, lease=2) as lock, client.mirror(f"{name}/") as mirror:
            client.set(f"{name}/k", "v")
            sleep(3)
            check.assertEqual((lock.held, client.get_lock(name).token, len(mirror.snapshot())), (True, lock.token, 1))
            check.assertRaises(pawl.PawlError, client.lock(name, wait=0.3).acquire)
        keyed = client.with_options(idempotency_key=pawl.new_idempotency_key())
        check.assertEqual(keyed.next(f"{name}/n", create=True), 1)


def gevent_patches_first():
    from gevent import monkey
    monkey.patch_all()
    import gevent
    import pawl

    holds_a_lock_and_times_out("gevent", gevent.sleep)
    with pawl.Client(ENDPOINT, timeout=60) as client:
        greenlets = [gevent.spawn(client.next, "gevent/many", create=True) for _ in range(50)]
        check.assertEqual(sorted(it.get() for it in greenlets), list(range(1, 51)))


def gevent_patches_late():
    import pawl
    from gevent import monkey

    client = pawl.Client(ENDPOINT, timeout=60)
    client.get("k")
    monkey.patch_all()
    check.assertRaisesRegex(RuntimeError, "gevent", client.get, "k")


def freezegun_stops_the_clock():
    import time
    import freezegun

    with freezegun.freeze_time("2001-01-01"):
        holds_a_lock_and_times_out("frozen", time.sleep)


def signal_handler_calls():
    import signal
    import pawl

    with pawl.Client(ENDPOINT, timeout=60) as client, client.lock("signal", lease=60):
        token, numbers = pawl.CancelToken(), []
        signal.signal(signal.SIGALRM, lambda *_: (numbers.append(client.next("signal/n", create=True)), token.cancel()))
        signal.alarm(1)
        check.assertRaisesRegex(pawl.PawlError, "cancelled", client.with_options(cancel=token).lock("signal").acquire)
        check.assertEqual(numbers, [1])


class PatchedTest(unittest.TestCase):
    def test_cases(self):
        for case in gevent_patches_first, gevent_patches_late, freezegun_stops_the_clock, signal_handler_calls:
            with self.subTest(case.__name__):
                subprocess.run([sys.executable, "-W", "ignore", __file__, ENDPOINT, case.__name__], check=True,
                               timeout=150)


if len(sys.argv) > 1:
    globals()[sys.argv[1]]()
else:
    unittest.main()
