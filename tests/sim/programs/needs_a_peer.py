"""One of three members, each of which serves a call once another member has confirmed it.

Usage: needs_a_peer.py node|server sound|broken|unanimous

A `broken` n2 confirms nothing after a restart, but still serves with the help of both others. A `unanimous` member
always needs both others. A node keeps its registers in the service lin-kv, and a server makes unique IDs.
"""

import json
import os
import socket
import sys
import threading

KIND, MODE = sys.argv[1:]
HOST = os.environ["HOST"]
PEERS = sorted({"n0", "n1", "n2"} - {HOST})
IS_OUT = MODE == "broken" and HOST == "n2" and os.environ["PAWL_START"] != "1"
NEEDED = 2 if IS_OUT or MODE == "unanimous" else 1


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
        elif body["type"] == "confirm" and not IS_OUT:
            send(sender, {**body, "type": "confirmed"})
        elif body["type"] == "confirmed" and body["call"] in calls:
            confirmations[body["call"]] += 1
            if confirmations[body["call"]] == NEEDED:
                send("lin-kv", {**calls[body["call"]]["body"], "msg_id": body["call"]})
        elif call := calls.pop(body.get("in_reply_to"), None):
            send(call["src"], {**body, "in_reply_to": call["body"]["msg_id"]})


def confirm_calls():
    port = socket.socket(type=socket.SOCK_DGRAM)
    port.bind(("", 81))
    while not IS_OUT:
        port.sendto(*port.recvfrom(9))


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
                for _ in range(NEEDED):
                    port.recv(9)
                link.sendall(json.dumps({"type": "ok", "value": os.urandom(8).hex()}).encode() + b"\n")
        except OSError:
            continue


run_node() if KIND == "node" else run_server()
