"""What operators can find out about requests: the busiest and the slow ones, and deletions, from every port."""

import contextlib
import http.client
import json
import re
import unittest

from access_fixture import AccessTest, bearer
from api_fixture import b64
from fixture import nodes, wait_for

STAGES = "queued_us", "computing_us", "disk_us", "waiting_us"


class Activity(AccessTest):
    flags = ["--slow-request-ms", "30"]

    @classmethod
    def prepare(cls, cluster):
        for node in cluster.nodes:
            node.etcd = f"{nodes.LOOPBACK}:{nodes.free_ports(1)[0]}"
            node.http = f"{nodes.LOOPBACK}:{nodes.free_ports(1)[0]}"
            node.command += ["--etcd", node.etcd, "--http", node.http]

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.tokens = {"root": cls.manage("POST /v1/users/root:add-token", label="main")["token"],
                      "shop": cls.add_user("shop", "read,write,allocate,lock", "shop/"),
                      "bank": cls.add_user("bank", "read,write", "bank/")}

    def as_user(self, user, route, body=None, **query):
        return self.rest(route, body, bearer(self.tokens[user]), **query)

    def with_token(self, token, line, code=0):
        return self.pawl(line, code, PAWL_USER="", PAWL_PASSWORD="", PAWL_TOKEN=token)

    def top(self, user="root"):
        return json.loads(self.with_token(self.tokens[user], "--format json top 100"))

    def take_turn(self, key):
        """Until it expires, other writes of the key wait."""
        def call(verb, **body):
            return self.rest(f"POST /v1/transactions:{verb}?encoding=base64", body,
                             bearer(self.tokens["root"]))["transaction"]
        steps = [{step: {"key": b64(key)}} for step in ("get", "set")]
        token = call("execute", transaction=call("begin"), steps=steps)
        self.redis(self.tokens["root"]).ask("SET", key, 1)
        call("begin", retry=token)

    def test_a_slow_request_names_its_user_client_name_and_stages(self):
        client = self.redis(self.tokens["shop"])
        ports = {b"shop/redis\x1b": lambda key: client.ask("SET", key, 2),
                 b"shop/rest": lambda key: self.as_user("shop", f"PUT /v1/keys/{key.decode()}", b"2"),
                 b"shop/grpc": lambda key: self.with_token(self.tokens["shop"], f"set {key.decode()} 2")}
        for key, write in ports.items():
            name = repr(key)[2:-1]

            def slow_write():
                self.take_turn(key)
                write(key)
                # On a busy machine, the read with which the CLI looks for the leader can be slow too.
                self.found = [it for it in self.top()["slow_requests"]
                              if (it["name"], it["user"], it["operation"]) == (name, "shop", "set")]
                return self.found

            wait_for(slow_write, "no slow request is shown")
            entry = self.found[0]
            self.assertEqual(entry["outcome"], "ok")
            self.assertRegex(entry["client"], r"^127.0.0.1:\d+$")
            self.assertEqual(entry["total_us"], sum(entry[stage] for stage in STAGES))
            self.assertGreaterEqual(entry["total_us"], 29_000)
        self.assertRegex(self.pawl("top 100"), r"set shop/redis\\x1b by shop from 127.0.0.1:\d+: ok")

        entry = next(it for it in client.ask("SLOWLOG", "GET", -1)
                     if (*it[3][:2], it[5]) == (b"set", b"shop/redis\\x1b", b"shop"))
        self.assertEqual(entry[4].decode(), "%s:%d" % client.socket.getsockname())
        self.assertEqual([word.split(b"=")[0].decode() for word in entry[3][2:]], ["outcome", *STAGES, "command"])
        self.assertEqual(len(client.ask("SLOWLOG", "GET", 1)), 1)
        other = self.redis(self.tokens["bank"])
        for shown in other.ask("SLOWLOG", "GET", -1), self.top("bank"), self.as_user("bank", "GET /v1/activity").body:
            self.assertIn("(hidden)", str(shown))
            self.assertNotIn("shop", str(shown))
        for words in ["GET", "x"], ["GET", -2], ["GET", 1, 2], ["LEN", 1], ["WHAT"]:
            self.assertRegex(client.ask("SLOWLOG", *words), "^-ERR")
        self.assertRegex(client.ask("SLOWLOG", "RESET"), "^-NOPERM")
        self.assertEqual(self.redis(self.tokens["root"]).pipeline("SLOWLOG RESET", "SLOWLOG LEN"), ["+OK", 0])

    def test_a_request_that_is_meant_to_wait_is_not_slow(self):
        client = self.redis(self.tokens["shop"])
        client.ask("LOCK.ACQUIRE", "shop/lock", 300)
        self.assertIsInstance(client.ask("LOCK.ACQUIRE", "shop/lock", 300, "WAIT", 60000), int)
        self.assertNotIn("watch-lock", str(self.top()))

    def test_the_busiest_come_first_in_the_sum_of_all_nodes(self):
        def shows_the_load():
            for node in self.cluster.nodes:
                shop, bank = self.redis(self.tokens["shop"], node), self.redis(self.tokens["bank"], node)
                shop.pipeline(*["INCR shop/orders"] * 5000)
                bank.pipeline(*(f"GET bank/{number % 2}" for number in range(3000)))
            self.report = self.top()
            # 15,000 requests in ten seconds, unless this machine took longer.
            return 70_000 < self.report["names"][0]["requests_per_minute"]

        wait_for(shows_the_load, "the rate is too low")
        self.assertEqual(self.report["names"][0]["subject"], "shop/orders")
        self.assertEqual({it["subject"] for it in self.report["names"][1:3]}, {"bank/0", "bank/1"})
        self.assertEqual([it["subject"] for it in self.report["users"][:2]], ["shop", "bank"])
        self.assertEqual([it["subject"] for it in self.report["clients"]], ["127.0.0.1"])
        self.assertEqual({it["subject"] for it in self.top("bank")["users"]}, {"bank", "(hidden)"})
        self.pawl("top 0", code=64)
        self.assertIn("unauthenticated", self.pawl("top", code=1, PAWL_USER="", PAWL_PASSWORD=""))

    def over_etcd(self, route, body):
        with contextlib.closing(http.client.HTTPConnection(self.node.etcd)) as client:
            client.request("POST", f"/v3/kv/{route}", json.dumps(body), {"authorization": self.tokens["root"]})
            self.assertIn("header", json.load(client.getresponse()))

    def test_the_busiest_names_of_every_database_and_port(self):
        root = self.redis(self.tokens["root"])
        hot = {"key": b64(b"/registry/hot")}
        rows = {"in-database-1": lambda: root.pipeline("SELECT 1", *["GET in-database-1"] * 500),
                "in-database-15": lambda: root.pipeline("SELECT 15", *["SET in-database-15 1"] * 500),
                "by-script": lambda: root.pipeline(*["EVAL redis.call('get',KEYS[1]) 1 by-script"] * 50),
                "/registry/hot": lambda: [self.over_etcd("txn", {
                    "compare": [{**hot, "target": "MOD", "mod_revision": 5}],
                    "success": [{"request_delete_range": hot}]})
                    for _ in range(20)]}
        for name, load in rows.items():
            with self.subTest(name):
                wait_for(lambda: load() and any(it["subject"].startswith(name) for it in self.top()["names"]),
                         "the name is missing", 20)

    def test_the_slow_log_keeps_the_cause_with_the_clients_command(self):
        root = self.redis(self.tokens["root"])
        root.ask("SELECT", 4)

        def flush():
            for part in range(10):
                root.ask("MSET", *(word for number in range(5000) for word in (f"{part}-{number}", 1)))
            root.ask("SLOWLOG", "RESET")
            root.ask("FLUSHDB")

        rows = {"eval": lambda: root.ask("EVAL", "local x = 0 for i = 1, 9000000 do x = x + i end", 1, "report"),
                "flushdb": flush}
        for command, cause in rows.items():
            def is_logged():
                cause()
                return f"command={command}" in str(root.ask("SLOWLOG", "GET", -1)).lower()

            with self.subTest(command):
                wait_for(is_logged, "the command is not in the slow log")

        def is_full_of_victims():
            self.take_turn(b"{v}0")
            clients = [self.redis(self.tokens["root"]) for _ in range(4)]
            for client in clients:
                client.send(["SET {v}0 1"] * 100)
            for client in clients * 100:
                client.read()
            return root.ask("SLOWLOG", "LEN") == 128

        wait_for(is_full_of_victims, "the slow log does not fill")
        self.assertIn("command=flushdb", str(root.ask("SLOWLOG", "GET", -1)).lower())

    def test_deletions_are_logged_with_their_user(self):
        root = self.redis(self.tokens["root"])
        step = {"delete_range": {"prefix": b64(b"shop/txn/")}}

        def over_etcd():
            self.over_etcd("put", {"key": b64(b"e/1")})
            self.over_etcd("deleterange", {"key": b64(b"e/"), "range_end": b64(b"e0")})

        root.pipeline("MSET shop/cli/1 a shop/cli/2 b shop/rest/1 c shop/txn/1 d",
                      *(f"INCRBY shop/{name} 41" for name in "by-cli by-del by-script kept expires rewound".split()))
        root.pipeline("MULTI", "DEL shop/kept", "SEQ.NEXT shop/missing", "EXEC", "PEXPIRE shop/expires 1")
        rows = {
            "range deletion user=root .* prefix=shop/cli/ .* keys=2 result=done":
                lambda: self.pawl("delete-range shop/cli/"),
            "range deletion user=shop .* prefix=shop/rest/":
                lambda: self.as_user("shop", "DELETE /v1/keys", prefix="shop/rest/"),
            "range deletion user=shop .* prefix=shop/txn/":
                lambda: self.as_user("shop", "POST /v1/transactions", {"steps": [step]}),
            "range deletion user=root .* space=etcd .* start=e/ end=e0 keys=1": over_etcd,
            r"range deletion user=root .* space=\S*3 ":
                lambda: root.pipeline("SELECT 3", "SET a 1", "SET b 1", "FLUSHDB", "SELECT 0"),
            "stream deletion user=root .* name=by-cli result=done":
                lambda: [self.pawl(f"stream {verb} by-cli") for verb in ("create", "delete")],
            "stream deletion user=root .* name=by-rest result=done":
                lambda: (self.pawl("stream create by-rest"), self.as_user("root", "DELETE /v1/streams/by-rest")),
            "sequence deletion user=root .* name=shop/by-cli .* last_value=41":
                lambda: self.pawl("delete-sequence shop/by-cli"),
            "sequence rewind user=root client=127.0.0.1:.* name=shop/rewound .* last_value=41":
                lambda: self.pawl("alter-sequence shop/rewound --restart 1 --rewind"),
            "sequence deletion user=root .* name=shop/by-del ": lambda: root.ask("DEL", "shop/by-del"),
            "sequence deletion user=root .* name=shop/by-script ":
                lambda: root.ask("EVAL", "redis.call('del', 'shop/by-script')", 0),
        }
        for line, delete in rows.items():
            with self.subTest(line):
                delete()
                wait_for(lambda: re.search(line, self.node.log_path.read_text()), "the line is missing", 10)
        last_values = re.compile(r"sequence deleted name=shop/(\S+) last_value=41")
        for node in self.cluster.nodes:
            wait_for(lambda: set(last_values.findall(node.log_path.read_text())) == {"by-cli", "by-del", "by-script"},
                     "the last values are not logged", 10)
        self.assertNotIn("shop/kept", self.node.log_path.read_text())

    def test_refused_logins_and_denied_requests_are_counted(self):
        def count(outcome):
            with contextlib.closing(http.client.HTTPConnection(self.node.http, timeout=60)) as connection:
                connection.request("GET", "/metrics")
                text = connection.getresponse().read().decode()
            return int(re.search(rf'pawl_answers_total{{outcome="{outcome}"}} (\d+)', text)[1])

        rows = [("unauthenticated", lambda: self.with_token("pawl_0", "get shop/a", 1)),
                ("unauthenticated", lambda: self.rest("GET /v1/keys/shop/a", None, bearer("pawl_0"), status=401)),
                ("unauthenticated", lambda: self.redis().ask("AUTH", "pawl_0")),
                ("permission-denied", lambda: self.with_token(self.tokens["bank"], "get shop/a", 1)),
                ("permission-denied", lambda: self.as_user("bank", "GET /v1/keys/shop/a", status=403)),
                ("permission-denied", lambda: self.redis(self.tokens["bank"]).ask("GET", "shop/a"))]
        for number, (outcome, call) in enumerate(rows):
            before = count(outcome)
            call()
            self.assertGreater(count(outcome), before, number)

    def test_the_backup_right_allows_nothing_else(self):
        token = self.add_user("archive", "backup", "", "*")
        self.await_status(self.node, bearer(token), 200)
        self.rest("POST /v1/roles/archive:grant", {"rights": "backup"}, bearer(self.tokens["root"]), status=400)
        file = self.cluster.folder / "pawl.backup"
        for line, code in (f"backup {file}", 0), ("get shop/a", 1), ("get-space", 1), ("user list", 1):
            self.with_token(token, line, code)
        self.assertIn("no backup right", self.with_token(self.tokens["shop"], f"backup {file}", 1))


if __name__ == "__main__":
    unittest.main()
