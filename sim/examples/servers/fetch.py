"""Usage: fetch.py URL [STATUS]. Requests the URL again and again, and fails if it has never got that status."""

import http.client
import signal
import sys
import time
import urllib.error
import urllib.request

wanted = int(sys.argv[2]) if len(sys.argv) > 2 else 200
successes = 0
signal.signal(signal.SIGTERM, lambda *_: sys.exit(0 if successes else f"never got the status {wanted}"))
while True:
    try:
        with urllib.request.urlopen(sys.argv[1], timeout=2) as response:
            response.read()
            successes += response.status == wanted
    except urllib.error.HTTPError as error:
        successes += error.code == wanted
    except (OSError, http.client.HTTPException) as error:
        print(error, flush=True)
    time.sleep(0.25)
