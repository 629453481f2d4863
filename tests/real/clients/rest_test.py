"""The operations of the REST API."""

import datetime
import re
import subprocess
import unittest
import urllib.parse

from api_fixture import VALUE_MAX, ApiTest, b64, next_event, protos, request
from fixture import ROOT, wait_for


class Operations(ApiTest):
    def test_plain_curl(self):
        def curl(path, *flags):
            return subprocess.check_output(["curl", "-fsS", "--noproxy", "*", *flags, f"{self.node.rest}/v1/{path}"])

        curl("keys/a/b", "-X", "PUT", "-d", "hello")
        self.assertEqual(curl("keys/a/b"), b"hello")
        curl("sequences/curl", "-X", "PUT")
        self.assertIn(b'"value":"1"', curl("sequences/curl:next", "-X", "POST"))

    def test_a_value_is_raw_and_never_a_page(self):
        value = b"<b>bold</b>" + bytes(range(256))
        written = self.rest("PUT /v1/keys/page.html", value, {"Content-Type": "text/html"})
        for node in self.cluster.nodes:
            read = self.rest("GET /v1/keys/page.html", node=node, headers={"Accept": "application/json, */*"})
            self.assertEqual(read.body, value)
            self.assertEqual([read.headers[name] for name in ("ETag", "Content-Type", "X-Content-Type-Options")],
                             [written.headers["ETag"], "application/octet-stream", "nosniff"])
        self.assertEqual(self.rest("HEAD /v1/keys/page.html").headers["Content-Length"], str(len(value)))
        for options in ({"format": "json"}, {"headers": {"Accept": "application/json"}}):
            self.assertEqual(self.rest("GET /v1/keys/page.html", **options)["entry"]["value"], b64(value))
        self.rest("DELETE /v1/keys/page.html")
        for method in ("GET", "DELETE"):
            self.rest(f"{method} /v1/keys/page.html", status=404, code="NOT_FOUND")

    def test_keys_are_binary(self):
        paths = ["/lead//trail/", "user:1:name", "a+b", "x%3Aexists", "../up", urllib.parse.quote(bytes(range(256)))]
        for path in paths:
            self.rest(f"PUT /v1/keys/{path}", path, space="binary")
            self.assertEqual(self.rest(f"GET /v1/keys/{path}", space="binary").body, path.encode())
            self.assertTrue(self.rest(f"GET /v1/keys/{path}:exists", space="binary")["exists"])
        self.assertEqual([entry["key"] for entry in self.rest("GET /v1/keys", space="binary")["entries"]],
                         [b64(key) for key in sorted(map(urllib.parse.unquote_to_bytes, paths))])

    def test_ordinary_forms(self):
        self.assertEqual(self.rest("POST /v1/keys/visits:increment", {"delta": 5})["number"], "5")
        self.assertEqual(self.rest("POST /v1/keys/visits:increment", {"delta": 2**53})["number"], str(2**53 + 5))
        self.assertEqual(self.rest("POST /v1/keys/part:increment", {"delta": 0.5, "fractional": True})["number"], "0.5")
        self.rest("POST /v1/sequences/forms:next", create=False, status=404)
        self.assertEqual(self.rest("POST /v1/sequences/forms:next/", create=True)["value"], "1")
        self.assertEqual(self.rest("POST /v1/sequences/forms:reserve", b'\xef\xbb\xbf{"count": 3}\r\n')["last"], "4")
        self.assertEqual(self.rest("POST /v1/sequences/forms:reserve", "{'count': 2,}")["last"], "6")
        self.assertEqual(len(self.rest("GET /v1/keys/", prefix="visits")["entries"]), 1)
        self.rest("GET /v1/cluster/")
        self.rest("GET /v1/keys/visits/", status=404, code="NOT_FOUND")
        for method in ("PUT", "DELETE"):
            self.rest(f"{method} /v1/keys/", status=400)

    def test_text_encoding(self):
        text = {"encoding": "text"}
        watch = self.stream("GET /v1/watch", prefix="text/", **text)
        next_event(watch)
        steps = [{"set": {"key": "text/one", "value": 'fäst "\0'}}, {"set": {"key": "text/two", "value": 2}},
                 {"set": {"key": "text/raw", "value_base64": b64(b"\xff")}}, {"get": {"key": "text/one"}},
                 {"delete": {"key": "text/none", "ifValue": "not base64!"}}]
        results = self.rest("POST /v1/transactions", {"steps": steps}, **text)["results"]
        self.assertEqual(results[3]["get"]["entry"]["value"], 'fäst "\0')
        self.assertEqual([self.rest(f"GET /v1/keys/text/{key}").body for key in ("one", "raw", "two")],
                         ['fäst "\0'.encode(), b"\xff", b"2"])
        entries = self.rest("GET /v1/keys", prefix="text/", **text)["entries"]
        self.assertEqual([(it["key"], it.get("value"), it.get("value_base64")) for it in entries],
                         [("text/one", 'fäst "\0', None), ("text/raw", None, "/w=="), ("text/two", "2", None)])
        refused = self.rest("PUT /v1/keys/text/two?if_absent&return_previous&encoding=text", status=412)
        self.assertEqual(refused["response"]["previous"]["value"], "2")
        while not (events := next_event(watch)["data"]["events"]):
            pass
        self.assertRegex(events[0]["entry"]["key"], "^text/")
        self.rest("PUT /v1/roles/text")
        self.rest("POST /v1/roles/text:grant", {"rights": "read", "prefix": "billing/"}, **text)
        self.assertIn(b64(b"billing/").encode(), self.rest("GET /v1/roles").body)
        self.assertIn(b'"billing/"', self.rest("GET /v1/roles", **text).body)
        self.rest("GET /v1/keys", encoding="utf8", status=400)
        for body in ("{'steps': []}", b'{"steps": [{"get": {"key": "\xff"}}]}', '{"steps_base64": []}', "{}\0"):
            self.rest("POST /v1/transactions", body, status=400, **text)

    def test_preconditions(self):
        failed = {"status": 412, "code": "CONFLICT"}
        for tag in ("*", '"0"', '"x"', ""):
            self.rest("PUT /v1/keys/cas", "0", {"If-Match": tag}, **failed)
        first = self.rest("PUT /v1/keys/cas", "1", {"If-None-Match": "*"}).headers["ETag"]
        refused = self.rest("PUT /v1/keys/cas?return_previous", "2", {"If-None-Match": "*"}, **failed)
        self.assertEqual(refused["response"]["previous"]["value"], b64(b"1"))
        self.rest("GET /v1/keys/cas", headers={"If-None-Match": first}, status=304)
        second = self.rest("PUT /v1/keys/cas", "2", {"If-Match": first}).headers["ETag"]
        for method in ("PUT", "DELETE", "GET"):
            self.rest(f"{method} /v1/keys/cas", headers={"If-Match": first}, **failed)
        self.rest("PUT /v1/keys/cas", "3", if_value="1", **failed)
        self.rest("POST /v1/keys/cas:append", "3", {"If-Match": first}, status=400)
        self.assertEqual(self.rest("GET /v1/keys/cas", headers={"If-None-Match": first}).body, b"2")
        self.rest("DELETE /v1/keys/cas", headers={"If-Match": second})

    def test_idempotency_key(self):
        for node, key in zip(self.cluster.nodes, ("once", '"once"', "once")):
            options = {"headers": {"Idempotency-Key": key}, "node": node}
            self.assertEqual(self.rest("POST /v1/keys/hits:increment?delta=5", **options)["number"], "5")
            self.assertEqual(self.rest("POST /v1/sequences/once:next?create", **options)["value"], "1")
        self.rest("POST /v1/keys/hits:increment?delta=6", **options, status=422, code="KEY_REUSED")
        self.rest("PUT /v1/keys/once", status=409, code="WRONG_TYPE")

    def test_history(self):
        old, new = (self.rest("PUT /v1/keys/k", value, space="history") for value in ("old", "new"))
        time = datetime.datetime.fromtimestamp(0, datetime.timezone(datetime.timedelta(hours=2)))
        time += datetime.timedelta(microseconds=int(old["timestamp"]))
        for query in (f"revision={old['revision']}", f"as_of={old['timestamp']}", f"as_of={time.isoformat()}"):
            self.assertEqual(self.rest(f"GET /v1/keys/k?space=history&{query}").body, b"old")
        self.rest("POST /v1/space:compact", space="history", revision=new["revision"])
        self.rest("GET /v1/keys/k", space="history", revision=old["revision"], status=410, code="COMPACTED")
        self.assertEqual(self.rest("GET /v1/space", space="history")["first_revision"], new["revision"])

    def test_ranges_and_expiry(self):
        for number in range(8):
            self.rest(f"POST /v1/keys/range{number}:append", "x")
        self.assertEqual(len(self.rest("GET /v1/keys", prefix="range", limit=3)["entries"]), 3)
        self.rest("POST /v1/keys/range0:extend", {"ttl_ms": 1})
        wait_for(lambda: request(self.node, "GET /v1/keys/range0").status == 404, "the key does not expire")
        self.rest("DELETE /v1/keys", status=400)
        self.rest("DELETE /v1/keys/", status=400)
        self.assertEqual(self.rest("DELETE /v1/keys", prefix="range")["deleted"], "7")

    def test_transaction(self):
        steps = [{"next": {"name": "invoices", "create": True}},
                 {"set": {"key": b64(b"invoices/"), "value": b64(b"paid"), "append_number": True}}]
        body = {"conditions": [{"key": {"key": b64(b"invoices/1"), "target": "VERSION"}}], "steps": steps}
        self.assertEqual(self.rest("POST /v1/transactions", body)["results"][0]["reserve"]["first"], "1")
        self.assertEqual(self.rest("GET /v1/keys/invoices/1").body, b"paid")
        self.rest("POST /v1/transactions", body, status=409, code="CONFLICT")

    def test_sequences(self):
        self.rest("PUT /v1/sequences/s/1", {"initial": 2**62})
        self.rest("PATCH /v1/sequences/s/1", increment=2)
        self.assertEqual(self.rest("POST /v1/sequences/s/1:reserve", count=2)["last"], str(2**62 + 4))
        self.rest("POST /v1/sequences:transact", {"calls": [{"next": {"name": "s/1"}}]})
        self.assertEqual(self.rest("GET /v1/sequences", prefix="s/")["sequences"][0]["current"], str(2**62 + 6))
        self.rest("DELETE /v1/sequences/s/1")
        self.rest("GET /v1/sequences/s/1", status=404, code="NOT_FOUND")

    def test_locks_and_guards(self):
        token = self.rest("POST /v1/locks/job:acquire", lease_ms=600000)["lock"]["token"]
        self.rest("POST /v1/locks/job:acquire", lease_ms=1000, status=409, code="LOCK_HELD")
        guarded = f"PUT /v1/keys/job/state?guard.lock=job&guard.token={token}"
        self.rest(guarded, "first")
        leaving, staying = (self.stream("POST /v1/locks/job:wait", lease_ms=600000) for _ in range(2))
        leaving.close()
        wait_for(lambda: len(self.rest("GET /v1/locks?prefix=job")["claims"]) == 2, "the waiter stays queued")
        self.rest("POST /v1/locks/job:release", token=token)
        self.assertEqual([next_event(staying)["data"]["in_line"] for _ in range(2)], [True, False])
        self.assertEqual(staying.read(), b"")
        self.rest(guarded, "second", status=409, code="FENCED")

    def test_a_key_ends_with_its_lease(self):
        token = self.rest("POST /v1/leases/service:grant", lease_ms=600000)["lock"]["token"]
        self.rest("PUT /v1/keys/service/a?session.lock=service")
        self.rest("POST /v1/leases/service:revoke", token=token)
        self.rest("GET /v1/keys/service/a", status=404)

    def test_cluster(self):
        self.assertEqual(len(self.rest("GET /v1/cluster?with_groups")["groups"]), 16)
        refused = self.rest("POST /v1/cluster:change-members?change=SET_ADDRESS&id=1", status=400)
        self.assertIn("HOST:PORT", refused["detail"])
        route = "POST /v1/cluster:set-priority?id=1&priority=1"
        wait_for(lambda: request(self.cluster.leader(60), route).status == 200, "the leader refuses the request")

    def test_every_method_is_described_and_served(self):
        document = self.rest("GET /openapi.json")
        routes = {f"{verb.upper()} {path}": operation
                  for path, verbs in document["paths"].items() for verb, operation in verbs.items()}
        methods = {f"{service.name}_{method.name}" for module in protos()
                   for service in module.DESCRIPTOR.services_by_name.values() for method in service.methods}
        self.assertLessEqual(methods - {"Sequencer_Exchange", "Leases_KeepAlive"},
                             {operation["operationId"] for operation in routes.values()})
        self.assertEqual(set(re.findall(r"#/components/schemas/([\w.]+)", document.body.decode())),
                         set(document["components"]["schemas"]))
        manual = (ROOT / "docs/reference/rest.md").read_text()
        for route, operation in routes.items():
            with self.subTest(route):
                self.assertTrue(operation["description"])
                self.assertRegex(manual, re.match(r"\w+ (/\w+/\w+)", route)[1] + r"\b")
                self.assertIn("unknown query parameter 'typo'", self.rest(route, typo=1, status=400)["detail"])


