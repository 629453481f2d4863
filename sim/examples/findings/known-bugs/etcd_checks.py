"""Two checks of etcd on the host n1, through its JSON gateway. Usage: etcd_checks.py compact | lock"""

import http.client
import json
import sys
import threading
import time
from typing import Any

KEY = "eA=="


def call(path: str, timeout: float = 1, **fields: object) -> Any:
    server = http.client.HTTPConnection("n1", 2379, timeout=timeout)
    server.request("POST", f"/v3/{path}", json.dumps(fields))
    return json.load(server.getresponse())


def check_compaction() -> None:
    highest = 0
    while True:
        try:
            for path in ("range", "put", "deleterange", "compaction"):
                reply = call("kv/compaction", revision=highest) if path == "compaction" else call(f"kv/{path}", key=KEY)
                revision = int(reply["header"]["revision"])
                if revision < highest:
                    sys.exit(f"the revision went from {highest} back to {revision}")
                highest = revision
        except (OSError, KeyError, ValueError, http.client.HTTPException):
            pass
        time.sleep(0.15)


def check_lock() -> None:
    held = call("lock/lock", name=KEY, lease=call("lease/grant", TTL=60)["ID"])
    threading.Timer(5, lambda: call("lock/unlock", key=held["key"])).start()
    if "key" in call("lock/lock", timeout=10, name=KEY, lease=call("lease/grant", TTL=2)["ID"]):
        sys.exit("the lock was granted 3 s after its lease had expired")


if sys.argv[1] == "compact":
    check_compaction()
else:
    check_lock()
