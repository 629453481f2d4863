"""Reads and writes one ZooKeeper node. Usage: zookeeper_register.py HOST"""

import itertools
import os
import random
import sys
import time

from kazoo.client import KazooClient  # type: ignore

from history import record

client = KazooClient(f"{sys.argv[1]}:2181")
client.start(timeout=60)
client.retry(client.ensure_path, "/x")
client.retry(client.ensure_path, "/barrier")


def read() -> int | None:
    # A read may be stale even after a sync, which needs no quorum. After a write it cannot be.
    client.set_async("/barrier", b"").get(timeout=1)
    data = client.get_async("/x").get(timeout=1)[0]
    return int(data) if data else None


for number in itertools.count(int(os.environ["INDEX"]) * 1000000):
    time.sleep(random.uniform(0, 0.3))
    if random.random() < 0.5:
        record("read", None, read)
    else:
        record("write", number, lambda: client.set_async("/x", b"%d" % number).get(timeout=1))
