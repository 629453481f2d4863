"""Logins, revocation and administration on a cluster with access control."""

import os
import pty
import subprocess
import time
import unittest

import grpc

from access_fixture import PASSWORD, POLICY_SPACE, AccessTest, basic, bearer
from api_fixture import b64, next_event, protos, request
from fixture import BIN, wait_for


def final_error(stream):
    while (event := next_event(stream)).get("event") != "error":
        assert not event["data"].get("events"), event
    return event["data"]["code"]


class Cluster(AccessTest):
    def test_command_line(self):
        path = self.cluster.folder / "password"
        path.write_bytes(b"\xef\xbb\xbfsecond secret\r\n")
        for line in (f"user add ann --new-password-file {path}", "role add shop", "user grant ann shop",
                     "role grant shop read,write shop/"):
            self.pawl(line)
        self.assertIn("ann roles=shop password=yes", self.pawl("user list"))
        self.assertIn("shop\n  read 'shop/'\n  write 'shop/'\n", self.pawl("role list"))
        self.assertIn("logged in as ann", self.pawl(f"auth status --user ann --password-file {path}"))
        path.write_text("second secret\r\n", "utf-16")
        self.assertIn("logged in as ann", self.pawl(f"auth status --user ann --password-file {path}"))
        token = self.pawl("user add-token ann ci").strip()
        self.await_status(self.cluster.leader_of("shop", 60), bearer(token), 200)
        self.pawl("set shop/a 1", PAWL_TOKEN=token)
        self.assertIn("no write right on 'x'", self.pawl("set x 1", 1, PAWL_TOKEN=token))
        self.assertIn("no read right", self.pawl("watch x", 1, PAWL_TOKEN=token))
        self.assertIn("not an administrator", self.pawl("leader priority 1 5", 1, PAWL_TOKEN=token))
        self.assertIn("authentication required", self.pawl("get x", 1, PAWL_USER="", PAWL_PASSWORD=""))
        self.pawl("status", PAWL_USER="", PAWL_PASSWORD="")
        self.assertNotIn("misplaced", self.pawl("user add bob misplaced", 64))
        self.assertIn("PAWL_NEW_PASSWORD", self.pawl("user add bob", 64))
        self.pawl("user add bob", 1, PAWL_NEW_PASSWORD="short")
        for line in ("user add a/b --no-password", "role grant shop fly x", "role revoke shop read shop",
                     "role delete admin", "user grant ann nothing", "role add shop"):
            self.pawl(line, 1)
        wait_for(lambda: "access denied" in self.node.log_path.read_text(), "a logged denial")
        log = self.node.log_path.read_text()
        self.assertRegex(log, "access denied .* client=127.0.0.1:")
        self.assertRegex(log, "admin action user=root .*AddUser.*ann")
        for secret in ("second secret", "correct horse", token, "argon2"):
            self.assertNotIn(secret, log)

    def test_the_shell_prompts_and_keeps_secrets_out_of_its_history(self):
        terminal, device = pty.openpty()
        self.addCleanup(os.close, terminal)
        shell = self.enterContext(subprocess.Popen(
            [BIN / "pawl", "--endpoints", self.node.grpc, "--user", "root"], stdin=device, stdout=device,
            stderr=device, start_new_session=True, env=os.environ | {"HOME": str(self.cluster.folder)}))
        self.addCleanup(shell.kill)
        os.close(device)
        for prompt, line in (("Password: ", PASSWORD), ("pawl> ", "user add tim misplaced"), ("pawl> ", "user add tim"),
                             ("New password: ", PASSWORD), ("Verifying", PASSWORD), ("pawl> ", "quit")):
            shown = b""
            while prompt.encode() not in shown:
                shown += os.read(terminal, 4096)
            os.write(terminal, line.encode() + b"\n")
        self.assertEqual(shell.wait(60), 0)
        self.assertEqual((self.cluster.folder / ".pawl_history").read_text(), "user add tim\nquit\n")
        self.rest("GET /v1/auth", headers=basic("tim"))

    def test_revocation_reaches_connections_and_streams_on_another_node(self):
        token, other = self.add_user("leaver", "read,allocate"), self.cluster.nodes[0]
        self.await_status(other, bearer(token), 200)
        client = self.redis(token, other)
        self.assertEqual(client.pipeline("INCR app/n", "GET app/n"), [1, b"1"])
        streams = [self.stream(route, headers=bearer(token), node=other)
                   for route in ("GET /v1/watch?key=app/w", "GET /v1/elections/app/e:observe")]
        self.manage("POST /v1/roles/leaver:revoke", rights="read", prefix=b64(b"app/"))
        self.assertEqual([final_error(stream) for stream in streams], ["PERMISSION_DENIED"] * 2)
        self.assertEqual([str(it)[:7] for it in client.pipeline("INCR app/n", "GET app/n", "INCR app/n")],
                         ["2", "-NOPERM", "3"])
        self.manage("POST /v1/users/leaver:delete-token", label="main")
        self.await_status(other, bearer(token), 401)
        self.assertRegex(client.ask("INCR", "app/n"), "^-NOAUTH")

    def test_a_waiter_whose_right_was_revoked_does_not_get_the_lock(self):
        token, root = self.add_user("queuer", "lock"), basic("root")

        def claims():
            return self.rest("GET /v1/locks?prefix=app/queue", headers=root)["claims"]

        held = self.rest("POST /v1/locks/app/queue:acquire", headers=root, lease_ms=600000)["lock"]["token"]
        streams = [self.stream("POST /v1/locks/app/queue:wait", headers=bearer(token) | key, lease_ms=600000)
                   for key in ({}, {"Idempotency-Key": "queued"})]
        client = self.redis(token)
        client.send(["LOCK.ACQUIRE app/queue 600000 WAIT 600000"])
        wait_for(lambda: len(claims()) == 4, "the waiters did not queue")
        self.manage("POST /v1/roles/queuer:revoke", rights="lock", prefix=b64(b"app/"))
        self.rest("POST /v1/locks/app/queue:release", headers=root, token=held)
        for stream in streams:
            self.assertTrue(next_event(stream)["data"]["in_line"])
            self.assertEqual(next_event(stream)["data"]["code"], "PERMISSION_DENIED")
        self.assertRegex(client.read(), "^-NOPERM")
        wait_for(lambda: not claims(), "a waiter kept the lock")

    def test_a_place_without_a_waiting_call_ends_with_the_right(self):
        root = basic("root")
        users = [bearer(self.add_user(name, "lock")) for name in ("departer", "stayer")]

        def tokens():
            return [it["lock"]["token"] for it in self.rest("GET /v1/locks?prefix=app/place", headers=root)["claims"]]

        for headers in root, *users:
            self.rest("POST /v1/locks/app/place:acquire", headers=headers, lease_ms=600000, wait_ms=600000)
        holder, _, stayer = tokens()
        self.manage("POST /v1/roles/departer:revoke", rights="lock", prefix=b64(b"app/"))
        wait_for(lambda: tokens() == [holder, stayer], "the place was kept")

    def test_spaces_are_listed_by_right(self):
        for space in "abcde":
            self.pawl(f"set k v --space listed.{space}")
        token = self.add_user("lister", "write", space="listed.b")
        self.manage("POST /v1/roles/lister:grant", rights="read", prefix=b64(b"x"), space="listed.d")
        self.assertEqual(self.pawl("list-spaces", PAWL_TOKEN=token), "listed.b\nlisted.d\n")
        page = self.rest("GET /v1/spaces", headers=bearer(token), limit=1)
        self.assertEqual((page["spaces"], page["next"]), (["listed.b"], "listed.d"))
        self.assertEqual(self.rest("GET /v1/spaces", headers=bearer(token), limit=2)["next"], "")
        self.assertIn("listed.e\n", self.pawl("list-spaces"))
        self.assertNotIn(POLICY_SPACE, self.pawl("list-spaces"))

    def test_system_state(self):
        user, root = bearer(self.add_user("wide", "read,write,lock", "", "*")), basic("root")
        denied = {"status": 403, "code": "PERMISSION_DENIED"}
        for space in ("pawl.restore.68356", "etcd.meta"):
            self.rest("GET /v1/keys", headers=user, space=space)
            for route in ("PUT /v1/keys/locks", "DELETE /v1/keys/locks", "DELETE /v1/keys"):
                self.rest(route, {"prefix": b64(b"l")} if route.endswith("keys") else None, user, space=space, **denied)
        self.rest("PUT /v1/keys/locks", headers=root, space="pawl.restore.68356", **denied)
        self.assertEqual(self.pawl("resume locks"), "suspended: none\n")
        lease = f"etcd/{0xab:016x}"
        token = self.rest(f"POST /v1/locks/{lease}:acquire", headers=root, lease_ms=600000)["lock"]["token"]
        for verb in ("acquire?lease_ms=1000", f"renew?lease_ms=1000&token={token}", f"release?token={token}"):
            self.rest(f"POST /v1/locks/{lease}:{verb}", headers=user, **denied)
        self.assertRegex(self.redis(user["authorization"].split()[1]).ask("LOCK.RELEASE", lease, token), "^-NOPERM")
        self.rest(f"GET /v1/locks/{lease}", headers=user)
        self.rest("POST /v1/locks/etcd/ordinary:acquire", headers=user, lease_ms=1000)

    def test_a_new_password_ends_old_logins(self):
        self.manage("PUT /v1/users/pat", password=PASSWORD)
        client = self.redis()
        self.assertRegex(client.ask("AUTH", "pat", "wrong"), "^-WRONGPASS")
        self.assertIn(b"user=pat", client.pipeline(["HELLO", 2, "AUTH", "pat", PASSWORD], "CLIENT INFO")[1])
        self.manage("POST /v1/users/pat:set-password", password="a-new-secret")
        self.rest("GET /v1/auth", headers=basic("pat"), status=401)
        self.assertEqual([it[:7] for it in client.pipeline("PING", "AUTH pat a-new-secret", "PING", "RESET", "PING")],
                         ["-NOAUTH", "+OK", "+PONG", "+RESET", "-NOAUTH"])

    def test_guessing_is_limited_for_each_user(self):
        token = self.add_user("target", "")
        statuses = (request(self.node, "GET /v1/auth", headers=basic("target", i)).status for i in range(200))
        self.assertEqual(next(status for status in statuses if status != 401), 429)
        self.rest("GET /v1/auth", headers=bearer(token))
        self.rest("GET /v1/auth", headers=basic("root"))

    def test_a_body_is_not_parsed_before_the_login(self):
        self.rest("POST /v1/transactions", "{", status=401)
        self.rest("POST /v1/transactions", "{", basic("root"), status=400)
        self.rest("GET /v1/cluster", {"with_groups": True})
        self.rest("GET /v1/cluster", "{}" + " " * 20000, status=401)

    def test_malformed_credentials(self):
        for header in ("Basic", "Basic !", "Basic " + b64(b"root"), "Basic " + b64(b":"), "Bearer", "Digest é"):
            self.rest("GET /v1/auth", headers={"authorization": header}, status=401)

    def test_idempotency_keys_belong_to_their_user(self):
        tokens = [self.add_user(name, "allocate") for name in ("first", "second")]
        now = f"{time.time_ns() // 10**6:012x}"
        for key in ("plain", f"{now[:8]}-{now[8:]}-7000-8000-000000000000"):
            self.assertEqual([self.redis(token).ask("INCR", f"app/{key}", "KEY", key) for token in tokens * 2],
                             [1, 2, 1, 2])
        receipts = [self.rest("POST /v1/transactions", headers=bearer(token), idempotency_key="k", body={
            "steps": [{"receipt": {"key": b64(b"app/r"), "response": text}}]})["results"][0]["receipt"]["response"]
            for token, text in zip(tokens * 2, ("AAAA", "BBBB", "CCCC", "DDDD"))]
        self.assertEqual(receipts, ["AAAA", "BBBB"] * 2)

    def test_a_relayed_call_has_the_callers_rights(self):
        call = self.channel().unary_unary("/pawl.v1.Cluster/SetPriority")
        self.await_status(self.cluster.nodes[0], {}, 401)
        for headers in ({}, basic("root")):
            result = call.future(protos()[0].SetPriorityRequest(id=99).SerializeToString(), timeout=60,
                                 metadata=[("pawl-member", "1"), *headers.items()])
            self.assertEqual(result.code() == grpc.StatusCode.UNAUTHENTICATED, not headers)

    def test_the_last_administrator_stays(self):
        for line in ("user delete root", "user revoke root admin", "user passwd root --no-password"):
            self.assertIn("no administrator", self.pawl(line, 1))


