"""Keyspace notifications on the Redis port."""

import itertools
import unittest

from access_fixture import AccessTest
from fixture import ClusterTest, wait_for
from redis_differential_test import has_redis_7_0, start_redis
from resp_client import Client

SUBSCRIPTIONS = ("SUBSCRIBE __keyspace@{}__:routes/a", "SUBSCRIBE __keyevent@{}__:del",
                 "PSUBSCRIBE __keyspace@{}__:routes/*", "PSUBSCRIBE __keyevent@{}__:[sd]e[tl]",
                 "PSUBSCRIBE __keyspace@*__:*/a", "PSUBSCRIBE __key*@{}__:*t")
WRITES = ("SET routes/a 1", "SET other/a 1", "SET routes/b 1", "DEL routes/a", "DEL routes/none", "SET routes/b 2 NX",
          "GETDEL other/a", "EVAL redis.call('set',KEYS[1],1) 1 routes/a", "DEL routes/b", "DEL routes/a")


def subscribe(test, address, command):
    client = test.enterContext(Client(address))
    test.assertEqual(client.pipeline(command)[0][2], 1)
    return client


def without_pongs(client):
    """The messages that have arrived."""
    client.send(["PING"])
    return list(itertools.takewhile(lambda it: it[0] != b"pong", iter(client.read, None)))


class Channels(ClusterTest):
    @unittest.skipUnless(has_redis_7_0(), "redis-server 7.0 is not installed")
    def test_messages_are_those_of_redis(self):
        redis = start_redis(self)
        cluster = self.start(3, lambda _: ["--election-ms", "1500", "--forward-ms", "10000"])
        for database, command in itertools.product((0, 3), SUBSCRIPTIONS):
            with self.subTest(command, database=database):
                subscribers = []
                for subscribed, written in (redis, redis), (cluster.nodes[0].resp, cluster.nodes[1].resp):
                    writer = self.enterContext(Client(written))
                    self.assertEqual(writer.ask("CONFIG", "SET", "notify-keyspace-events", "KEA"), "+OK")
                    self.assertEqual(writer.ask("CONFIG", "GET", "notify-keyspace-events")[1], b"AKE")
                    subscribers.append(subscribe(self, subscribed, command.format(database)))
                    writer.pipeline(f"SELECT {database}", *WRITES)
                expected = without_pongs(subscribers[0])
                self.assertTrue(expected)
                # Keys of different groups have no order.
                self.assertCountEqual([subscribers[1].read() for _ in expected], expected)
                self.assertEqual(without_pongs(subscribers[1]), [])

    def test_expiry_and_other_ports(self):
        cluster = self.start(1)
        [node] = cluster.nodes
        subscriber = subscribe(self, node.resp, "SUBSCRIBE __keyspace@0__:k")
        self.pawl(cluster.endpoints, "set", "k", 1)
        self.pawl(cluster.endpoints, "delete-range", "k")
        writer = self.enterContext(Client(node.resp))
        writer.ask("SET", "k", 1, "PX", 50)
        self.assertEqual([subscriber.read()[2] for _ in range(4)], [b"set", b"del", b"set", b"expired"])
        self.assertRegex(writer.ask("CONFIG", "SET", "notify-keyspace-events", "Km"), "^-ERR")

    def test_a_slow_subscriber_misses_nothing(self):
        [node] = self.start(1).nodes
        subscriber = subscribe(self, node.resp, "SUBSCRIBE __keyevent@1__:set")
        keys = [b"%d" % number + b"k" * 1000 for number in range(8000)]
        writer = self.enterContext(Client(node.resp))
        for first in range(0, len(keys), 500):
            writer.pipeline("SELECT 1", *(["SET", key, 1] for key in keys[first:first + 500]))
        self.assertTrue([subscriber.read()[2] for _ in keys] == keys)

    def test_a_node_without_a_quorum_ends_the_connection(self):
        cluster = self.start(3)
        subscriber = subscribe(self, cluster.nodes[0].resp, "PSUBSCRIBE __keyspace@0__:*")
        for node in cluster.nodes[1:]:
            node.kill()
        self.assertRaises(ConnectionError, subscriber.read)


class Rights(AccessTest):
    node_count = 1

    def test_a_subscriber_hears_only_of_keys_that_it_may_read(self):
        subscriber = self.redis(self.add_user("shop", "read", "shop/"))
        writer = self.redis(self.add_user("all", "write", ""))
        subscriber.pipeline("SUBSCRIBE __keyevent@0__:set")
        writer.pipeline("SET bank/{t}1 1", "SET shop/{t}1 1")
        self.assertEqual(subscriber.read()[2], b"shop/{t}1")

        self.manage("POST /v1/users/shop:revoke", role="shop")

        def is_silent():
            witness = self.redis(self.add_user(f"witness{next(numbers)}", "read", ""))
            witness.pipeline("SUBSCRIBE __keyevent@0__:set")
            writer.pipeline("SET shop/{t}2 1")
            witness.read()
            return not without_pongs(subscriber)

        numbers = itertools.count()
        wait_for(is_silent, "the subscriber keeps its right")
        self.assertRegex(self.redis().ask("SUBSCRIBE", "__keyevent@0__:set"), "^-NOAUTH")


if __name__ == "__main__":
    unittest.main()
