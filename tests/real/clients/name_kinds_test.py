"""A name is a key or a sequence. Using it as the other kind shows its value, or names the cause and a remedy."""

import contextlib
import http.client
import json
import unittest

from fixture import ClusterTest, nodes
from resp_client import Client


class NameKinds(ClusterTest):
    def serve(self, *flags):
        rest = f"{nodes.LOOPBACK}:{nodes.free_ports(1)[0]}"
        (self.node,) = self.start(1, lambda _: ["--rest", rest, *flags]).nodes
        self.node.rest = rest
        self.client = self.enterContext(Client(self.node.resp))
        self.cli("set seats 5")

    def cli(self, line, **options):
        return self.pawl(self.node.grpc, *line.split(), **options)

    def redis(self, commands):
        return self.client.pipeline(*commands.split(";"))

    def rest(self, path):
        with contextlib.closing(http.client.HTTPConnection(self.node.rest, timeout=60)) as connection:
            connection.request("GET", "/v1/keys/" + path, headers={"Accept": "application/json"})
            response = connection.getresponse()
            return response.status, json.load(response)

    def test_cli_reads_show_a_sequence(self):
        self.serve()
        self.redis("INCRBY visits 7")
        self.assertEqual([self.cli("get visits"), self.cli("exists visits")], ["7", "true\n"])
        self.assertEqual(self.cli("transact get visits"), "then\nvisits\t7\n")
        self.assertIn("\n7\n5\n", self.cli("", script=b"begin\nget visits\nget seats\ncommit\n"))
        for line in "get nobody", "get visits --include-sequence=false", "get visits --space other":
            self.assertEqual(self.cli(line, code=1), "not found\n")
        self.assertIn("delete-sequence", self.cli("set visits 1", code=1))
        self.assertIn("use get, set or increment", self.cli("next-sequence seats", code=1))

    def test_cli_conditions_on_the_other_kind(self):
        self.serve()
        self.redis("INCR visits")
        steps = "then increment yes 1 else increment no 1"
        self.assertIn("`key seats number", self.cli(f"transact if seats value lt 100 {steps}", code=1))
        for test in "exists", "number lt 100", "value = 1":
            self.assertIn("`visits value", self.cli(f"transact if key visits {test} {steps}", code=1))
        self.assertEqual(self.redis("EXISTS yes no"), [0])
        self.assertEqual(self.cli(f"transact if key visits missing and seats incarnation = 0 {steps}"), "then\n1\n")
        self.assertEqual(self.cli(f"transact if key seats number = 5 and visits value = 1 {steps}"), "then\n2\n")
        changes_kind = "transact if late value = 1 then else set late 1 --idempotency-key once"
        self.assertEqual(self.cli(changes_kind), self.cli(changes_kind))

    def test_rest(self):
        self.serve()
        self.redis("INCR visits")
        for path in "visits", "visits:exists":
            status, reply = self.rest(path)
            self.assertEqual(status, 409)
            self.assertIn("include_sequence", str(reply))
        self.assertTrue(self.rest("visits?include_sequence=true")[1]["entry"]["is_sequence"])
        self.assertEqual([bool(self.rest(f"{it}:exists")[1].get("exists")) for it in ("seats", "nobody")],
                         [True, False])

    def test_redis_errors_give_the_remedy(self):
        self.serve()
        for reply in self.redis("INCR visits;SET visits 1;DECR visits;APPEND visits 1")[1:]:
            self.assertRegex(reply, "^-WRONGTYPE .*--resp-incr-keys yes")
        self.assertRegex(self.redis("SEQ.NEXT seats")[0], "^-WRONGTYPE .*use GET and SET")

    def test_incr_can_create_keys(self):
        self.serve("--resp-incr-keys", "yes")
        self.assertEqual(self.redis("INCR a;INCRBY a 4;DECR a;SET a 9 EX 100;INCR a;PERSIST a"),
                         [1, 5, 4, "+OK", 10, 1])
        self.assertEqual(self.redis("MULTI;INCR b;INCR b;DECR b;EXEC")[-1], [1, 2, 1])
        self.assertEqual(self.client.ask("EVAL", "redis.call('incr', 'c') return redis.call('decrby', 'c', 3)", 0), -2)
        self.assertEqual(self.redis("INCR d KEY once;INCR d KEY once;DECR d"), [1, 1, 0])
        self.assertRegex(self.redis("SET text x;INCR text")[1], "^-ERR value is not an integer")
        self.assertEqual(self.cli("list-sequences"), "")
        self.cli("create-sequence tens 0 10")
        self.assertEqual(self.redis("INCR tens;INCR tens"), [10, 20])

    def test_no_creation_takes_precedence(self):
        self.serve("--resp-incr-keys", "yes", "--resp-create", "no")
        self.assertRegex(self.redis("INCR a")[0], "^-NOTFOUND")


if __name__ == "__main__":
    unittest.main()
