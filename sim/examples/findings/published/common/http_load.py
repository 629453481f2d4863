"""Usage: http_load.py load|probe METHOD URL

`load` sends the request endlessly, each time with a new body. `probe` fails unless it succeeds within 30 seconds.
"""

import http.client
import itertools
import os
import random
import sys
import time
from typing import Iterator

TIMEOUT_SECONDS = 2
MEAN_PAUSE_SECONDS = 0.15
PROBE_SECONDS = 30
connections: dict[str, http.client.HTTPConnection] = {}


def call(method: str, url: str, body: str = "") -> bytes | None:
    """Returns the body of a successful reply."""
    _, _, address, path = url.split("/", 3)
    connection = connections.setdefault(address, http.client.HTTPConnection(address, timeout=TIMEOUT_SECONDS))
    try:
        connection.request(method, f"/{path}", body.encode())
        response = connection.getresponse()
        reply = response.read()
        return reply if response.status == 200 else None
    except (OSError, http.client.HTTPException):
        connection.close()
        return None


def paced_ids() -> Iterator[str]:
    for number in itertools.count(1):
        yield f"{os.environ['HOST']}-{number}"
        time.sleep(random.uniform(0, 2 * MEAN_PAUSE_SECONDS))


def main(mode: str, method: str, url: str) -> None:
    deadline = time.monotonic() + PROBE_SECONDS
    for body in paced_ids():
        has_succeeded = call(method, url, body) is not None
        if mode == "probe" and has_succeeded:
            return
        if mode == "probe" and time.monotonic() > deadline:
            sys.exit(f"{method} {url} never succeeds again")


if __name__ == "__main__":
    main(*sys.argv[1:])
