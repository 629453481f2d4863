"""What the guide and the conformance suite do not reach. package_test.py runs this with an endpoint and a free port."""

import asyncio
import contextlib
import os
import pickle
import queue
import socket
import sys
import threading
import unittest
import unittest.mock

import pawl
from pawl import conditions, ops

ENDPOINT, FREE_PORT = sys.argv.pop(1), int(sys.argv.pop(1))


class ClientTest(unittest.TestCase):
    def setUp(self):
        self.client = self.enterContext(pawl.Client(ENDPOINT, timeout=60))

    def test_clients_have_every_operation(self):
        names = {name for name, value in vars(ops).items()
                 if getattr(value, "__module__", "") == ops.__name__ and name[0] != "_"}
        self.assertLess(names, set(dir(pawl.Client)))
        self.assertLess(names, set(dir(pawl.AsyncClient)))

    def test_calls_start_few_threads(self):
        async def in_turn_and_at_once():
            async with pawl.AsyncClient(ENDPOINT, timeout=60) as client:
                for _ in range(100):
                    await client.get("threads")
                return await asyncio.gather(*(client.increment("threads") for _ in range(100)))

        real = threading.Thread.start
        with unittest.mock.patch.object(threading.Thread, "start", autospec=True, side_effect=real) as start:
            for _ in range(100):
                self.client.transaction(lambda tx: tx.get("threads"))
                self.client.get("threads")
            self.assertEqual(sorted(asyncio.run(in_turn_and_at_once())), list(range(1, 101)))
        self.assertLess(start.call_count, 40)

    def test_close_ends_a_call_on_a_silent_node(self):
        """The relay passes the first call, and then drops all requests."""
        listener, is_silent, has_dropped = socket.create_server(("127.0.0.1", 0)), threading.Event(), threading.Event()
        self.addCleanup(listener.close)

        def copy(source, target):
            with contextlib.suppress(OSError):
                while data := source.recv(65536):
                    if not is_silent.is_set():
                        target.sendall(data)
                    elif b"unheard" in data:
                        has_dropped.set()

        def relay():
            host, _, port = ENDPOINT.split(",")[0].rpartition(":")
            with listener.accept()[0] as near, socket.create_connection((host, int(port))) as far:
                threading.Thread(target=copy, args=(far, near), daemon=True).start()
                copy(near, far)

        threading.Thread(target=relay, daemon=True).start()
        client = pawl.Client(f"127.0.0.1:{listener.getsockname()[1]}", timeout=600, attempt_timeout=600)
        client.get("unheard")
        is_silent.set()
        threading.Thread(target=lambda: has_dropped.wait() and client.close(), daemon=True).start()
        with self.assertRaises(pawl.PawlError) as caught:
            client.set("unheard", "1")
        self.assertEqual((caught.exception.code, caught.exception.certainty.name), ("CANCELLED", "MAY_HAVE_HAPPENED"))

    def test_sequences(self):
        client = self.client
        self.assertIsNone(client.create_sequence("s/down", increment=-2, min=-10).max)
        self.assertEqual(list(client.reserve("s/down", 2)), [-2, -4])
        client.alter_sequence("s/down", restart=-8)
        ids = client.allocator("s/down")
        self.assertEqual([ids.next(), ids.next()], [-8, -10])
        self.assertRaises(pawl.ExhaustedError, ids.next)
        self.assertEqual([found.current for found in client.list_sequences("s/")], [-10])
        client.delete_sequence("s/down")
        self.assertEqual(client.txn(then=[ops.get_sequence("s/down")]).results, [None])
        self.assertRaises(pawl.NotFoundError, client.transaction, lambda tx: tx.get_sequence("s/down"))

    def test_keys_and_history(self):
        client = self.client
        first = client.set(b"k\xff", b"\0", space="keys").revision
        self.assertEqual(client.append(b"k\xff", "é", space="keys").size, 3)
        self.assertEqual(client.get(b"k\xff", space="keys", revision=first).value, b"\0")
        for ttl in (3600, None):
            client.extend(b"k\xff", ttl, space="keys")
            self.assertEqual(bool(client.get(b"k\xff", space="keys").ttl_ms), bool(ttl))
        self.assertEqual(client.delete_range("k", space="keys", within_history=True), 1)
        client.compact("keys", client.get_space("keys").revision)
        with self.assertRaises(pawl.CompactedError) as caught, client.watch(space="keys", from_revision=first) as watch:
            next(watch)
        self.assertGreater(pickle.loads(pickle.dumps(caught.exception)).revision, first)

    def test_empty_else_branch(self):
        false = [conditions.sequence("missing", "incarnation", ">", 0)]
        self.assertTrue(self.client.txn(when=false, then=[ops.get("a")], otherwise=[]).took_else)
        self.assertRaises(pawl.ConflictError, self.client.txn, when=false, then=[ops.get("a")])

    def test_foreign_conflict_rolls_back_without_a_rerun(self):
        runs = []

        def function(transaction):
            runs.append(transaction)
            transaction.set("rolled-back", "1")
            raise pawl.ConflictError("CONFLICT", "of another call")

        self.assertRaises(pawl.ConflictError, self.client.transaction, function)
        self.assertEqual((len(runs), self.client.exists("rolled-back")), (1, False))
        self.assertRaises(RuntimeError, runs[0].set, "late", "1")

    def test_delayed_set_has_the_result_of_the_node(self):
        keys = ["d/read", "d/blind", "d/deleted", "d/counted", "d/range/a", "d/new", "d/new"]
        self.client.txn(then=[ops.set(key, "1") for key in keys[:3]])

        def results(send):
            def function(transaction):
                transaction.set("d/range/a", "1")
                transaction.delete_range("d/range/")
                transaction.execute_batch([ops.get("d/read"), ops.delete("d/deleted"), ops.increment("d/counted")])
                raise LookupError([send(transaction, ops.set(key, "2")) for key in keys])

            with self.assertRaises(LookupError) as caught:
                self.client.transaction(function)
            return caught.exception.args[0]

        self.assertEqual(results(pawl.Transaction.execute), results(lambda tx, step: tx.execute_batch([step])[0]))

    def test_refused_delayed_set_fails_the_commit(self):
        def function(transaction):
            transaction.set("kept-back", "1")
            transaction.set("a", "1", space="s" * 5000)
            self.assertRaises(pawl.NotAppliedError, transaction.get, "a")

        self.assertRaisesRegex(pawl.NotAppliedError, "INVALID_ARGUMENT", self.client.transaction, function)
        self.assertFalse(self.client.exists("kept-back"))

    def test_hook_may_call_the_client(self):
        seen = queue.Queue()
        with pawl.Client(ENDPOINT, timeout=60, on_state_change=lambda _: seen.put(client.exists("hook"))) as client:
            client.get("hook")
            self.assertIs(seen.get(timeout=60), False)

    def test_watch_resumes_from_its_cursor_and_closes_from_another_thread(self):
        with self.client.watch("w") as watch:
            self.client.set("w", "1")
            next(watch)
        self.client.set("w", "2")
        with self.client.watch("w", cursor=watch.cursor, with_previous=True) as watch:
            self.assertEqual(next(watch).previous.value, b"1")
            threading.Timer(0.05, watch.close).start()
            self.assertEqual(list(watch), [])

    def test_close_releases_locks(self):
        with pawl.Client(ENDPOINT) as other:
            lock = other.lock("closing", lease=600, owner="me").acquire()
            self.assertEqual((lock.held, self.client.get_lock("closing").owner), (True, "me"))
        self.assertEqual((lock.held, lock.lost.is_set()), (False, True))
        self.assertRaises(pawl.NotFoundError, self.client.get_lock, "closing")
        self.assertRaisesRegex(pawl.NotAppliedError, "closed", other.get, "a")

    def test_leader_loop_releases_its_lock_after_an_error(self):
        self.assertRaises(ZeroDivisionError, self.client.lead, "led", lambda _: 1 / 0, lease=600)
        self.assertRaises(pawl.NotFoundError, self.client.get_lock, "led")

    def test_mirror_fails_once_its_client_is_closed(self):
        self.client.set("m/a", "1")
        with pawl.Client(ENDPOINT, timeout=60) as other:
            mirror = other.mirror("m/").start()
            snapshots = mirror.snapshots()
            self.assertEqual((list(next(snapshots)), mirror.get("m/a").value), ([b"m/a"], b"1"))
        self.assertRaisesRegex(pawl.NotAppliedError, "CANCELLED", next, snapshots)
        self.assertRaisesRegex(pawl.NotAppliedError, "CANCELLED", mirror.get, "m/a")

    def test_cancelled_watch_read_loses_no_event(self):
        async def run():
            async with pawl.AsyncClient(ENDPOINT) as client, client.watch("polled") as watch:
                with self.assertRaises(TimeoutError):
                    await asyncio.wait_for(anext(watch), 0.05)
                await client.set("polled", "1")
                return await anext(watch)

        self.assertEqual(asyncio.run(run()).entry.value, b"1")

    def test_forked_child_repeats_no_id(self):
        ids = self.client.allocator("forked", create=True)
        ids.next()
        if (child := os.fork()) == 0:
            try:
                ids.next()
            except RuntimeError:
                os._exit(0)
            finally:
                os._exit(1)
        self.assertEqual((os.waitpid(child, 0)[1], ids.next()), (0, 2))

    def test_timeout_while_connecting_did_not_happen(self):
        with socket.create_server(("127.0.0.1", FREE_PORT)):
            with pawl.Client(f"127.0.0.1:{FREE_PORT}", timeout=0.1) as client:
                self.assertRaises(pawl.NotAppliedError, client.next, "a")

    def test_bad_arguments(self):
        client = self.client
        for endpoints in ([], "", f"http://{ENDPOINT}"):
            self.assertRaises(ValueError, pawl.Client, endpoints)
        self.assertRaises(ValueError, pawl.Client, ENDPOINT, user="alone")
        self.assertRaises(ValueError, pawl.Client, ENDPOINT, token="a", token_file=__file__)
        self.assertRaises(ValueError, pawl.Client, ENDPOINT, token_file=os.devnull)
        self.assertRaises(ValueError, pawl.Client, ENDPOINT, proxy=ENDPOINT)
        self.assertRaises(ValueError, client.set, "a", "1", ttl=0)
        self.assertRaises(ValueError, client.reserve, "a", 2**63)
        self.assertRaises(ValueError, client.txn, then=[ops.get_lock("a")])
        self.assertRaises(TypeError, client.set, "a", None)
        self.assertRaises(TypeError, client.delete_range, None, end="a")
        self.assertRaises(TypeError, client.run_script, "return 1", keys="abc")
        self.assertRaisesRegex(pawl.NotAppliedError, "INVALID_ARGUMENT", client.set, "a", bytes(9 << 20))


unittest.main()