class Limits(ApiTest):
    node_count = 1
    flags = ["--quota-mb", "8"]

    def test_oversize_and_full_quota(self):
        value = b"v" * VALUE_MAX
        too_large = {"status": 413, "code": "INVALID_ARGUMENT"}
        self.rest("PUT /v1/keys/0", value + b"!", **too_large)
        self.rest("PUT /v1/keys/0", iter([value, b"!"]), **too_large)
        self.rest("POST /v1/transactions", {"steps": [{"set": {"key": "MA==", "value": b64(value + b"!")}}]},
                  **too_large)
        self.assertEqual(self.rpc("Store/Set", key=b"0", value=value + b"!").code().name, "INVALID_ARGUMENT")
        self.rest("GET /v1/keys/0", status=404)

        stored = next(n for n in range(10) if request(self.node, f"PUT /v1/keys/{n}", value).status != 200)
        self.rest(f"PUT /v1/keys/{stored}", value, status=507, code="QUOTA_EXCEEDED")
        self.rest(f"GET /v1/keys/{stored}", status=404)
        self.assertEqual(self.rest("GET /v1/keys/0").body, value)
        self.rest("DELETE /v1/keys/0")
        self.rest(f"PUT /v1/keys/{stored}", value)


if __name__ == "__main__":
    unittest.main()
