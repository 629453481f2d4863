"""Small nodes, right and wrong, for the tests of external nodes. Usage: node.py KIND [VARIANT]"""

import json
import os
import sys
import time

KIND, VARIANT = (sys.argv[1:] + [""])[:2]
node_id, last_id, backlog = "", 0, []


def send(dest, body):
    os.write(1, (json.dumps({"src": node_id, "dest": dest, "body": body}) + "\n").encode())


def call(service, **body):
    global last_id
    last_id += 1
    send(service, {**body, "msg_id": last_id})
    while (message := json.loads(sys.stdin.readline()))["body"].get("in_reply_to") != last_id:
        backlog.append(message)
    return message["body"]


def error(code):
    return {"type": "error", "code": code}


def on_service(apply, service="lin-kv"):
    """Runs a request against a state that a service holds."""
    def handle(body):
        while True:
            before = call(service, type="read", key="state").get("value", {})
            state = json.loads(json.dumps(before))
            reply = apply(state, body)
            swap = {"type": "cas", "key": "state", "from": before, "to": state, "create_if_not_exists": True}
            if state == before or call(service, **swap)["type"] == "cas_ok":
                return reply
    return handle


def registers(state, body):
    key = str(body["key"])
    if body["type"] == "cas" and VARIANT.startswith("cas-error-"):
        return error(int(VARIANT.rpartition("-")[2]))
    if body["type"] != "write" and key not in state:
        return error(20)
    if body["type"] == "read":
        return {"value": state[key]}
    if body["type"] == "cas" and state[key] != body["from"]:
        return error(22)
    state[key] = body.get("to", body.get("value"))
    return {}


def transactions(state, body):
    steps = []
    for function, key, value in body["txn"]:
        if function == "r":
            value = state.get(str(key))
        else:
            state[str(key)] = value if function == "w" else state.get(str(key), []) + [value]
        steps.append([function, key, value])
    return {"txn": steps}


def logs(state, body):
    if body["type"] == "send":
        state.setdefault(body["key"], []).append(body["msg"])
        return {"offset": len(state[body["key"]]) - 1}
    if body["type"] == "poll":
        return {"msgs": {key: list(enumerate(state.get(key, [])))[at:] for key, at in body["offsets"].items()}}
    committed = state.setdefault("committed", {})
    if body["type"] == "list_committed_offsets":
        if VARIANT == "list-the-end":
            return {"offsets": {key: len(state.get(key, [])) for key in body["keys"]}}
        return {"offsets": {key: committed[key] for key in body["keys"] if key in committed}}
    if VARIANT == "refuse-commits":
        return error(11)
    for key, offset in body["offsets"].items():
        if VARIANT == "last-commit-wins":
            committed[key] = offset + 1
        elif VARIANT == "first-commit-wins":
            committed.setdefault(key, offset)
        else:
            committed[key] = max(offset, committed.get(key, 0))
    return {}


def collection(state, body):
    items = state.setdefault("items", [])
    if body["type"] == "read":
        return {"value": sum(items) if KIND == "counter" else items, "messages": items}
    items.extend(body[field] for field in ("delta", "element", "message") if field in body)
    return {}


def replicated(apply):
    if VARIANT != "local":
        return on_service(apply, VARIANT if VARIANT.endswith("-kv") else "lin-kv")
    state = {}
    return lambda body: apply(state, body)


def unique_ids():
    numbers = iter(range(10 ** 9))
    if VARIANT == "local":
        return lambda body: {"id": next(numbers)}
    if VARIANT == "random":
        return lambda body: {"id": [os.urandom(8).hex(), time.time(), os.getpid(), hash("text"), id(body)]}
    return lambda body: {"id": call("lin-tso", type="ts")["ts"]}


