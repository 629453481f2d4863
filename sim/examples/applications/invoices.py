"""Takes invoice numbers from pawl, and retries after a failure. Without --keyed it has a bug: numbers get lost."""

import json
import os
import random
import sys
import time
import urllib.request
import uuid

history = open(os.environ["PAWL_HISTORY"], "a", buffering=1)


def next_invoice() -> int:
    headers = {"Idempotency-Key": str(uuid.uuid4())} if "--keyed" in sys.argv else {}
    while True:
        url = f"http://n{random.randint(1, 3)}:7424/v1/sequences/invoices:next"
        try:
            with urllib.request.urlopen(urllib.request.Request(url, b"{}", headers), timeout=1) as response:
                return int(json.load(response)["value"])
        except OSError:
            time.sleep(0.1)


while True:
    print(json.dumps({"type": "invoke", "f": "next"}), file=history)
    print(json.dumps({"type": "ok", "f": "next", "value": next_invoice()}), file=history)
    time.sleep(random.uniform(0, 0.2))
