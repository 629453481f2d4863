"""Interactive transactions on a default cluster, over gRPC, REST and the shell."""

import concurrent.futures
import datetime
import itertools
import json
import random
import subprocess
import unittest

import grpc
from google.protobuf import json_format

from api_fixture import VALUE_MAX, ApiTest, b64, error_in, protos, request
from fixture import BIN, wait_for

TRANSIENT = ("NOT_LEADER", "OVERLOADED", "LEADERSHIP_LOST", "TIMED_OUT")


class Refused(Exception):
    pass


class Transaction:
    def __init__(self, test, retry=""):
        self.call = test.call
        self.token = self.call("Begin", retry=retry).transaction

    def execute(self, *steps):
        reply = self.call("Execute", transaction=self.token, steps=steps)
        self.token = reply.transaction
        return reply.results

    def get(self, key, **fields):
        return self.execute({"get": {"key": key, **fields}})[0].get.entry.value

    def set(self, key, value, **fields):
        return self.execute({"set": {"key": key, "value": value, **fields}})[0].write

    def scan(self, prefix, **fields):
        return [entry.key for entry in self.execute({"scan": {"prefix": prefix, **fields}})[0].scan.entries]

    def next(self, name):
        return self.execute({"next": {"name": name, "create": True}})[0].reserve.first

    def commit(self, **fields):
        return self.call("Commit", transaction=self.token, **fields)


class TransactionInParts(Transaction):
    """`overlap` parts go with a position. `resent` counts the calls that needed the whole token after all."""

    def __init__(self, test, overlap=0):
        self.call, self.overlap = test.call, overlap
        self.parts, self.position, self.resent = [], "", 0

    @property
    def token(self):
        return "".join(self.parts)

    def execute(self, *steps):
        latest = self.parts[-self.overlap:] if self.overlap else []
        reply = self.position and self.call("Execute", position=self.position, transaction="".join(latest), steps=steps)
        if not reply or reply.needs_token:
            self.resent += bool(reply)
            reply = self.call("Execute", begin=not self.parts, transaction=self.token, steps=steps)
        self.parts += [reply.part] if reply.part else []
        self.position = reply.position
        return reply.results


def random_step(dice, prefix, space):
    def flags(*names):
        return {name: dice.random() < 0.3 for name in names}

    key, other = (b"%s%d" % (prefix, dice.randrange(10)) for _ in range(2))
    value = b"%d" % dice.randrange(1, 3)
    condition = dice.choice([{}, {"if_absent": True}, {"if_present": True}, {"if_value": value}, {"if_revision": 0}])
    name, fields = dice.choice([
        ("get", {"key": key, **flags("omit_value")}),
        ("exists", {"key": key}),
        ("set", {"key": key, "value": value}),
        ("set", {"key": key, "value": value, "ttl_ms": 600_000}),
        ("set", {"key": key, "value": value, **condition, **flags("return_previous", "keep_ttl")}),
        ("delete", {"key": key, **flags("return_previous")}),
        ("extend", {"key": key, "ttl_ms": 600_000, **flags("if_ttl")}),
        ("increment", {"key": key, "delta": "3"}),
        ("append", {"key": key, "value": value}),
        ("scan", {"prefix": prefix, "limit": dice.randrange(4), **flags("count", "omit_values")}),
        ("scan", {"prefix": prefix, "start": key, "limit": dice.randrange(4), **flags("count")}),
        ("delete_range", {"start": key, "end": other, **flags("return_previous")}),
    ])
    return {name: {"space": space, **fields}}


def without_provisional_fields(result):
    ignored = ("revision", "createRevision", "timestamp", "version", "existed", "ttlMs", "incarnation",
               "historyBytes", "historyLimit")
    return json.loads(json_format.MessageToJson(result),
                      object_hook=lambda fields: {name: it for name, it in fields.items() if name not in ignored})


