"""A cluster whose last node serves the status page on both --rest and --http."""

import types

from api_fixture import ApiTest, request
from fixture import nodes, wait_for


class StatusPageTest(ApiTest):
    @classmethod
    def prepare(cls, cluster):
        # Stands in for a node in request().
        cls.monitoring = types.SimpleNamespace(rest=f"{nodes.LOOPBACK}:{nodes.free_ports(1)[0]}")
        cluster.nodes[-1].command += ["--http", cls.monitoring.rest]

    def setUp(self):
        wait_for(lambda: request(self.monitoring, "GET /readyz").status == 200, "the node is not ready")
