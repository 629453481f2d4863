"""Adds numbers to a Redis set through Sentinel, or reads the set. Usage: redis_set.py add | read"""

import itertools
import os
import sys
import time

from redis.sentinel import Sentinel  # type: ignore

from history import record

sentinels = Sentinel([(host, 26379) for host in ("n1", "n2", "n3")], socket_timeout=0.5)
primary = sentinels.master_for("main", socket_timeout=0.5)

if sys.argv[1] == "read":
    while not record("read", None, lambda: sorted(map(int, primary.smembers("numbers")))):
        time.sleep(1)
else:
    for number in itertools.count(int(os.environ["INDEX"]) * 1000):
        record("add", number, lambda: primary.sadd("numbers", number))
        time.sleep(0.25)
