"""Stands for systemd and sshd on a simulated server: runs pawld as it was last told to, and the operator's commands.

A request is one JSON line on a connection of its own. Every request may arrive twice, or late.
"""

import base64
import errno
import json
import os
import select
import signal
import socket
import subprocess
import sys

PORT = 2222
SERVICE = "service.json"
# With these, pawld reports that it cannot write.
DISK_EXITS = 73, 74


def write_durably(path, content):
    with open(path + ".new", "wb") as file:
        file.write(content)
        file.flush()
        os.fsync(file)
    os.rename(path + ".new", path)
    directory = os.open(".", os.O_RDONLY)
    os.fsync(directory)
    os.close(directory)


class Machine:
    def __init__(self):
        self.process = None
        self.newest_request = 0
        self.service = {}
        if os.path.exists(SERVICE):
            with open(SERVICE) as file:
                self.service = json.load(file)
        self.start()

    def start(self):
        if self.service.get("command") and not self.process:
            self.process = subprocess.Popen(self.service["command"])

    def stop(self, how):
        process, self.process = self.process, None
        if process:
            process.send_signal(how)
            process.wait()

    def check_process(self):
        """The simulator restarts the host after a disk error. It reports any other exit."""
        if self.process and (status := self.process.poll()) is not None:
            self.process = None
            if status in self.service.get("may_exit", ()):
                return write_durably("probe", b"x")
            if status not in (0, *DISK_EXITS):
                print("pawl:", json.dumps({"violation": f"pawld exited with {status}"}), flush=True)
            sys.exit(status)

    def serve(self, request):
        if request["number"] <= self.newest_request:
            return {}
        self.newest_request = request["number"]
        for path, content in request.get("files", {}).items():
            write_durably(path, base64.b64decode(content))
        if "service" in request:
            write_durably(SERVICE, json.dumps(request["service"]).encode())
            self.service = request["service"]
            self.start() if self.service.get("command") else self.stop(request.get("signal", signal.SIGTERM))
        reply = {"is_running": bool(self.process)}
        if "run" in request:
            done = subprocess.run(request["run"], shell=True, capture_output=True)
            errors = done.stderr.decode(errors="replace")
            if done.returncode != 0 and "No space left" in errors:
                raise OSError(errno.ENOSPC, errors)
            # The next sync may succeed although this one has dropped data. The host restarts, and is asked again.
            if done.returncode != 0 and "Input/output error" in errors:
                raise OSError(errno.EIO, errors)
            if done.returncode != 0:
                write_durably("probe", b"x")
            reply |= {"status": done.returncode, "output": base64.b64encode(done.stdout).decode(), "errors": errors}
        return reply


def main():
    wake_up, wake_up_writer = os.pipe2(os.O_NONBLOCK | os.O_CLOEXEC)
    signal.set_wakeup_fd(wake_up_writer)
    for number in signal.SIGCHLD, signal.SIGTERM:
        signal.signal(number, lambda *_: None)
    listener = socket.create_server(("0.0.0.0", PORT))
    machine, received = Machine(), {}
    while True:
        for source in select.select([wake_up, listener, *received], [], [])[0]:
            if source is wake_up:
                if signal.SIGTERM in os.read(wake_up, 4096):
                    # The simulator has sent it to pawld too.
                    return machine.stop(0)
                machine.check_process()
            elif source is listener:
                received[listener.accept()[0]] = bytearray()
            else:
                receive(machine, source, received)


def receive(machine, connection, received):
    try:
        data = connection.recv(1 << 20)
        received[connection] += data
        if data.endswith(b"\n"):
            reply = machine.serve(json.loads(received[connection]))
            connection.settimeout(5)
            connection.sendall(json.dumps(reply).encode() + b"\n")
        elif data:
            return
    except (ConnectionError, TimeoutError):
        pass
    except OSError as error:
        if error.errno != errno.ENOSPC:
            raise
    del received[connection]
    connection.close()


if __name__ == "__main__":
    main()
