"""Reads and writes one key through etcd's JSON gateway. Usage: etcd_register.py HOST [PAUSE_SECONDS]"""

import base64
import http.client
import itertools
import json
import os
import random
import sys
import time
from typing import Any

from history import record

server = http.client.HTTPConnection(sys.argv[1], 2379, timeout=1)


def call(method: str, **fields: object) -> Any:
    body = {name: base64.b64encode(str(value).encode()).decode() for name, value in fields.items()}
    try:
        server.request("POST", f"/v3/kv/{method}", json.dumps(body))
        reply = json.load(server.getresponse())
    except Exception:
        server.close()
        raise
    if "header" not in reply:
        raise RuntimeError(reply)
    return int(base64.b64decode(reply["kvs"][0]["value"])) if "kvs" in reply else None


is_well = True
for number in itertools.count(int(os.environ["INDEX"]) * 1000000):
    time.sleep(random.uniform(0, 2 * float(sys.argv[2]) if sys.argv[2:] else 0.3))
    # After a failure, a write could hide that an earlier one is lost.
    if not is_well or random.random() < 0.4:
        is_well = record("read", None, lambda: call("range", key="x"))
    else:
        is_well = record("write", number, lambda: call("put", key="x", value=number))
