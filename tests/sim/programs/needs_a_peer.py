"""One of three members, each of which serves a call once another member has confirmed it.

Usage: needs_a_peer.py node|server sound|broken|slow|unanimous

A `broken` n2 confirms nothing after a restart, but still serves with the help of both others. A `slow` n2 is the same
until it serves such a call after ten seconds. A `unanimous` member always needs both others.
A node keeps its registers in the service lin-kv, and a server makes unique IDs.
"""

import json
import os
import socket
import sys
import threading
import time

KIND, MODE = sys.argv[1:]
HOST = os.environ["HOST"]
PEERS = sorted({"n0", "n1", "n2"} - {HOST})
STARTED_AT = time.monotonic()
is_out = MODE in ("broken", "slow") and HOST == "n2" and os.environ["PAWL_START"] != "1"


def needed():
    return 2 if is_out or MODE == "unanimous" else 1


def note_service():
    global is_out
    if MODE == "slow" and time.monotonic() > STARTED_AT + 10:
        is_out = False


def run_node():
    def send(to, body):
        print(json.dumps({"src": HOST, "dest": to, "body": body}), flush=True)

    calls, confirmations = {}, {}
    for number, line in enumerate(sys.stdin, int(os.environ["PAWL_START"]) * 1_000_000):
        message = json.loads(line)
        sender, body = message["src"], message["body"]
        if body["type"] == "init":
            send(sender, {"type": "init_ok", "in_reply_to": body["msg_id"]})
        elif sender.startswith("c"):
            calls[number], confirmations[number] = message, 0
            for peer in PEERS:
                send(peer, {"type": "confirm", "call": number})
        elif body["type"] == "confirm" and not is_out:
            send(sender, {**body, "type": "confirmed"})
        elif body["type"] == "confirmed" and body["call"] in calls:
            confirmations[body["call"]] += 1
            if confirmations[body["call"]] == needed():
                note_service()
                send("lin-kv", {**calls[body["call"]]["body"], "msg_id": body["call"]})
        elif call := calls.pop(body.get("in_reply_to"), None):
            send(call["src"], {**body, "in_reply_to": call["body"]["msg_id"]})


def confirm_calls():
    port = socket.socket(type=socket.SOCK_DGRAM)
    port.bind(("", 81))
    while True:
        request = port.recvfrom(9)
        if not is_out:
            port.sendto(*request)


def run_server():
    threading.Thread(target=confirm_calls, daemon=True).start()
    listener = socket.create_server(("", 80))
    while True:
        try:
            with listener.accept()[0] as link, socket.socket(type=socket.SOCK_DGRAM) as port:
                link.recv(999)
                port.settimeout(0.05)
                for peer in PEERS:
                    port.sendto(b"?", (peer, 81))
                for _ in range(needed()):
                    port.recv(9)
                note_service()
                link.sendall(json.dumps({"type": "ok", "value": os.urandom(8).hex()}).encode() + b"\n")
        except OSError:
            continue


run_node() if KIND == "node" else run_server()
