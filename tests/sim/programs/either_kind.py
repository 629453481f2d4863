"""A durable set that runs as a Maelstrom node or as a TCP server, and the server's client.

Usage: either_kind.py node|server|client [AT_START [AT_CALL]]

n0 holds the set, and other hosts forward their calls to it. The two statements run in each process of the set: at its
start, and before each call. AT_CALL sees the call's function in `f`, and may set `answer` to "refuse", "ignore" or
"stale", which hides the elements from a read. The function `generate` makes a unique ID.
"""

import json
import os
import sys
import time

KIND, AT_START, AT_CALL = (sys.argv[1:] + ["", ""])[:3]
host, again, began, syncs = os.environ["HOST"], os.environ["PAWL_START"] != "1", time.monotonic(), True


def log(text):
    os.write(2, text.encode() + b"\n")


def asserts(**fields):
    with open(os.environ["ANTITHESIS_SDK_LOCAL_OUTPUT"], "a") as out:
        print(json.dumps({"antithesis_assert": {"hit": True, "must_hit": True, "message": "M", **fields}}), file=out)


def on_disk_error(error):
    raise error


def treatment_of(function):
    globals().update(f=function, answer="serve")
    exec(AT_CALL, globals())
    return globals()["answer"]


def serve(function, element):
    if function == "generate":
        return os.urandom(8).hex()
    if function == "read":
        return elements
    try:
        os.write(journal, json.dumps(element).encode() + b"\n")
        if syncs:
            os.fsync(journal)
    except OSError as error:
        on_disk_error(error)
    elements.append(element)


def run_node():
    for line in sys.stdin:
        message = json.loads(line)
        client, body = message["body"].get("client", message["src"]), message["body"]
        reply = {"type": body["type"] + "_ok", "in_reply_to": body["msg_id"]}
        treatment = "init" if body["type"] == "init" else treatment_of(body["type"])
        if treatment == "refuse":
            reply.update(type="error", code=11)
        elif treatment == "stale":
            reply["value"] = []
        elif treatment == "serve" and host != "n0" and body["type"] != "generate":
            client, reply = "n0", {**body, "client": client}
        elif treatment == "serve":
            reply["id"] = reply["value"] = serve(body["type"], body.get("element"))
        if treatment != "ignore":
            print(json.dumps({"src": host, "dest": client, "body": reply}), flush=True)


def ask(server, line):
    try:
        with socket.create_connection((server, 80), 0.2) as link:
            link.sendall(line.encode())
            return json.loads(link.makefile().readline())
    except (OSError, ValueError):
        return {"type": "unknown"}


def run_server():
    listener = socket.create_server(("", 80))
    while True:
        try:
            link = listener.accept()[0]
            call = json.loads(line := link.makefile().readline())
        except (OSError, ValueError):
            continue
        treatment = treatment_of(call["f"])
        if treatment == "serve" and host != "n0" and call["f"] != "generate":
            reply = ask("n0", line)
        elif treatment in ("serve", "stale"):
            reply = {"type": "ok", "value": serve(call["f"], call.get("value")) if treatment == "serve" else []}
        else:
            reply = {"type": "fail" if treatment == "refuse" else "unknown"}
        try:
            link.sendall(json.dumps(reply).encode() + b"\n" if treatment != "ignore" else b"")
        except OSError:
            continue


if KIND != "node":
    import socket
if KIND == "client":
    for operation in sys.stdin:
        print(json.dumps(ask(json.loads(operation)["server"], operation)), flush=True)
    sys.exit()
exec(AT_START)
journal = os.open("journal", os.O_RDWR | os.O_CREAT | os.O_APPEND)
# After a failed sync, the cache may show bytes that the disk will never get.
os.posix_fadvise(journal, 0, 0, os.POSIX_FADV_DONTNEED)
# A power cut or a full disk may have left half a line.
whole = open("journal").read().partition("\0")[0].rpartition("\n")[0]
os.truncate(journal, len(whole) + bool(whole))
elements = [json.loads(line) for line in whole.splitlines()]
os.sync()
run_node() if KIND == "node" else run_server()
