"""The gRPC services that the method table serves."""

import unittest

from api_fixture import VALUE_MAX, ApiTest, error_in, protos
from fixture import wait_for


class Store(ApiTest):
    flags = ["--clients-mb", "4"]

    def test_keys(self):
        key, value = b"\0\xff", b"v" * VALUE_MAX
        self.assertFalse(self.rpc("Store/Get", key=key).result().HasField("entry"))
        written = self.rpc("Store/Set", key=key, value=value).result()
        # More in total than --clients-mb: a response that was read no longer counts.
        for node in self.cluster.nodes + [self.node] * 4:
            entry = self.rpc("Store/Get", node, key=key).result().entry
            self.assertEqual((entry.value, entry.revision), (value, written.revision))
        self.assertFalse(self.rpc("Store/Set", key=key, if_absent=True).result().applied)
        self.assertEqual(self.rpc("Store/Scan", omit_values=True).result().entries[0].key, key)
        self.assertTrue(self.rpc("Store/Delete", key=key).result().applied)

    def test_a_repeated_transaction_runs_once(self):
        steps = [{"next": {"name": "orders", "create": True}}, {"set": {"key": b"orders/", "append_number": True}}]
        for node in self.cluster.nodes:
            reply = self.rpc("Store/Txn", node, steps=steps, idempotency_key="once").result()
            self.assertEqual(reply.results[1].write.key, b"orders/1")

    def test_large_reads_on_an_exchange_stream_succeed_or_are_refused(self):
        api, store = protos()
        self.rpc("Store/Set", key=b"large", value=b"v" * VALUE_MAX).result()
        calls = [{"id": number, "store": store.Step(get={"key": b"large"}).SerializeToString()} for number in range(50)]
        channel = self.channel(self.cluster.sole_leader(60))
        exchange = channel.stream_stream("/pawl.v1.Sequencer/Exchange", None, api.ExchangeReply.FromString)
        replies = exchange(iter([api.ExchangeRequest(calls=calls).SerializeToString()]), timeout=60)
        answers = [answer for reply in replies for answer in reply.answers]
        self.assertEqual(sorted(answer.id for answer in answers), list(range(50)))
        for answer in answers:
            self.assertTrue(len(answer.store) > VALUE_MAX or answer.error.code == api.OVERLOADED, answer.error)

    def test_invalid_requests(self):
        for call in (self.rpc("Store/Get"), self.rpc("Store/Txn", steps=[{}]), self.rpc("Store/Watch", cursor="x"),
                     self.rpc("Store/ReadEvents", group=99),
                     self.channel().unary_unary("/pawl.v1.Store/Set").future(b"\xff"),
                     self.channel().unary_stream("/pawl.v1.Store/Watch")(b"\xff")):
            self.assertEqual((call.code().name, error_in(call)[1]), ("INVALID_ARGUMENT", "INVALID_ARGUMENT"))

    def test_reflection_and_health(self):
        reflect = self.channel().stream_stream("/grpc.reflection.v1alpha.ServerReflection/ServerReflectionInfo")
        list_services, file_of_store = b"\x3a\x00", b"\x22\x0dpawl.v1.Store"
        services, files = reflect(iter([list_services, file_of_store]), timeout=60)
        self.assertIn(b"pawl.v1.Store", services)
        self.assertIn(b"SetKeyRequest", files)
        check = self.channel().unary_unary("/grpc.health.v1.Health/Check")
        wait_for(lambda: check(b"\x0a\x0dpawl.v1.Store") == b"\x08\x01", "the store is not SERVING")

    def test_election_streams(self):
        observer = self.rpc("Elections/Observe", name="boss")
        self.assertFalse(next(observer).HasField("lock"))
        (leader,) = self.rpc("Elections/Campaign", name="boss", owner="a", lease_ms=600000)
        self.assertEqual(next(observer).lock.owner, "a")
        leaving, staying = (self.rpc("Locks/Wait", name="boss", owner=owner, lease_ms=600000) for owner in "bc")
        self.assertTrue(next(leaving).in_line and next(staying).in_line)
        leaving.cancel()
        wait_for(lambda: len(self.rpc("Locks/List").result().claims) == 2, "the cancelled candidate stays queued")
        self.rpc("Elections/Resign", name="boss", token=leader.lock.token).result()
        self.assertEqual([next(stream).lock.owner for stream in (staying, observer)], ["c", "c"])


if __name__ == "__main__":
    unittest.main()
