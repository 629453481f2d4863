"""A client of any HTTP service. Each operation has a template: `METHOD URL`, and optionally a body."""
# Names: http
# Workloads: register cas-register delete-register set counter unique-ids queue

import argparse
import http.client
import json
import re
import sys
import urllib.parse
from typing import Any

from client_loop import Client, Refused, serve

FUNCTIONS = ("read", "write", "cas", "delete", "add", "generate", "enqueue", "dequeue")
WITH_RESULTS = ("read", "generate", "dequeue")
# Accepted for later, a timeout, and nginx's status for a request that its client gave up.
UNDECIDED = (202, 408, 499)
REDIRECTS_MAX = 5


class NotConnected(Exception):
    pass


def is_sent_on(method: str, status: int, is_other_host: bool) -> bool:
    """Whether a redirect asks for the same request again. After a write, 302 and 303 may point to its result."""
    return status in (301, 307, 308) or (status == 302 and is_other_host) or (status in (302, 303) and method == "GET")


def part_of(value: Any, path: list[str]) -> Any:
    """A step is a member's name, an index, or `*` for each item of a list. With `?` at its end, it may be missing."""
    if not path:
        return value
    step = path[0].removesuffix("?")
    if step == "*" and isinstance(value, list):
        return [part_of(item, path[1:]) for item in value]
    if isinstance(value, dict) and step in value:
        return part_of(value[step], path[1:])
    if isinstance(value, list) and step.isdigit() and int(step) < len(value):
        return part_of(value[int(step)], path[1:])
    if path[0].endswith("?"):
        return None
    # A line without a type ends the run as the client's fault. A failed call would be blamed on the server.
    print(json.dumps({"error": f"the JSON path does not fit: no {step} in {json.dumps(value)[:100]}"}), flush=True)
    sys.exit(1)


class Http(Client):
    def __init__(self, options: argparse.Namespace) -> None:
        self.options = options
        self.server = ""

    def connect(self, server: str) -> None:
        self.server = server

    def close(self) -> None:
        pass

    def had_no_effect(self, error: BaseException) -> bool:
        return isinstance(error, NotConnected)

    def send(self, template: str, fields: dict[str, Any]) -> tuple[int, str]:
        # Other braces, such as those of a JSON body, stay as they are.
        request = re.sub(r"\{(\w+)\}", lambda name: str(fields.get(name[1], name[0])), template)
        method, address, *body = request.split(" ", 2)
        status, text, location = self.exchange(method, address, "".join(body))
        for _ in range(REDIRECTS_MAX):
            target = urllib.parse.urlsplit(urllib.parse.urljoin(address, location))
            is_other_host = target.netloc != urllib.parse.urlsplit(address).netloc
            if not location or target.scheme != "http" or not is_sent_on(method, status, is_other_host):
                break
            address = target.geturl()
            status, text, location = self.exchange(method, address, "".join(body))
        return status, text

    def exchange(self, method: str, address: str, body: str) -> tuple[int, str, str]:
        """Returns the status, the body and the target of a redirect."""
        url = urllib.parse.urlsplit(address)
        headers = {name: value.strip() for name, value in (each.split(":", 1) for each in self.options.header)}
        connection = http.client.HTTPConnection(url.netloc)
        try:
            try:
                connection.connect()
            except OSError as error:
                raise NotConnected(error) from error
            connection.request(method, url._replace(scheme="", netloc="").geturl(), body.encode(), headers)
            response = connection.getresponse()
            return response.status, response.read().decode(errors="replace"), response.getheader("Location", "")
        finally:
            connection.close()

    def call(self, name: str, fields: dict[str, Any]) -> Any:
        function = name.rpartition("_")[2]
        template = getattr(self.options, function) or sys.exit(f"the workload needs a template for --{function}")
        status, text = self.send(template, {**fields, "from": fields.get("source"), "server": self.server})
        if function == "cas" and status in (404, 409, 412):
            return False
        if function in ("read", "dequeue", "delete") and status in (204, 404):
            return None
        if not 200 <= status < 300 or status in UNDECIDED:
            is_certain = 400 <= status < 500 and status not in UNDECIDED
            raise (Refused if is_certain else RuntimeError)(f"status {status}: {text[:100]}")
        if function in WITH_RESULTS and (path := getattr(self.options, f"{function}_json")) is not None:
            return part_of(json.loads(text), [step for step in path.split(".") if step])
        if name in ("set_read", "counter_read"):
            return json.loads(text)
        return function == "cas" or text.strip()


parser = argparse.ArgumentParser(description=__doc__)
for each in FUNCTIONS:
    parser.add_argument(f"--{each}", metavar="TEMPLATE")
for each in WITH_RESULTS:
    parser.add_argument(f"--{each}-json", metavar="PATH", help="the place of the result in JSON, such as data.0.v")
parser.add_argument("--header", action="append", default=[], metavar="NAME:VALUE")
serve(Http(parser.parse_args()))
