"""With `load`, uses the wallet for ever. With `compare`, prints the addresses that it shows wrongly."""

import http.client
import itertools
import json
import os
import random
import sys
import time

HOST = os.environ["HOST"]
server = http.client.HTTPConnection(f"api{os.environ['INDEX']}", 8000, timeout=2)


def call(method: str, path: str, body: str = "") -> str | None:
    try:
        server.request(method, path, body.encode())
        response = server.getresponse()
        text = response.read().decode()
        return text if response.status == 200 else None
    except (OSError, http.client.HTTPException):
        server.close()
        return None


def load() -> None:
    for number in itertools.count(1):
        time.sleep(0.5 - time.time() % 0.5)
        call("POST", random.choice(["/transfers/alice/bob", "/transfers/bob/alice"]), str(random.randint(5, 10)))
        call("GET", f"/addresses/customer-{HOST}-{number}")
        call("PUT", f"/addresses/customer-{HOST}-{number}", f"{number} Main Street")
        # A provider sends a webhook again until it is acknowledged.
        while call("POST", f"/webhooks/payment-{HOST}-{number}") is None:
            time.sleep(1)


def compare() -> None:
    for row in json.loads(call("GET", "/addresses") or sys.exit("the service does not answer")):
        shown = call("GET", f"/addresses/{row['customer']}")
        if shown != row["address"]:
            print(f"{row['customer']} has moved, but the service shows the address {shown!r}")
            sys.exit(1)


{"load": load, "compare": compare}[sys.argv[1]]()
