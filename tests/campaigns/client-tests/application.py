"""An application with redis-py that takes numbers until its standard input ends; tests/campaigns/redis_clients.py reads what it says.

python3 application.py redis-py plain|cluster|sentinel SEQUENCE HOST:PORT,...
"""

import sys
import threading
import time

import redis
from redis.cluster import ClusterNode, RedisCluster
from redis.sentinel import Sentinel

_, _, mode, sequence, addresses = sys.argv
nodes = [(host, int(port)) for host, port in (address.split(":") for address in addresses.split(","))]


def connect():
    if mode == "plain":
        return redis.Redis(*nodes[0])
    if mode == "cluster":
        return RedisCluster(startup_nodes=[ClusterNode(*node) for node in nodes])
    return Sentinel(nodes).master_for("pawl")


def take_two(pipeline):
    return pipeline.incr(sequence).incr(sequence).execute()


client = connect()
asks = {
    "incr": lambda: [client.incr(sequence)],
    "pipeline": lambda: take_two(client.pipeline() if mode == "cluster" else client.pipeline(transaction=False)),
    "multi": lambda: take_two(client.pipeline(transaction=True)),
}


def attempt(what):
    began = time.time() * 1000
    try:
        said = " ".join(map(str, asks[what]()))
    except redis.ResponseError as error:
        said = f"! {error}"
    except Exception as error:  # Whatever the library raises is what this is about.
        said = f"! {type(error).__name__}"
    print(what, began, time.time() * 1000, said, flush=True)


def take_in_pipelines():
    attempt("pipeline")
    # This library has no MULTI in its cluster mode.
    if mode != "cluster":
        attempt("multi")


ended = threading.Event()
threading.Thread(target=lambda: (sys.stdin.read(), ended.set()), daemon=True).start()
take_in_pipelines()
while not ended.wait(0.002):
    attempt("incr")
take_in_pipelines()
