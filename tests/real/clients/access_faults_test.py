"""Access control fails closed on nodes that restart, lose their data or lose their quorum."""

import contextlib
import shutil
import unittest

from access_fixture import AccessTest, basic, bearer
from access_test import final_error
from api_fixture import request
from fixture import wait_for


class Faults(AccessTest):
    starts_enabled = False

    def start_and_expect_denial(self, node, token=None):
        """Requests from the first moment on must fail, and in the end as unauthenticated."""
        def is_denied():
            with contextlib.suppress(ConnectionError), self.redis(node=node) as client:
                client.send([["AUTH", token or "none"], "INCR app/n"])
                status = request(node, "POST /v1/sequences/app/n:next?create=true", headers=bearer(token)).status
                self.assertIn(status, (401, 429, 503))
                self.assertEqual([str(client.read())[0] for _ in range(2)], ["-", "-"])
                return status == 401

        node.start()
        wait_for(is_denied, "a denial")

    def stop(self, node):
        node.kill()
        self.cluster.leader_of("app", 60)
        self.await_status(self.node, basic("root"), 200)

    def test_faults(self):
        first, second, _ = self.cluster.nodes
        token = self.add_user("app", "allocate")
        self.stop(first)
        self.pawl("auth enable")
        self.start_and_expect_denial(first)

        self.stop(first)
        self.pawl("user delete app")
        self.start_and_expect_denial(first, token)

        watch = self.stream("GET /v1/watch", headers=basic("root"))
        first.kill()
        second.kill()
        self.assertEqual(final_error(watch), "NOT_LEADER")
        self.rest("GET /v1/cluster")

        # Its checkpoint has no policy, and without a quorum it cannot apply its log.
        self.node.kill()
        (self.node.data / "recovery-token").write_text("r" * 32 + "\n")
        self.node.start()
        wait_for(lambda: self.cluster.ask("status").returncode == 0, "the node to start")
        self.assertRegex(self.redis().ask("INFO"), "^-LOADING")
        self.start_and_expect_denial(first)
        self.start_and_expect_denial(second)
        self.pawl("user passwd root", PAWL_TOKEN="r" * 32, PAWL_NEW_PASSWORD="a new start")
        self.rest("GET /v1/users", headers=basic("root", "a new start"))
        self.rest("GET /v1/users", headers=bearer("r" * 32), node=first, status=401)

        first.kill()
        shutil.rmtree(first.data)
        self.start_and_expect_denial(first)


if __name__ == "__main__":
    unittest.main()
