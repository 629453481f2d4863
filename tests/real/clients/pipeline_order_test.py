"""The responses on one connection never go back, on any node, port and kind of read.

A counter only grows. Transactions across groups keep holding it, and the members are some milliseconds apart, so the
reads of one connection take different ways.
"""

import concurrent.futures
import itertools
import threading
import time
import unittest

import grpc

from api_fixture import protos
from fixture import BIN, ClusterTest, nodes, wait_for
from link import Link
from resp_client import Client

COUNTER = "{t}n"
TRANSACTIONS = 30
PAUSE_S = 0.004


def redis_numbers(node, commands, done):
    """Sends the commands again and again, without waiting for their responses."""
    with Client(node.resp) as client:
        def send():
            while not done.wait(PAUSE_S):
                client.send(commands)
            client.send(["ECHO end"])

        threading.Thread(target=send, daemon=True).start()
        replies = iter(client.read, b"end")
        return [int(it) for it in replies if isinstance(it, bytes)]


def stream_numbers(node, kinds, done):
    """The numbers in the order in which they arrive."""
    api = protos()[0]

    def requests():
        for number, kind in enumerate(itertools.cycle(kinds)):
            if done.wait(PAUSE_S):
                return
            yield api.ExchangeRequest(calls=[{"id": number, kind: {"name": COUNTER}}]).SerializeToString()

    with grpc.insecure_channel(node.grpc, [("grpc.enable_http_proxy", 0)]) as channel:
        exchange = channel.stream_stream("/pawl.v1.Sequencer/Exchange", None, api.ExchangeReply.FromString)
        answers = [answer for reply in exchange(requests(), timeout=120) for answer in reply.answers]
    return [it.next.value or it.get.sequence.current for it in answers if not it.HasField("error")]


READERS = {
    "GET": (redis_numbers, [f"GET {COUNTER}"]),
    "GET among other reads": (redis_numbers, [f"GET {COUNTER}", "EXISTS {t}other", f"GET {COUNTER}"]),
    "gRPC reads": (stream_numbers, ["get"]),
    "gRPC reads and writes": (stream_numbers, ["get", "get", "next"]),
}


class PipelineOrder(ClusterTest):
    def start_apart(self):
        cluster = nodes.Cluster(BIN / "pawld", BIN / "pawl", self.directory(), 3, groups=16)
        self.addCleanup(cluster.kill)
        links = [Link(f"{nodes.LOOPBACK}:{node.peer_port}") for node in cluster.nodes]
        for link in links:
            link.up.delay_s = 0.005
            self.addCleanup(link.close)
        for node in cluster.nodes:
            node.command[node.command.index("--members") + 1] = ",".join(
                f"{number}={link.address}" for number, link in enumerate(links, 1))
        cluster.start()
        cluster.leader_of("t", 60)
        return cluster

    def test_numbers_only_grow(self):
        cluster = self.start_apart()
        writer = self.enterContext(Client(cluster.nodes[0].resp))
        wait_for(lambda: isinstance(writer.ask("INCR", COUNTER), int), "the cluster does not serve")
        protos()
        done = threading.Event()
        pool = self.enterContext(concurrent.futures.ThreadPoolExecutor(len(READERS) * len(cluster.nodes)))
        self.addCleanup(done.set)
        results = {(name, node.id): pool.submit(read, node, what, done)
                   for name, (read, what) in READERS.items() for node in cluster.nodes}
        for _ in range(TRANSACTIONS):
            writer.pipeline("MULTI", f"INCR {COUNTER}", *(f"INCR {name}" for name in "abcdef"), "EXEC")
            time.sleep(0.03)
        done.set()
        for (name, node), result in results.items():
            with self.subTest(reader=name, node=node):
                numbers = result.result()
                self.assertGreater(len(set(numbers)), 2)
                self.assertEqual([it for it in itertools.pairwise(numbers) if it[0] > it[1]][:3], [])


if __name__ == "__main__":
    unittest.main()