class Transactions(ApiTest):
    def setUp(self):
        self.use(self.cluster.nodes)

    def use(self, nodes):
        self.channels = itertools.cycle([self.channel(node) for node in nodes])

    def call(self, name, service="Transactions", **fields):
        """Each call goes to another node."""
        module = protos(service.lower())[0]
        method = module.DESCRIPTOR.services_by_name[service].methods_by_name[name]
        message = getattr(module, method.input_type.name)(**fields).SerializeToString()
        replies = []

        def attempt():
            send = next(self.channels).unary_unary(f"/pawl.v1.{service}/{name}")
            try:
                replies.append(send(message, timeout=60, wait_for_ready=True))
            except grpc.RpcError as failure:
                error, code = error_in(failure)
                if code not in TRANSIENT:
                    raise Refused(f"{code}: {error.detail}") from None
            return replies

        wait_for(attempt, f"{name} did not succeed")
        return getattr(module, method.output_type.name).FromString(replies[0])

    def put(self, key, value=b"1", **fields):
        return self.call("Set", "Store", key=key, value=value, **fields)

    def stored(self, key):
        return self.call("Get", "Store", key=key).entry.value

    def refused(self, code, *arguments, **fields):
        self.assertRaisesRegex(Refused, "^" + code, *arguments, **fields)

    def pawl(self, *words, lines=(), code=0):
        done = subprocess.run([BIN / "pawl", "--endpoints", self.cluster.endpoints, *words], input="\n".join(lines),
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=90)
        self.assertEqual(done.returncode, code, done.stdout)
        return done.stdout

    def test_reads_stay_on_the_snapshot_and_are_validated(self):
        self.put(b"snap-a", b"old")
        self.put(b"snap-b", b"old", space="snap")
        reader = Transaction(self)
        self.put(b"snap-a", b"new")
        self.put(b"snap-b", b"new", space="snap")
        self.put(b"snap-c")
        self.assertEqual([reader.get(b"snap-a"), reader.get(b"snap-b", space="snap")], [b"old", b"old"])
        self.assertEqual(reader.scan(b"snap-"), [b"snap-a"])
        self.refused("CONFLICT", reader.commit)

    def test_lost_update(self):
        for expected in (b"1", b"2"):
            first, second = Transaction(self), Transaction(self)
            for transaction in (first, second):
                transaction.set(b"counter", b"%d" % (int(transaction.get(b"counter") or 0) + 1))
            first.commit()
            self.refused("CONFLICT.*counter", second.commit)
            self.assertEqual(self.stored(b"counter"), expected)

    def test_write_skew(self):
        self.put(b"alice")
        self.put(b"bob")
        first, second = Transaction(self), Transaction(self)
        for transaction, own, other in ((first, b"alice", b"bob"), (second, b"bob", b"alice")):
            self.assertEqual(transaction.get(other), b"1")
            transaction.set(own, b"0")
        first.commit()
        self.refused("CONFLICT", second.commit)
        self.assertEqual(self.stored(b"bob"), b"1")

    def test_phantom_conflicts_only_within_the_scanned_page(self):
        for key in (b"room-1", b"room-2"):
            self.put(key)
        whole, counted, page = (Transaction(self) for _ in range(3))
        whole.scan(b"room-")
        counted.scan(b"room-", limit=1, count=True)
        page.scan(b"room-", limit=1)
        self.put(b"room-3")
        self.refused("CONFLICT", whole.commit)
        self.refused("CONFLICT", counted.commit)
        self.assertEqual(page.commit().writes, 0)

    def test_blind_write_does_not_conflict(self):
        transaction = Transaction(self)
        transaction.set(b"blind", b"mine")
        self.put(b"blind", b"other")
        self.assertEqual((transaction.get(b"blind"), self.stored(b"blind")), (b"mine", b"other"))
        transaction.commit()
        self.assertEqual(self.stored(b"blind"), b"mine")

    def test_compaction_hides_no_phantom(self):
        transaction = Transaction(self)
        self.assertEqual(transaction.scan(b"p", space="compacted"), [])
        self.put(b"phantom", space="compacted")
        self.call("Delete", "Store", key=b"phantom", space="compacted")
        self.call("Compact", "Store", space="compacted", revision=self.put(b"z", space="compacted").revision)
        self.refused("CONFLICT.*compacted", transaction.get, b"phantom", space="compacted")
        self.refused("CONFLICT", transaction.commit)

    def test_numbers_have_no_gap(self):
        for number in (1, 3):
            winner, loser = Transaction(self), Transaction(self)
            for transaction, value in ((winner, b"won"), (loser, b"lost")):
                self.assertEqual([transaction.next("bills"), transaction.next("bills")], [number, number + 1])
                key = transaction.set(b"bill-", value, append_number=True, digits=2).key
            winner.commit()
            self.refused("CONFLICT", loser.next, "bills")
            self.refused("CONFLICT", loser.commit)
            self.assertEqual((key, self.stored(key)), (b"bill-%02d" % (number + 1), b"won"))

    def test_rerun_with_the_same_key_is_not_granted_its_number(self):
        first = Transaction(self)
        first.next("once")
        first.commit(idempotency_key="order")
        rerun = Transaction(self)
        self.assertEqual(rerun.next("once"), 2)
        self.refused("ALREADY_DONE", rerun.commit, idempotency_key="order")
        self.assertEqual(Transaction(self).next("once"), 2)

    def test_steps_give_the_results_of_a_conditional_transaction(self):
        forms = Transaction, TransactionInParts, lambda test: TransactionInParts(test, overlap=2)
        for seed, space, form in itertools.product(range(4), ("", "model"), forms):
            dice = random.Random(seed)
            clear = {"delete_range": {"space": space, "prefix": b"model-"}}
            setup = [clear] + [{"set": {"space": space, "key": b"model-%d" % i, "value": b"1",
                                        "ttl_ms": i % 2 * 600_000}} for i in range(1, 9)]
            steps = [random_step(dice, b"model-", space) for _ in range(39)] + [{"scan": clear["delete_range"]}]
            expected = self.call("Txn", "Store", steps=setup + steps + setup).results[len(setup):-len(setup)]
            transaction = form(self)
            results = [result for at in range(0, 40, 4) for result in transaction.execute(*steps[at:at + 4])]
            transaction.commit()
            results += self.call("Txn", "Store", steps=steps[-1:]).results
            for step, got, wanted in zip(steps + ["committed"], results, expected + expected[-1:], strict=True):
                self.assertEqual(without_provisional_fields(got), without_provisional_fields(wanted), (seed, step))

    def test_a_position_replaces_the_token(self):
        for nodes, overlap in (self.cluster.nodes[:1], 0), (self.cluster.nodes, 2):
            self.use(nodes)
            transaction, name = TransactionInParts(self, overlap), f"kept-{overlap}"
            transaction.set(b"kept", b"x" * 2000)
            for _ in nodes:
                transaction.position = ""  # Each node needs the whole token once.
                transaction.get(b"kept")
            self.assertEqual([transaction.next(name) for _ in range(30)], list(range(1, 31)))
            self.assertEqual(transaction.resent, 0)
            self.assertLess(max(map(len, transaction.parts[1:])), 200)
            self.assertEqual(transaction.commit().writes, 31)
            self.assertEqual(Transaction(self).next(name), 31)

    def test_a_repeated_call_does_not_see_its_first_attempt(self):
        self.use(self.cluster.nodes[:1])
        transaction = TransactionInParts(self)
        transaction.set(b"kept", b"x" * 2000)
        step = {"next": {"name": "repeated", "create": True}}
        self.assertFalse(self.call("Execute", position=transaction.position, steps=[step]).needs_token)
        self.assertEqual((transaction.next("repeated"), transaction.resent), (1, 1))

    def test_a_kept_transaction_can_read_more_than_one_call_may_hold(self):
        self.use(self.cluster.nodes[:1])
        keys = [b"big-%d" % number for number in range(66)]
        for key in keys:
            self.put(key, b"x" * VALUE_MAX)
        transaction = TransactionInParts(self)
        transaction.set(b"kept", b"y" * 2000)
        self.assertEqual({len(transaction.get(key)) for key in keys}, {VALUE_MAX})
        self.assertEqual((transaction.get(b"kept"), transaction.resent), (b"y" * 2000, 0))
        self.call("DeleteRange", "Store", prefix=b"big-")

    def test_commit_takes_the_last_sets(self):
        transaction = TransactionInParts(self)
        transaction.get(b"last-a")
        transaction.set(b"last-a", b"1")
        transaction.get(b"last-b")
        last = {"set": {"key": b"last-b", "value": b"2"}}
        for step in ({"get": {"key": b"k"}}, {"delete": {"key": b"k"}}, {"set": {"key": b"k", "if_absent": True}},
                     {"set": {"key": b"k", "append_number": True}}, {"set": {"key": b"k", "ephemeral": True}},
                     {"set": {"key": b"k", "expire_at_ms": 1_800_000_000}}, {"set": {}}, {"next": {"name": "n"}}):
            self.refused("INVALID_ARGUMENT", transaction.commit, steps=[last, step])
        self.refused("INVALID_ARGUMENT.*parts", Transaction(self).commit, steps=[last])
        first, second, third = transaction.parts
        for token in first + third, second + third, first + third + second, transaction.token[:-1]:
            self.refused("INVALID_ARGUMENT.*token", self.call, "Commit", transaction=token)
        self.refused("INVALID_ARGUMENT.*position", self.call, "Execute", position="12")
        self.refused("INVALID_ARGUMENT.*begin", self.call, "Execute", begin=True, transaction=first)
        self.assertEqual(self.stored(b"last-a"), b"")
        self.assertEqual(transaction.commit(steps=[last]), transaction.commit(steps=[last]))
        self.assertEqual((self.stored(b"last-a"), self.stored(b"last-b")), (b"1", b"2"))

    def test_guard_session_and_idempotency_key(self):
        token = json.loads(self.pawl("--format", "json", "lock", "job/lock"))["token"]
        guard = {"lock": "job/lock", "token": token}
        first, rerun, late = (Transaction(self) for _ in range(3))
        for transaction in (first, rerun):
            transaction.set(b"job/owner", b"me", session=guard)
        committed = first.commit(idempotency_key="job", options={"guard": guard})
        self.pawl("unlock", "job/lock", "--token", str(token))
        self.assertEqual(rerun.commit(idempotency_key="job"), committed)
        late.set(b"job/owner", b"late")
        self.refused("ALREADY_DONE", late.commit, idempotency_key="job")
        self.refused("FENCED", late.commit, options={"guard": guard})
        self.assertEqual(self.stored(b"job/owner"), b"")

    def test_idempotency_key_covers_a_rerun_that_writes_another_name(self):
        def book(key, show):
            transaction = Transaction(self)
            seats = (b"%s-seat-%d" % (show, number) for number in range(3))
            transaction.set(next(seat for seat in seats if not transaction.get(seat)), b"taken")
            return transaction.commit(idempotency_key=key)

        for show in b"opera", b"circus":
            book("first", show)
            self.refused("ALREADY_DONE", book, "first", show)
            book("second", show)
            self.refused("ALREADY_DONE", book, "second", show)
            self.assertEqual([self.stored(b"%s-seat-%d" % (show, it)) for it in range(3)], [b"taken", b"taken", b""])

    def test_token_carries_a_name_that_is_not_utf8(self):
        transaction = Transaction(self)
        transaction.execute({"extend": {"key": b"id\xff\xfe", "ttl_ms": 60_000}})
        transaction.set(b"after-binary", b"1")
        self.assertEqual(transaction.commit().writes, 1)

    def test_invalid_input_leaves_the_token_usable(self):
        self.pawl("timestamp", "clock")
        transaction = Transaction(self)
        transaction.set(b"large", b"x" * VALUE_MAX)
        self.refused("EXHAUSTED", transaction.set, b"second", b"x" * VALUE_MAX)
        self.refused("EXHAUSTED", transaction.execute, *[{"get": {"key": b"large"}}] * 2)
        self.refused("WRONG_TYPE", transaction.execute, {"increment": {"key": b"large", "delta": "1"}})
        self.assertEqual(transaction.commit().writes, 1)
        transaction = Transaction(self)
        for step in ({}, {"get": {}}, {"get": {"key": b"k", "as_of": 5}}, {"scan": {"space": "s", "revision": 1}},
                     {"get_space": {}}, {"receipt": {"key": b"k"}}, {"set": {"key": b"k", "append_number": True}},
                     {"set": {"key": b"k", "idempotency_key": "own"}}, {"next": {"name": "clock"}}):
            self.refused("INVALID_ARGUMENT", transaction.execute, step)
        for token in ("", "null", transaction.token[:-4]):
            self.refused("INVALID_ARGUMENT.*token", self.call, "Commit", transaction=token)
        self.assertEqual(transaction.commit().writes, 0)

    def test_every_client_makes_progress_on_hot_accounts(self):
        accounts = [b"account-%d" % number for number in range(10)]

        def transfer(seed):
            pair, token = random.Random(seed).sample(accounts, 2), ""
            for attempt in itertools.count(1):
                transaction = Transaction(self, token)
                transaction.execute(*({"increment": {"key": key, "delta": by}} for key, by in zip(pair, ("-1", "1"))))
                try:
                    transaction.commit()
                    return pair, attempt
                except Refused as refusal:
                    self.assertRegex(str(refusal), "^CONFLICT")
                    token = transaction.token

        with concurrent.futures.ThreadPoolExecutor(12) as clients:
            pairs, attempts = zip(*clients.map(transfer, range(72)))
        # A second retry is needed only if another of the keys changes, or a turn expires.
        self.assertIn(max(attempts), range(2, 6))
        for account in accounts:
            self.assertEqual(int(self.stored(account)), sum((to == account) - (of == account) for of, to in pairs))

    def test_abandoned_retry_blocks_nobody_for_long(self):
        first = Transaction(self)
        first.get(b"pinned")
        self.call("Rollback", transaction=Transaction(self, first.token).token)
        Transaction(self, first.token).set(b"pinned", b"abandoned")
        self.assertFalse(self.put(b"pinned").existed)

    def test_with_a_killed_leader_commits_are_repeatable(self):
        done, still_open = Transaction(self), Transaction(self)
        for transaction, name in ((done, "done"), (still_open, "open")):
            transaction.next(name)
            transaction.execute(*({"increment": {"key": f"{name}-{i}".encode(), "delta": "1"}} for i in range(4)))
        committed = done.commit()
        leader = self.cluster.leader_of("done", 60)
        leader.kill()
        self.addCleanup(leader.start)
        self.use([node for node in self.cluster.nodes if node is not leader])
        self.assertEqual([done.commit(), done.commit()], [committed] * 2)
        self.assertEqual(still_open.commit(), still_open.commit())
        self.assertEqual((self.stored(b"done-3"), self.stored(b"open-3")), (b"1", b"1"))
        self.assertEqual(Transaction(self).next("done"), 2)

    def test_rest_commit_and_reads_as_of_it(self):
        token = self.rest("POST /v1/transactions:begin")["transaction"]
        steps = [{"set": {"key": b64(b"past-%d" % number), "value": b64(b"v")}} for number in range(4)]
        token = self.rest("POST /v1/transactions:execute", {"steps": steps}, transaction=token)["transaction"]
        timestamp = int(self.rest("POST /v1/transactions:commit", {"transaction": token})["timestamp"])
        self.rest("DELETE /v1/keys", prefix="past-")
        epoch = datetime.datetime.fromtimestamp(0, datetime.timezone.utc)
        for micros, count in ((timestamp - 1, 0), (timestamp, 4)):
            time = (epoch + datetime.timedelta(microseconds=micros)).isoformat()
            self.assertEqual(len(request(self.node, "GET /v1/keys", prefix="past-", as_of=time)["entries"]), count)
            self.assertEqual(self.pawl("scan", "past-", "--as-of", time).count("\n"), count)

    def test_shell_commits(self):
        output = self.pawl(lines=["begin", "set sh-a 1", "increment sh-a 4", "next-sequence sh --create --initial 6",
                                  "set sh- x --append-number", "scan sh-", "commit", "get sh-7"])
        self.assertRegex(output, r"^begun timestamp \d+\nok\n5\n.* 7\nok key sh-7\nsh-7\tx\nsh-a\t5\n"
                                 r"committed timestamp \d+\nx\n$")
        output = self.pawl("--format", "json", lines=["begin", "commit", "begin", "rollback"])
        self.assertEqual([next(iter(json.loads(line))) for line in output.splitlines()],
                         ["begun", "committed", "begun", "rolled_back"])

    def test_shell_commits_nothing_after_an_error(self):
        for ending, code in ((["rollback"], 0), ([], 1), (["lock l", "commit"], 1), (["sett k v", "commit"], 64),
                             (["increment half 1", "commit"], 1), (["begin", "commit"], 1)):
            self.pawl("--keep-going", lines=["begin", "set half x", *ending], code=code)
            self.assertEqual(self.stored(b"half"), b"", ending)
        self.assertIn("no transaction", self.pawl(lines=["commit"], code=64))
        self.assertIn("shell", self.pawl("begin", code=64))

    def test_shell_reports_a_conflict(self):
        with subprocess.Popen([BIN / "pawl", "--endpoints", self.cluster.endpoints], text=True,
                              stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.PIPE) as shell:
            print("begin", file=shell.stdin, flush=True)
            self.assertIn("begun", shell.stdout.readline())
            self.put(b"contended", b"9")
            output, error = shell.communicate("increment contended 1\ncommit\n", timeout=90)
        self.assertEqual((output, shell.returncode, self.stored(b"contended")), ("1\n", 1, b"9"))
        self.assertRegex(error, "^conflict: .*run the transaction again")


if __name__ == "__main__":
    unittest.main()
