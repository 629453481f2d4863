"""Holds a lease of etcd, and writes a key under it. A lease must last for its whole time after each renewal."""

import http.client
import itertools
import json
import time
from typing import Any

LEASE_SECONDS = 5
# This allows for the drift of the clocks.
MARGIN_SECONDS = 1


def post(server: str, method: str, **body: object) -> Any:
    connection = http.client.HTTPConnection(server, 2379, timeout=1)
    try:
        connection.request("POST", f"/v3/{method}", json.dumps(body))
        return json.loads(connection.getresponse().read())
    finally:
        connection.close()


lease, valid_until = None, 0.0
for server in itertools.cycle(["n1", "n2", "n3"]):
    try:
        while True:
            time.sleep(0.5)
            sent = time.monotonic()
            if lease is None:
                lease = post(server, "lease/grant", TTL=LEASE_SECONDS)["ID"]
            elif "TTL" not in post(server, "lease/keepalive", ID=lease)["result"]:
                if (left := valid_until - time.monotonic()) > MARGIN_SECONDS:
                    print(f"a renewed lease has ended {left:.1f} s early, says {server}", flush=True)
                lease = None
                continue
            valid_until = sent + LEASE_SECONDS
            post(server, "kv/put", key="a2V5", lease=lease)
    except (OSError, ValueError, KeyError, http.client.HTTPException):
        pass  # The next server takes over.
