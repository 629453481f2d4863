"""A node for every workload, in which n0 serves all requests. Usage: lying_node.py [LIE [STATEMENT]]

Without a lie it is correct as long as the network is. STATEMENT runs in n0 before each reply."""

import json
import os
import sys
import time

LIE, STATEMENT = (sys.argv[1:] + ["", ""])[:2]
store, committed, items, added_at = {}, {}, [], {}


def register(body):
    key = body["key"]
    if LIE == "refuse-old-keys" and key == 0 and len(store) > 4:
        return {"type": "error", "code": 11}
    if body["type"] != "write" and key not in store:
        return {"type": "error", "code": 20}
    if body["type"] == "read":
        return {"value": store[key]}
    if body["type"] == "cas" and store[key] != body["from"]:
        return {"type": "error", "code": 22}
    store[key] = body.get("to", body.get("value"))
    return {}


def transaction(body):
    state, steps = dict(store), []
    for function, key, value in body["txn"]:
        if function != "r":
            state[key] = value if function == "w" else state.get(key, []) + [value]
        steps.append([function, key, state.get(key) if function == "r" else value])
    if LIE != "discard-writes":
        store.update(state)
    return {"txn": steps}


def log(body, asked):
    if body["type"] == "send":
        store.setdefault(body["key"], []).append(body["msg"])
        return {"offset": len(store[body["key"]]) - 1}
    if body["type"] == "commit_offsets":
        committed.update({key: max(at, committed.get(key, 0)) for key, at in body["offsets"].items()})
        return {}
    if body["type"] == "list_committed_offsets":
        return {"offsets": committed}
    if LIE == "n1-is-empty" and asked == "n1":
        return {"msgs": {}}
    return {"msgs": {key: list(enumerate(store.get(key, [])))[at:] for key, at in body["offsets"].items()}}


def serve(body, asked):
    kind = body["type"]
    if kind == "echo":
        return {"echo": body["echo"][:-1] if LIE == "cut-echo" else body["echo"]}
    if kind == "generate":
        items.append(0)
        return {"id": 2 ** 100 + (len(items) % 7 if LIE == "repeat-ids" else len(items))}
    if kind == "txn":
        return transaction(body)
    if kind in ("send", "poll", "commit_offsets", "list_committed_offsets"):
        return log(body, asked)
    if "key" in body:
        return register(body)
    items.extend(body[field] for field in ("delta", "element", "message") if field in body)
    shown = [] if LIE == "n1-is-empty" and asked == "n1" else items
    if LIE == "show-late":
        shown = [item for item in items if added_at.setdefault(item, time.time()) < time.time() - 0.5]
    return {"messages": shown, "value": sum(shown) if os.environ.get("COUNTER") else shown}


def send(source, dest, body):
    os.write(1, (json.dumps({"src": source, "dest": dest, "body": body}) + "\n").encode())


began = time.monotonic()
for line in sys.stdin:
    message = json.loads(line)
    me, body = message["dest"], message["body"]
    client, request = body.get("client", message["src"]), body.get("request", body)
    if request["type"] in ("init", "topology"):
        result = {}
    elif me == "n1" and LIE == "n1-falls-silent" and time.monotonic() > began + 0.5:
        continue
    elif me == "n1" and LIE == "n1-refuses":
        result = {"type": "error", "code": 11}
    elif me != "n0":
        send(me, "n0", {"type": "forward", "client": client, "request": request})
        continue
    else:
        exec(STATEMENT)
        result = serve(request, message["src"])
        if LIE == "forget-old-keys" and len(store) > 4:
            del store[min(store)]
    send(me, client, {"type": request["type"] + "_ok", "in_reply_to": request["msg_id"], **result})
