"""Runs every query of the Grafana dashboard in a Prometheus that scrapes three default nodes."""

import contextlib
import itertools
import json
import math
import re
import shutil
import subprocess
import types
import unittest

from api_fixture import ApiTest, request
from fixture import ROOT, nodes, wait_for

DASHBOARD = json.loads((ROOT / "real/deploy/grafana-dashboard.json").read_text())
PANELS = {panel["title"]: panel for panel in DASHBOARD["panels"]}
VARIABLES = {"$job": "pawl", "$instance": ".*", "$__rate_interval": "10m"}


class DashboardTest(ApiTest):
    @classmethod
    def prepare(cls, cluster):
        assert shutil.which("prometheus"), "prometheus is not on PATH; run ci/install campaign"
        address, *targets = (f"{nodes.LOOPBACK}:{port}" for port in nodes.free_ports(4))
        for node, target in zip(cluster.nodes, targets):
            node.command += ["--http", target]
        job = {"job_name": "pawl", "scrape_interval": "1s", "static_configs": [{"targets": targets}]}
        (cluster.folder / "prometheus.yml").write_text(json.dumps({"scrape_configs": [job]}))
        server = cls.enterClassContext(subprocess.Popen(
            ["prometheus", "--config.file=prometheus.yml", "--storage.tsdb.path=tsdb", "--log.level=error",
             f"--web.listen-address={address}"], cwd=cluster.folder))
        cls.addClassCleanup(server.kill)
        cls.prometheus = types.SimpleNamespace(rest=address)

    def series(self, query):
        """Those with a finite value; none while Prometheus starts."""
        query = re.sub(r"\$\w+", lambda name: VARIABLES[name[0]], query)
        with contextlib.suppress(ConnectionError):
            response = request(self.prometheus, "GET /api/v1/query", query=query)
            if response.status != 503:
                self.assertEqual(response.status, 200, response.body)
                return [each for each in response["data"]["result"] if math.isfinite(float(each["value"][1]))]
        return []

    def expect_labels(self, query, labels):
        def has_labels():
            request(self.node, "POST /v1/sequences/orders:next?create")
            request(self.node, "GET /v1/sequences/missing")
            found = self.series(query)
            return found and all(set(labels) <= set(each["metric"]) for each in found)

        wait_for(has_labels, f"{query} has no series with the labels {labels}", 60)

    def expect_value(self, title, value):
        [target] = PANELS[title]["targets"]
        wait_for(lambda: [each["value"][1] for each in self.series(target["expr"])] == [str(value)],
                 f"{title} is not {value}", 60)

    def test_every_query_has_data(self):
        for panel in PANELS.values():
            for target in panel["targets"]:
                self.expect_labels(target["expr"], re.findall(r"{{(\w+)}}", target["legendFormat"]))
        for variable in DASHBOARD["templating"]["list"][1:]:
            query, label = re.fullmatch(r"label_values\((.+), (\w+)\)", variable["query"]).groups()
            self.expect_labels(query, [label])

    def test_panels_do_not_overlap(self):
        cells = [cell for box in (panel["gridPos"] for panel in DASHBOARD["panels"]) for cell in
                 itertools.product(range(box["x"], box["x"] + box["w"]), range(box["y"], box["y"] + box["h"]))]
        self.assertEqual(len(cells), len(set(cells)))

    def test_the_summary_follows_failures(self):
        titles = ("Nodes down", "Groups without a leader", "Under-replicated groups")
        for node, values in zip(self.cluster.nodes, ((0, 0, 0), (1, 0, 16), (2, 16, 0))):
            for title, value in zip(titles, values):
                self.expect_value(title, value)
            node.kill()
        self.cluster.start()
        self.expect_value("Nodes down", 0)


if __name__ == "__main__":
    unittest.main()