def on_disk():
    """Registers in a file that is replaced at each change. VARIANT names the sync that is left out."""
    state = json.load(open("state")) if os.path.exists("state") else {}

    def handle(body):
        reply = registers(state, body)
        if not reply:
            with open("state.new", "w") as file:
                json.dump(state, file)
                file.flush()
                if VARIANT != "no-file-sync":
                    os.fsync(file.fileno())
            os.rename("state.new", "state")
            if VARIANT != "no-directory-sync":
                directory = os.open(".", os.O_RDONLY)
                os.fsync(directory)
                os.close(directory)
        return reply
    return handle


def in_log():
    """Registers in an append-only file of records that fill their sectors."""
    state = {}
    log = os.open("log", os.O_RDWR | os.O_CREAT | os.O_APPEND | (os.O_DSYNC if VARIANT == "dsync" else 0))
    os.fsync(os.open(".", os.O_RDONLY))
    while record := os.read(log, 64):
        # A power cut may have left zeros in place of an unsynced record.
        state.update(json.loads(record.strip(b"\0") or "{}"))

    def handle(body):
        reply = registers(state, body)
        if not reply:
            os.write(log, json.dumps({body["key"]: state[str(body["key"])]}).ljust(64).encode())
            if VARIANT == "":
                os.fdatasync(log)
        return reply
    return handle


def with_checksum():
    """Registers in one checksummed record. A mismatch ends the node, unless VARIANT is "discard"."""
    import zlib
    state = {}
    if os.path.exists("state"):
        record = open("state", "rb").read()
        if record[:4] == zlib.crc32(record[4:]).to_bytes(4, "big") and record[4:]:
            state = json.loads(record[4:])
        elif VARIANT != "discard":
            sys.exit("checksum mismatch")

    def handle(body):
        reply = registers(state, body)
        if not reply:
            data = json.dumps(state).encode()
            with open("state.new", "wb") as file:
                file.write(zlib.crc32(data).to_bytes(4, "big") + data)
                file.flush()
                os.fsync(file.fileno())
            os.rename("state.new", "state")
            os.sync()
        return reply
    return handle


def in_sqlite():
    import sqlite3
    database = sqlite3.connect("data.db", isolation_level=None)
    database.executescript(f"pragma journal_mode={VARIANT}; pragma synchronous=extra;"
                           "create table if not exists registers (key primary key, value)")

    def handle(body):
        state = dict(database.execute("select * from registers"))
        reply = registers(state, body)
        if not reply:
            database.execute("replace into registers values (?, ?)", (str(body["key"]), state[str(body["key"])]))
        return reply
    return handle


def threaded_counter():
    import contextlib
    import threading
    lock = threading.Lock() if VARIANT == "locked" else contextlib.nullcontext()
    total = [0]

    def work(source, body):
        with lock:
            before = total[0]
            if body["type"] == "add":
                os.write(2, b"adding\n")
                total[0] = before + body["delta"]
        send(source, {"type": body["type"] + "_ok", "in_reply_to": body["msg_id"], "value": before})
    return lambda body: threading.Thread(target=work, args=(message["src"], body)).start()


def echo(body):
    """VARIANT is a statement to run before each reply."""
    exec(VARIANT)
    return {"echo": body["echo"]}


handle = {
    "kv": lambda: replicated(registers), "txn": lambda: replicated(transactions), "kafka": lambda: replicated(logs),
    "set": lambda: replicated(collection), "counter": lambda: replicated(collection), "ids": unique_ids,
    "checksum": with_checksum, "file": on_disk, "log": in_log, "sqlite": in_sqlite, "threads": threaded_counter,
    "echo": lambda: echo,
}[KIND]()
while True:
    message = backlog.pop(0) if backlog else json.loads(sys.stdin.readline())
    request = message["body"]
    # A service's reply can arrive after a crash of the process that has asked.
    if "in_reply_to" in request:
        continue
    node_id = message["dest"]
    result = {} if request["type"] in ("init", "topology") else handle(request)
    if result is not None:
        send(message["src"], {"type": request["type"] + "_ok", "in_reply_to": request["msg_id"], **result})
