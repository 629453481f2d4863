"""A client for the register workload. These calls are memcached's; replace them by your server's."""

import json
import socket
import sys

for line in sys.stdin:
    operation = json.loads(line)
    key, value = operation["key"], operation.get("value", "")
    outcome = "fail"
    try:
        with socket.create_connection((operation["server"], int(sys.argv[1])), timeout=1) as connection:
            replies = connection.makefile()
            if operation["f"] == "read":
                connection.sendall(f"get {key}\r\n".encode())
                status = replies.readline().split()[0]
                value = replies.readline().strip() if status == "VALUE" else None
            else:
                # From here on, the write may take effect even if no answer comes.
                outcome = "unknown"
                connection.sendall(f"set {key} 0 0 {len(value)}\r\n{value}\r\n".encode())
                status = replies.readline().strip()
        if status not in ("VALUE", "END", "STORED"):
            raise OSError(status)
        print(json.dumps({"type": "ok", "value": value}), flush=True)
    except (OSError, IndexError) as error:
        print(json.dumps({"type": outcome, "error": str(error)}), flush=True)