class Switch(AccessTest):
    node_count = 1
    flags = ["--quota-mb", "1"]
    starts_enabled = False

    def test_enable_revoke_with_a_full_quota_and_disable(self):
        self.rest("GET /v1/keys", space=POLICY_SPACE, status=403)
        self.rest("PUT /v1/keys/enabled", space=POLICY_SPACE, status=403)
        token = self.add_user("early", "write")
        for headers, status in (({}, 401), (basic("root", "mistyped"), 401), (bearer(token), 403)):
            self.rest("POST /v1/auth:enable", headers=headers, status=status)
        anonymous, early, watch = self.redis(), self.redis(token), self.stream("GET /v1/watch")
        self.pawl("auth enable")
        self.assertEqual(final_error(watch), "UNAUTHENTICATED")
        self.assertRegex(anonymous.ask("GET", "x"), "^-NOAUTH")
        for size in (100000, 3000, 1):
            replies = [early.ask("SET", f"app/{size}/{i}", "x" * size) for i in range(60)]
            self.assertRegex(replies[-1], "^-QUOTAEXCEEDED")
        for line in ("role revoke early write app/", "user revoke early early", "user delete early", "auth disable"):
            self.pawl(line)
        self.assertIsNone(anonymous.ask("GET", "x"))


if __name__ == "__main__":
    unittest.main()
