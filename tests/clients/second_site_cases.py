"""A client that a restored cluster has served never returns to the cluster that it replaces."""

import subprocess

from case import Case, SHORT_MS
from drivers import wait_until_healthy


class SecondSite:
    """Two nodes that both serve: a cluster, and one that was restored from its backup."""

    def __init__(self, old, new):
        self.old, self.new = old, new
        old.start()
        wait_until_healthy(old)
        backup, [node] = old.folder / "pawl.backup", new.nodes
        old.ask("backup", backup).check_returncode()
        subprocess.run([node.command[0], "restore", "--into", node.data, backup], check=True, capture_output=True)
        new.start()
        wait_until_healthy(new)


class Sites(Case):
    def test_client_does_not_return_to_the_replaced_cluster(self):
        sites = self.servers.second_site
        old, new = (self.proxy(self.driver.endpoints(it)) for it in (sites.old, sites.new))
        client = self.connect(old.endpoints + new.endpoints)
        client("set", key=self.name, value="old")
        old.reject()
        client("set", key=self.name, value="new")
        old.heal()
        new.reject()
        self.error_of(client.start("set", key=self.name, value="returned", timeout_ms=SHORT_MS))
        self.assertEqual(self.connect(old.endpoints)("get", key=self.name)["value"], "old")
        new.heal()
        self.assertEqual(client("get", key=self.name)["value"], "new")
