"""Clusters with access control."""

import os
import subprocess

from api_fixture import ApiTest, b64, request
from fixture import BIN, wait_for
from resp_client import Client

POLICY_SPACE = "pawl.auth.12129"
PASSWORD = "correct horse: é"


def basic(user, password=PASSWORD):
    return {"authorization": "Basic " + b64(f"{user}:{password}".encode())}


def bearer(token):
    return {"authorization": f"Bearer {token}"} if token else {}


class AccessTest(ApiTest):
    starts_enabled = True

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.manage("PUT /v1/users/root", password=PASSWORD)
        cls.manage("POST /v1/users/root:grant", role="admin")
        if cls.starts_enabled:
            cls.manage("POST /v1/auth:enable")

    @classmethod
    def manage(cls, route, **fields):
        response = request(cls.node, route, fields or None, basic("root"))
        assert response.status == 200, (route, response.body)
        return response

    @classmethod
    def add_user(cls, name, rights, prefix="app/", space=""):
        """Adds a user with a role of the same name, and returns its token."""
        cls.manage(f"PUT /v1/users/{name}")
        cls.manage(f"PUT /v1/roles/{name}")
        cls.manage(f"POST /v1/users/{name}:grant", role=name)
        if rights:
            cls.manage(f"POST /v1/roles/{name}:grant", rights=rights, prefix=b64(prefix.encode()), space=space)
        return cls.manage(f"POST /v1/users/{name}:add-token", label="main")["token"]

    def await_status(self, node, headers, status):
        wait_for(lambda: request(node, "GET /v1/auth", headers=headers).status == status, f"status {status}")

    def redis(self, token=None, node=None):
        client = self.enterContext(Client((node or self.node).resp))
        if token:
            self.assertEqual(client.ask("AUTH", token), "+OK")
        return client

    def pawl(self, line, code=0, **variables):
        """Runs as root unless the variables say otherwise."""
        environment = os.environ | {"PAWL_USER": "root", "PAWL_PASSWORD": PASSWORD} | variables
        done = subprocess.run([BIN / "pawl", "--endpoints", self.node.grpc, *line.split()], env=environment,
                              input="", capture_output=True, text=True, timeout=90)
        self.assertEqual(done.returncode, code, done)
        return done.stdout + done.stderr
