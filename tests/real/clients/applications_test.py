"""Applications that were written for Redis, unchanged: a rate limiter from npm, and Traefik."""

import contextlib
import http.client
import os
import shutil
import subprocess
import unittest

from fixture import ClusterTest, nodes, wait_for
from resp_client import Client

PACKAGES = "rate-limiter-flexible@11.7.1", "ioredis@6.2.0"
LIMIT, PROCESSES = 3000, 3
# A call whose connection broke may have counted, so each process stays on a node that survives.
LIMITER = """
const { RateLimiterRedis } = require("rate-limiter-flexible");
const Redis = require("ioredis");
const [port, points] = process.argv.slice(1).map(Number);
const storeClient = new Redis(port, "127.0.0.1");
const limiter = new RateLimiterRedis({ storeClient, points, duration: 3600 });
async function consumeAll() {
  for (;;) {
    try {
      console.log((await limiter.consume("user")).consumedPoints);
      await new Promise((resolve) => setTimeout(resolve, 20));
    } catch (refusal) {
      if (!(refusal instanceof Error)) return;
      console.error(refusal.message);
    }
  }
}
Promise.all(Array.from({ length: 8 }, consumeAll)).then(() => storeClient.disconnect());
"""


class Applications(ClusterTest):
    def test_the_rate_limiter_admits_exactly_its_limit_across_a_leaders_death(self):
        directory = self.directory()
        subprocess.run(["npm", "install", "--silent", "--no-audit", "--no-fund", "--prefix", directory, *PACKAGES],
                       check=True)
        cluster = self.start(3)
        leader = cluster.sole_leader(60)
        followers = [node for node in cluster.nodes if node is not leader]
        limiters = [self.enterContext(subprocess.Popen(
            ["node", "-e", LIMITER, str(followers[it % 2].resp[1]), str(LIMIT)], cwd=directory, stdout=subprocess.PIPE))
            for it in range(PROCESSES)]
        for limiter in limiters:
            self.addCleanup(limiter.kill)
        admitted = [int(limiters[0].stdout.readline()) for _ in range(200)]
        leader.kill()
        self.assertLess(max(admitted), LIMIT // 2)
        admitted += [int(line) for limiter in limiters for line in limiter.stdout]
        self.assertEqual(sorted(admitted), list(range(1, LIMIT + 1)))

    @unittest.skipUnless(shutil.which("traefik"), "traefik is not installed")
    def test_traefik_follows_a_changed_route(self):
        [node] = self.start(1).nodes
        redis = self.enterContext(Client(node.resp))
        [port] = nodes.free_ports(1)
        router = "traefik/http/routers/shop"
        redis.ask("MSET", f"{router}/service", "ping@internal", f"{router}/rule", "Path(`/old`)")
        traefik = nodes.start(
            ["traefik", f"--entrypoints.web.address={nodes.LOOPBACK}:{port}", "--ping.manualrouting=true",
             "--ping.entrypoint=web", "--providers.redis.endpoints=%s:%d" % node.resp, "--global.checknewversion=false",
             "--global.sendanonymoususage=false"], cwd=self.directory(), env={"PATH": os.environ["PATH"]})
        self.addCleanup(traefik.wait)
        self.addCleanup(traefik.kill)

        def status(path):
            web = http.client.HTTPConnection(nodes.LOOPBACK, port)
            with contextlib.suppress(OSError), contextlib.closing(web):
                web.request("GET", path)
                return web.getresponse().status

        wait_for(lambda: status("/old") == 200, "Traefik does not serve the first route")
        redis.ask("SET", f"{router}/rule", "Path(`/new`)")
        wait_for(lambda: (status("/old"), status("/new")) == (404, 200), "Traefik keeps the old route")


if __name__ == "__main__":
    unittest.main()
