"""Watches all keys of one member of etcd. Within one watch, the revisions of the changes must grow."""

import json
import os
import socket
import time

server = f"n{(int(os.environ['INDEX']) - 1) % 3 + 1}"
request = json.dumps({"create_request": {"key": "AA==", "range_end": "AA=="}})
while True:
    try:
        with socket.create_connection((server, 2379)) as connection:
            # In HTTP/1.0 the stream has no chunks, but only lines.
            connection.sendall(f"POST /v3/watch HTTP/1.0\r\nContent-Length: {len(request)}\r\n\r\n{request}".encode())
            last = 0
            for line in connection.makefile():
                for event in json.loads(line).get("result", {}).get("events", []) if line.startswith("{") else []:
                    if (revision := int(event["kv"]["mod_revision"])) <= last:
                        print(f"a watch went back from revision {last} to {revision} on {server}", flush=True)
                    last = revision
    except (OSError, ValueError):
        pass  # A new watch begins.
    time.sleep(1)
