"""A client of Redis, and of servers that speak its protocol: one server, Sentinel or Cluster."""
# Names: redis
# Workloads: register cas-register delete-register set counter unique-ids queue lock bank list-append kafka
# Port: 6379
# Needs: redis, Debian's python3-redis or conda-forge's redis-py

import argparse
import zlib
from typing import Any

import redis.backoff  # type: ignore
import redis.crc  # type: ignore
import redis.retry  # type: ignore

from client_loop import REPLICAS, Client, new_parser, serve

# A cluster keeps the keys that begin with it on one node, so that one operation can use several.
TAG = "{pawl}"
# In a cluster the set has so many keys.
SET_PARTS = 8
REFUSALS = ("MISCONF", "MOVED", "CLUSTERDOWN", "MASTERDOWN", "NOREPLICAS", "OOM")
CAS = "if redis.call('get', KEYS[1]) == ARGV[1] then redis.call('set', KEYS[1], ARGV[2]) return 1 end"
ACQUIRE = "if redis.call('set', KEYS[1], ARGV[1], 'nx', 'px', ARGV[2]) then return redis.call('incr', KEYS[2]) end"
RELEASE = "if redis.call('get', KEYS[1]) == ARGV[1] then redis.call('del', KEYS[1]) end"
TRANSFER = """if tonumber(redis.call('get', KEYS[1])) < tonumber(ARGV[1]) then return 0 end
    redis.call('decrby', KEYS[1], ARGV[1]) redis.call('incrby', KEYS[2], ARGV[1]) return 1"""


class NotConnected(Exception):
    pass


def open_connection(host: str, port: int) -> Any:
    # A retry after a broken connection could apply a write twice.
    connection = redis.Redis(host, port, decode_responses=True, retry=redis.retry.Retry(redis.backoff.NoBackoff(), 0))
    connection.ping()
    return connection


class Redis(Client):
    def __init__(self, options: argparse.Namespace) -> None:
        self.options = options
        self.set_keys = [f"set{part}" for part in range(SET_PARTS)] if options.cluster else [f"{TAG}set"]
        # The first and last slot of each range, and the address of its node.
        self.ranges: list[tuple[int, int, tuple[str, int]]] = []
        self.connections: dict[tuple[str, int], Any] = {}

    def connect(self, server: str) -> None:
        address = server, self.options.port
        if self.options.cluster:
            with open_connection(*address) as node:
                self.ranges = [(first, last, (nodes[0][0] or server, nodes[0][1]))
                               for first, last, *nodes in node.execute_command("CLUSTER", "SLOTS")]
            return
        if self.options.sentinel and server not in REPLICAS:
            with open_connection(server, self.options.sentinel_port) as sentinel:
                address = sentinel.sentinel_get_master_addr_by_name(self.options.sentinel)
        self.ranges = [(0, redis.crc.REDIS_CLUSTER_HASH_SLOTS, address)]

    def node_of(self, key: str) -> Any:
        slot = redis.crc.key_slot(key.encode())
        try:
            address = next(address for first, last, address in self.ranges if first <= slot <= last)
            if address not in self.connections:
                self.connections[address] = open_connection(*address)
        except (StopIteration, redis.RedisError) as error:
            raise NotConnected(error) from error
        return self.connections[address]

    @property
    def tagged(self) -> Any:
        return self.node_of(TAG)

    def close(self) -> None:
        while self.connections:
            self.connections.popitem()[1].connection_pool.disconnect()

    def had_no_effect(self, error: BaseException) -> bool:
        kinds = NotConnected, redis.ReadOnlyError, redis.BusyLoadingError, redis.exceptions.ExecAbortError
        return isinstance(error, kinds) or (isinstance(error, redis.ResponseError) and str(error).startswith(REFUSALS))

    def register(self, key: int) -> tuple[Any, str]:
        name = str(key) if self.options.cluster else f"{TAG}{key}"
        return self.node_of(name), name

    def register_read(self, key: int) -> Any:
        node, name = self.register(key)
        return node.get(name)

    def register_write(self, key: int, value: str) -> None:
        node, name = self.register(key)
        node.set(name, value)

    def register_cas(self, key: int, source: str, to: str) -> bool:
        node, name = self.register(key)
        return bool(node.eval(CAS, 1, name, source, to))

    def register_delete(self, key: int) -> None:
        node, name = self.register(key)
        node.delete(name)

    def set_add(self, value: str) -> None:
        key = self.set_keys[zlib.crc32(value.encode()) % len(self.set_keys)]
        self.node_of(key).sadd(key, value)

    def set_read(self) -> list[str]:
        return sorted(value for key in self.set_keys for value in self.node_of(key).smembers(key))

    def kafka_send(self, key: int, value: str) -> int:
        # Since Redis 7, this numbers the entries 0-1, 0-2 and so on.
        return int(self.node_of(f"log{key}").xadd(f"log{key}", {"v": value}, id="0-*").removeprefix("0-"))

    def kafka_poll(self, offsets: dict[str, int]) -> dict[str, Any]:
        return {key: [(int(name.removeprefix("0-")), fields["v"])
                      for name, fields in self.node_of(f"log{key}").xrange(f"log{key}", f"0-{offset}")]
                for key, offset in offsets.items()}

    def counter_add(self, value: int) -> None:
        self.tagged.incrby(f"{TAG}counter", value)

    def counter_read(self) -> int:
        return int(self.tagged.get(f"{TAG}counter") or 0)

    def unique_ids_generate(self) -> Any:
        return self.tagged.incr(f"{TAG}counter")

    def queue_enqueue(self, value: str) -> None:
        self.tagged.rpush(f"{TAG}queue", value)

    def queue_dequeue(self) -> Any:
        return self.tagged.lpop(f"{TAG}queue")

    def lock_acquire(self, owner: str, ttl_ms: int) -> Any:
        return self.tagged.eval(ACQUIRE, 2, f"{TAG}lock", f"{TAG}token", owner, ttl_ms)

    def lock_release(self, owner: str, token: int) -> None:
        self.tagged.eval(RELEASE, 1, f"{TAG}lock", owner)

    def bank_open(self, accounts: int, value: int) -> None:
        self.tagged.msetnx({f"{TAG}{account}": value for account in range(accounts)})

    def bank_read(self, accounts: int) -> list[Any]:
        return [balance and int(balance) for balance in self.tagged.mget(f"{TAG}{n}" for n in range(accounts))]

    def bank_transfer(self, source: int, to: int, value: int) -> bool:
        return bool(self.tagged.eval(TRANSFER, 2, f"{TAG}{source}", f"{TAG}{to}", value))

    def list_append_txn(self, value: list[list[Any]]) -> list[list[Any]]:
        transaction = self.tagged.pipeline()
        for function, key, element in value:
            transaction.get(f"{TAG}{key}") if function == "r" else transaction.append(f"{TAG}{key}", f" {element}")
        for step, result in zip(value, transaction.execute()):
            if step[0] == "r":
                step[2] = (result or "").split()
        return value


parser = new_parser(__doc__, 6379)
parser.add_argument("--sentinel", metavar="NAME", help="ask the server's Sentinel for the primary of this name")
parser.add_argument("--sentinel-port", type=int, default=26379)
parser.add_argument("--cluster", action="store_true", help="spread the keys over the cluster of the server")
serve(Redis(parser.parse_args()))
