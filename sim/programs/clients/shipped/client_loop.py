"""What the shipped clients share: reading operations, the time limit, and telling "fail" from "unknown"."""

from __future__ import annotations

import argparse
import json
import math
import os
import signal
import sys
import time

# Each run starts its clients anew, and `typing` is slow to import.
TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any, Callable

SERVERS = os.environ["PAWL_SERVERS"].split()
REPLICAS = os.environ.get("PAWL_REPLICAS", "").split()
# The simulator kills a client that takes the whole time, and starting it again is slow.
TIMEOUT = int(os.environ["PAWL_TIMEOUT_MS"]) / 1000 * 0.75


class Refused(Exception):
    """The server has answered that it did nothing. The connection is still good."""


class TimedOut(BaseException):
    """It is no Exception, so that no library catches it and tries again."""


class Client:
    """Has a method for each operation, such as `set_add`, which gets the operation's fields."""

    def connect(self, server: str) -> None:
        raise NotImplementedError

    def close(self) -> None:
        raise NotImplementedError

    def call(self, name: str, fields: dict[str, Any]) -> Any:
        return getattr(self, name)(**fields)

    def ask_member(self, server: str) -> None:
        """Raises unless this server itself serves. Only a client that chooses its server needs to ask."""

    def had_no_effect(self, error: BaseException) -> bool:
        """Whether a write that has raised this can never take effect. In doubt, say no."""
        return False


class Watches:
    """Keeps a watch open for each key that is polled. One has `next_revision`, `take_changes()` and `close()`."""

    def __init__(self, open_watch: Callable[[str, int], Any]) -> None:
        self.open_watch = open_watch
        self.watches: dict[str, Any] = {}

    def poll(self, offsets: dict[str, int]) -> dict[str, Any]:
        for key in [key for key, watch in self.watches.items() if watch.next_revision != offsets.get(key)]:
            self.watches.pop(key).close()
        for key, revision in offsets.items():
            if key not in self.watches:
                self.watches[key] = self.open_watch(key, revision)
        return {key: watch.take_changes() for key, watch in self.watches.items()}

    def close(self) -> None:
        while self.watches:
            self.watches.popitem()[1].close()


def new_parser(description: str, port: int) -> argparse.ArgumentParser:
    # Looking for translations, and for the width of a terminal, would load several more modules at each start.
    vars(argparse)["_"] = lambda text: text
    parser = argparse.ArgumentParser(description=description,
                                     formatter_class=lambda prog: argparse.HelpFormatter(prog, width=120))
    parser.add_argument("--port", type=int, default=port)
    return parser


class TimeLimit:
    """Raises TimedOut in a call that takes too long. To save system calls, the alarm is only moved when it rings."""

    def __init__(self) -> None:
        self.deadline = self.alarm_at = math.inf
        self.seconds = 0.0
        signal.signal(signal.SIGALRM, self.on_alarm)

    def start(self, seconds: float) -> None:
        self.seconds, self.deadline = seconds, time.monotonic() + seconds
        if self.deadline < self.alarm_at:
            self.set_alarm(seconds)

    def set_alarm(self, seconds: float) -> None:
        self.alarm_at = self.deadline
        signal.setitimer(signal.ITIMER_REAL, max(seconds, 1e-6))

    def on_alarm(self, *_: object) -> None:
        self.alarm_at = math.inf
        if (left := self.deadline - time.monotonic()) <= 0:
            raise TimedOut(f"no answer within {self.seconds} s")
        if left < math.inf:
            self.set_alarm(left)

    def __enter__(self) -> None:
        pass

    def __exit__(self, *_: object) -> None:
        self.deadline = math.inf


LIMIT = TimeLimit()


def time_limit(seconds: float) -> TimeLimit:
    LIMIT.start(seconds)
    return LIMIT


def disconnect(client: Client) -> None:
    try:
        with time_limit(TIMEOUT / 10):
            client.close()
    except (Exception, TimedOut):
        pass


def serve(client: Client) -> None:
    connected_to = None
    for line in sys.stdin:
        # `from` is a keyword of Python.
        fields = {"source" if name == "from" else name: value for name, value in json.loads(line).items()}
        workload, function, server = (fields.pop(name) for name in ("workload", "f", "server"))
        if connected_to not in (None, server):
            disconnect(client)
            connected_to = None
        try:
            with time_limit(TIMEOUT):
                answer: dict[str, Any] = {"type": "ok"}
                if workload == "member":
                    client.ask_member(server)
                else:
                    if connected_to is None:
                        client.connect(server)
                        connected_to = server
                    answer["value"] = client.call(f"{workload}_{function}".replace("-", "_"), fields)
        except Refused as error:
            answer = {"type": "fail", "error": str(error)}
        except (Exception, TimedOut) as error:
            is_certain = connected_to is None or function in ("read", "poll") or client.had_no_effect(error)
            answer = {"type": "fail" if is_certain else "unknown", "error": f"{type(error).__name__}: {error}".strip()}
            disconnect(client)
            connected_to = None
        print(json.dumps(answer) + "\n", end="", flush=True)
