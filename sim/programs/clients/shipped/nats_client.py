"""A client of NATS JetStream. The set and the logs are subjects of one stream, with a replica on each server."""
# Names: nats
# Workloads: set kafka
# Port: 4222

from __future__ import annotations

import base64
import json
import socket

from client_loop import SERVERS, TYPE_CHECKING, Client, new_parser, serve

if TYPE_CHECKING:
    from typing import Any

MAX_REPLICAS = 5
NO_MESSAGE_FOUND = 10037
POLL_ROUNDS = 4


def checked(answer: dict[str, Any]) -> dict[str, Any]:
    if "error" in answer:
        raise RuntimeError(answer["error"]["description"])
    return answer


class Nats(Client):
    def __init__(self, port: int) -> None:
        self.port = port
        self.has_stream = False

    def connect(self, server: str) -> None:
        self.connection = socket.create_connection((server, self.port))
        self.replies = self.connection.makefile("rb")
        greeting = json.loads(self.replies.readline().removeprefix(b"INFO"))
        self.inbox = f"inbox.{greeting['server_id']}.{greeting['client_id']}"
        self.connection.sendall(f'CONNECT {{"verbose": false}}\r\nSUB {self.inbox}.* 1\r\n'.encode())
        # Only once, so that a server that has lost the stream does not get a new one.
        if not self.has_stream:
            stream = {"name": "pawl", "subjects": ["pawl", "pawl.*"],
                      "num_replicas": min(len(SERVERS), MAX_REPLICAS)}
            checked(self.request("$JS.API.STREAM.CREATE.pawl", [json.dumps(stream)])[0])
            self.has_stream = True

    def close(self) -> None:
        self.replies.close()
        self.connection.close()

    def request(self, subject: str, bodies: list[str]) -> list[dict[str, Any]]:
        """Sends all the bodies at once. After an error the connection is closed, so no late answer can be mistaken."""
        self.connection.sendall("".join(f"PUB {subject} {self.inbox}.{number} {len(body)}\r\n{body}\r\n"
                                        for number, body in enumerate(bodies)).encode())
        answers: dict[int, dict[str, Any]] = {}
        while len(answers) < len(bodies):
            words = self.replies.readline().split()
            if not words or words[0] == b"-ERR":
                raise ConnectionError(b" ".join(words).decode() or "the server has closed the connection")
            if words[0] == b"PING":
                self.connection.sendall(b"PONG\r\n")
            elif words[0] == b"MSG":
                answers[int(words[1].rpartition(b".")[2])] = json.loads(self.replies.read(int(words[-1]) + 2))
        return [answers[number] for number in range(len(bodies))]

    def set_add(self, value: str) -> None:
        checked(self.request("pawl", [value])[0])

    def set_read(self) -> list[str]:
        last = checked(self.request("$JS.API.STREAM.INFO.pawl", [""])[0])["state"]["last_seq"]
        answers = self.request("$JS.API.STREAM.MSG.GET.pawl", [json.dumps({"seq": n + 1}) for n in range(last)])
        return [base64.b64decode(checked(answer)["message"]["data"]).decode() for answer in answers
                if answer.get("error", {}).get("err_code") != NO_MESSAGE_FOUND]

    def kafka_send(self, key: int, value: str) -> Any:
        return checked(self.request(f"pawl.{key}", [value])[0])["seq"]

    def kafka_poll(self, offsets: dict[str, int]) -> dict[str, Any]:
        logs: dict[str, Any] = {key: [] for key in offsets}
        for _ in range(POLL_ROUNDS):
            bodies = [json.dumps({"seq": offset, "next_by_subj": f"pawl.{key}"}) for key, offset in offsets.items()]
            for key, answer in zip(list(offsets), self.request("$JS.API.STREAM.MSG.GET.pawl", bodies)):
                if answer.get("error", {}).get("err_code") == NO_MESSAGE_FOUND:
                    del offsets[key]
                    continue
                message = checked(answer)["message"]
                logs[key].append((message["seq"], base64.b64decode(message["data"]).decode()))
                offsets[key] = message["seq"] + 1
        return logs


serve(Nats(new_parser(__doc__, 4222).parse_args().port))
