"""A replicated key/value store with one bug, for the lin-kv workload.

The first node is the primary. It applies every change and sends it on to the other nodes.
"""

import json
import sys
from typing import Any

Body = dict[str, Any]

node_id = ""
node_ids: list[str] = []
store: dict[int, int] = {}


def send(dest: str, body: Body) -> None:
    print(json.dumps({"src": node_id, "dest": dest, "body": body}), flush=True)


def execute(request: Body) -> Body:
    key = request["key"]
    if request["type"] != "write" and key not in store:
        return {"type": "error", "code": 20, "text": "no such key"}
    if request["type"] == "read":
        return {"type": "read_ok", "value": store[key]}
    if request["type"] == "cas" and store[key] != request["from"]:
        return {"type": "error", "code": 22, "text": "the value differs"}
    store[key] = request["to"] if request["type"] == "cas" else request["value"]
    for backup in node_ids[1:]:
        send(backup, {"type": "replicate", "key": key, "value": store[key]})
    return {"type": request["type"] + "_ok"}


def serve(client: str, request: Body) -> None:
    if node_id == node_ids[0] or request["type"] == "read":
        send(client, {**execute(request), "in_reply_to": request["msg_id"]})
    else:
        send(node_ids[0], {"type": "forward", "client": client, "request": request})


def hint(**fields: Any) -> None:
    print("pawl:", json.dumps(fields), file=sys.stderr)


for line in sys.stdin:
    message = json.loads(line)
    body = message["body"]
    if body["type"] == "init":
        node_id, node_ids = body["node_id"], body["node_ids"]
        send(message["src"], {"type": "init_ok", "in_reply_to": body["msg_id"]})
    elif body["type"] == "replicate":
        store[body["key"]] = body["value"]
    elif body["type"] == "forward":
        serve(body["client"], body["request"])
    else:
        serve(message["src"], body)
    hint(leader=node_id == node_ids[0], state=store)
