"""Programs that log what a fault does to them. The first argument names one of them."""

import json
import os
import select
import socket
import sys
import threading
import time

PORT = int(os.environ.get("PROBE_PORT", 7000))
TICK = 0.1
# A longer delay than this, in seconds, is logged.
DELAY = float(os.environ.get("PROBE_DELAY", 0.3))


def log(*words):
    os.write(1, " ".join(map(str, words)).encode() + b"\n")


def listen():
    return socket.create_server(("127.0.0.1" if "PROBE_PORT" in os.environ else "", PORT))


def tick(name, work):
    """Calls `work` again and again, and logs when its thread has stood still."""
    while True:
        began = time.monotonic()
        work()
        time.sleep(TICK)
        if time.monotonic() - began > max(1, DELAY):
            log("still", name)


def connect(host):
    while True:
        try:
            return socket.create_connection((host, PORT))
        except ConnectionRefusedError:
            time.sleep(TICK)


def peer():
    """Sends its time on two connections to each other server, and logs the lines that come late."""
    door, name, links, readers = listen(), os.environ["HOST"], [], {}
    time.sleep(0.3)
    for other in {"n1", "n2", "n3"} - {name}:
        links += [(number, connect(other)) for number in (1, 2)]

    for _ in links:
        readers[door.accept()[0]] = b""
    log("is connected")

    def send():
        for number, link in links:
            link.sendall(f"{name} {number} {time.time()}".ljust(255).encode() + b"\n")

    def receive():
        for ready in select.select([door, *readers], [], [], 0)[0]:
            if ready is door:
                readers[door.accept()[0]] = b""
                continue
            data = ready.recv(1 << 20)
            *lines, readers[ready] = (readers[ready] + data).split(b"\n")
            for words in map(bytes.split, lines):
                if words == [b"ping"]:
                    ready.sendall(b"pong\n")
                elif time.time() - float(words[2]) > DELAY:
                    log("late", words[0].decode(), words[1].decode())
            if not data:
                del readers[ready]

    threading.Thread(target=tick, args=("sender", send), daemon=True).start()
    tick("receiver", receive)


def echo():
    door = listen()
    log("is up", door.getsockname()[1])
    while True:
        with door.accept()[0] as client:
            try:
                client.sendall(client.recv(100))
            except OSError:
                pass


def knock(host, port):
    """Returns how far a request gets within a second."""
    progress = "nothing"
    try:
        with socket.create_connection((host, port), 1) as link:
            link.sendall(b"ping\n")
            progress = "sent"
            return "answered" if link.recv(100) else "closed"
    except ConnectionError:
        return "refused"
    except TimeoutError:
        return progress


def knocker():
    while True:
        log("knock", knock("n1", PORT))
        time.sleep(0.3)


def steps():
    """Logs two lines every second. A kill between them leaves the work half done."""
    threading.Thread(target=echo, daemon=True).start()
    if os.path.exists("half"):
        log("BUG: half of the work is done")
    while True:
        time.sleep(1)
        open("half", "w").close()
        log("begins job", int(time.time()))
        time.sleep(0.002)
        os.unlink("half")


def standby():
    """n1 leads at first. Each server takes over after five seconds without a heartbeat of the other one."""
    threading.Thread(target=echo, daemon=True).start()
    link = socket.socket(type=socket.SOCK_DGRAM)
    link.bind(("", PORT))
    leads, term, heard = os.environ["HOST"] == "n1" and os.environ["PAWL_START"] == "1", 0, time.monotonic()
    other = "n2" if os.environ["HOST"] == "n1" else "n1"
    if leads:
        log("leads")
    while True:
        time.sleep(0.5)
        while select.select([link], [], [], 0)[0]:
            theirs, heard = int(link.recv(100)), time.monotonic()
            leads, term = leads and theirs <= term, max(term, theirs)
        if not leads and time.monotonic() - heard > 5:
            leads, term = True, term + 1
            log("leads")
        if leads:
            link.sendto(b"%d" % term, (other, PORT))


def client():
    """Asks its server for each operation, and takes the server's clock for a unique ID."""
    for line in sys.stdin:
        operation = json.loads(line)
        is_answered = knock(operation["server"], PORT) == "answered"
        value = f"{os.environ['HOST']}-{time.time_ns()}"
        print(json.dumps({"type": "ok", "value": value} if is_answered else {"type": "unknown"}), flush=True)


if __name__ == "__main__":
    globals()[sys.argv[1]]()
