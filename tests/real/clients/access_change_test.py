"""Once a change of users or roles is acknowledged, the other nodes do not wait for a heartbeat to follow it."""

import time
import unittest

from access_fixture import AccessTest, basic, bearer
from api_fixture import b64, request
from resp_client import Client


class SixteenGroups(AccessTest):
    flags = ["--groups", "16"]

    def statuses(self, headers):
        """Tries a read once on every node. A retry could succeed through a later heartbeat."""
        for node in self.cluster.nodes:
            # Two round trips through the node's loop let it handle the messages that have already arrived.
            with Client(node.resp) as client:
                client.ask("PING")
                client.ask("PING")
        return [request(node, "GET /v1/keys/app/absent", headers=headers).status for node in self.cluster.nodes]

    def is_followed_at_once(self, headers, expected):
        """A node may lag now and then, but it must catch up."""
        deadline, tries = time.monotonic() + 30, 1
        while (statuses := self.statuses(headers)) != [expected] * 3 and time.monotonic() < deadline:
            tries += 1
        self.assertEqual(statuses, [expected] * 3)
        return tries == 1

    def test_every_kind_of_change_through_every_node(self):
        prompt = []
        allowed, unknown, denied = 404, 401, 403
        right = {"rights": "read", "prefix": b64(b"app/")}
        for number, node in enumerate(self.cluster.nodes):
            type(self).node = node
            name = f"user{number}"
            token = bearer(self.add_user(name, "read"))
            with self.subTest(through=number, change="add-token"):
                prompt.append(self.is_followed_at_once(token, allowed))
            for route, fields, headers, expected in (
                (f"POST /v1/roles/{name}:revoke", right, token, denied),
                (f"POST /v1/roles/{name}:grant", right, token, allowed),
                (f"POST /v1/users/{name}:revoke", {"role": name}, token, denied),
                (f"POST /v1/users/{name}:grant", {"role": name}, token, allowed),
                (f"POST /v1/users/{name}:set-password", {"password": "a new password"},
                 basic(name, "a new password"), allowed),
                (f"DELETE /v1/roles/{name}", {}, token, denied),
                (f"POST /v1/users/{name}:delete-token", {"label": "main"}, token, unknown),
                (f"DELETE /v1/users/{name}", {}, basic(name, "a new password"), unknown),
                ("POST /v1/auth:disable", {}, {}, allowed),
                ("POST /v1/auth:enable", {}, {}, unknown),
            ):
                with self.subTest(through=number, change=route):
                    self.manage(route, **fields)
                    prompt.append(self.is_followed_at_once(headers, expected))
        # If the followers waited for a heartbeat, most changes would be late.
        self.assertGreaterEqual(sum(prompt), 0.75 * len(prompt), prompt)

    def test_a_change_takes_one_revision(self):
        before = self.manage("GET /v1/auth")["revision"]
        self.manage("PUT /v1/roles/counted")
        self.assertEqual(int(self.manage("GET /v1/auth")["revision"]), int(before) + 1)


class OneGroup(SixteenGroups):
    flags = ["--groups", "1"]


if __name__ == "__main__":
    unittest.main()
