"""A client of Redis, and of servers that speak its protocol: one server, Sentinel or Cluster."""
# Names: redis
# Workloads: register cas-register set counter unique-ids queue lock bank list-append
# Port: 6379
# Needs: redis, Debian's python3-redis or conda-forge's redis-py

import argparse
from typing import Any

import redis.backoff  # type: ignore
import redis.crc  # type: ignore
import redis.retry  # type: ignore

from client_loop import Client, new_parser, serve

# All keys begin with it, so that a cluster keeps them on one node.
TAG = "{pawl}"
REFUSALS = ("MISCONF", "MOVED", "CLUSTERDOWN", "MASTERDOWN", "NOREPLICAS", "OOM")
CAS = "if redis.call('get', KEYS[1]) == ARGV[1] then redis.call('set', KEYS[1], ARGV[2]) return 1 end"
ACQUIRE = "if redis.call('set', KEYS[1], ARGV[1], 'nx', 'px', ARGV[2]) then return redis.call('incr', KEYS[2]) end"
RELEASE = "if redis.call('get', KEYS[1]) == ARGV[1] then redis.call('del', KEYS[1]) end"
TRANSFER = """if tonumber(redis.call('get', KEYS[1])) < tonumber(ARGV[1]) then return 0 end
    redis.call('decrby', KEYS[1], ARGV[1]) redis.call('incrby', KEYS[2], ARGV[1]) return 1"""


def open_connection(host: str, port: int) -> Any:
    # A retry after a broken connection could apply a write twice.
    connection = redis.Redis(host, port, decode_responses=True, retry=redis.retry.Retry(redis.backoff.NoBackoff(), 0))
    connection.ping()
    return connection


class Redis(Client):
    def __init__(self, options: argparse.Namespace) -> None:
        self.options = options
        self.redis: Any = None

    def connect(self, server: str) -> None:
        host, port = server, self.options.port
        if self.options.sentinel:
            with open_connection(host, self.options.sentinel_port) as sentinel:
                host, port = sentinel.sentinel_get_master_addr_by_name(self.options.sentinel)
        elif self.options.cluster:
            slot = redis.crc.key_slot(TAG.encode())
            with open_connection(host, port) as node:
                ranges = node.execute_command("CLUSTER", "SLOTS")
            host, port = next(nodes[0][:2] for first, last, *nodes in ranges if first <= slot <= last)
        self.redis = open_connection(host or server, port)

    def close(self) -> None:
        self.redis.connection_pool.disconnect()

    def had_no_effect(self, error: BaseException) -> bool:
        kinds = redis.ReadOnlyError, redis.BusyLoadingError, redis.exceptions.ExecAbortError
        return isinstance(error, kinds) or (isinstance(error, redis.ResponseError) and str(error).startswith(REFUSALS))

    def register_read(self, key: int) -> Any:
        return self.redis.get(f"{TAG}{key}")

    def register_write(self, key: int, value: str) -> None:
        self.redis.set(f"{TAG}{key}", value)

    def register_cas(self, key: int, source: str, to: str) -> bool:
        return bool(self.redis.eval(CAS, 1, f"{TAG}{key}", source, to))

    def set_add(self, value: str) -> None:
        self.redis.sadd(f"{TAG}set", value)

    def set_read(self) -> list[str]:
        return sorted(self.redis.smembers(f"{TAG}set"))

    def counter_add(self, value: int) -> None:
        self.redis.incrby(f"{TAG}counter", value)

    def counter_read(self) -> int:
        return int(self.redis.get(f"{TAG}counter") or 0)

    def unique_ids_generate(self) -> Any:
        return self.redis.incr(f"{TAG}counter")

    def queue_enqueue(self, value: str) -> None:
        self.redis.rpush(f"{TAG}queue", value)

    def queue_dequeue(self) -> Any:
        return self.redis.lpop(f"{TAG}queue")

    def lock_acquire(self, owner: str, ttl_ms: int) -> Any:
        return self.redis.eval(ACQUIRE, 2, f"{TAG}lock", f"{TAG}token", owner, ttl_ms)

    def lock_release(self, owner: str, token: int) -> None:
        self.redis.eval(RELEASE, 1, f"{TAG}lock", owner)

    def bank_open(self, accounts: int, value: int) -> None:
        self.redis.msetnx({f"{TAG}{account}": value for account in range(accounts)})

    def bank_read(self, accounts: int) -> list[Any]:
        return [balance and int(balance) for balance in self.redis.mget(f"{TAG}{n}" for n in range(accounts))]

    def bank_transfer(self, source: int, to: int, value: int) -> bool:
        return bool(self.redis.eval(TRANSFER, 2, f"{TAG}{source}", f"{TAG}{to}", value))

    def list_append_txn(self, value: list[list[Any]]) -> list[list[Any]]:
        transaction = self.redis.pipeline()
        for function, key, element in value:
            transaction.get(f"{TAG}{key}") if function == "r" else transaction.append(f"{TAG}{key}", f" {element}")
        for step, result in zip(value, transaction.execute()):
            if step[0] == "r":
                step[2] = (result or "").split()
        return value


parser = new_parser(__doc__, 6379)
parser.add_argument("--sentinel", metavar="NAME", help="ask the server's Sentinel for the primary of this name")
parser.add_argument("--sentinel-port", type=int, default=26379)
parser.add_argument("--cluster", action="store_true", help="ask the server which node of its cluster has the keys")
serve(Redis(parser.parse_args()))
