"""Large writes over links of 40 Mbit/s depose no leader, and hold up no number for long."""

import concurrent.futures

import support
from cluster.slow_links import SlowLinks, store_at_once
from support import ask, metric, serve_metrics


class Bursts(support.Test):
    def test_a_burst_deposes_nobody(self):
        cluster = self.cluster(3)
        self.addCleanup(SlowLinks(cluster, 5_000_000).close)
        for node in cluster.nodes:
            serve_metrics(node)
        cluster.start()
        leader = cluster.leader(60)
        follower = next(it for it in cluster.nodes if it is not leader)
        term = metric(leader, "pawl_term")
        for node, count, size in (leader, 40, 200_000), (follower, 40, 200_000), (leader, 6, 1_500_000):
            with self.subTest(node=node.id, size=size), concurrent.futures.ThreadPoolExecutor(1) as pool:
                burst = pool.submit(store_at_once, node, count, size)
                numbers = []
                while not burst.done():
                    numbers.append(ask(leader, f"INCR numbers-{node.id}-{size}"))
                self.assertIn("OK", burst.result())
                self.assertLessEqual(set(burst.result()), {"OK", "OVERLOADED"})
                self.assertEqual(numbers, list(range(1, len(numbers) + 1)))
                self.assertGreater(len(numbers), 2)
                self.assertEqual(metric(leader, "pawl_term"), term)


if __name__ == "__main__":
    support.main()
