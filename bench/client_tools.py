"""The subjects of bench/client_calls that are no libraries: REST and the CLI, of pawl and of etcd."""

import base64
import http.client
import json
import pathlib
import resource
from typing import Any

from client_kinds import Fields, cpu_seconds_of_process
from cluster import campaign
from report_loads import run


class Tool:
    """It has a method `do_OP` for each operation that it supports."""

    def supports(self, op: str) -> bool:
        return hasattr(self, f"do_{op}")

    def perform(self, op: str, count: int, fields: Fields) -> Fields:
        call = getattr(self, f"do_{op}")
        for _ in range(count - 1):
            call(fields)
        return call(fields) or {}


class HttpTool(Tool):
    """One HTTP/1.1 connection. The CPU time is the server's."""

    def __init__(self, address: str, server_pid: int) -> None:
        self.address, self.server_pid = address, server_pid
        self.connection = http.client.HTTPConnection(address, timeout=60)

    def cpu_seconds(self) -> float:
        return cpu_seconds_of_process(self.server_pid)

    def close(self) -> None:
        self.connection.close()

    def send(self, method: str, path: str, body: str | None = None) -> str:
        self.connection.request(method, path, body and body.encode())
        response = self.connection.getresponse()
        text = response.read().decode()
        campaign.require(response.status == 200, f"{method} {path} failed: {text[:300]}")
        return text

    def nth_event(self, count: int, method: str, path: str, body: str | None = None) -> Any:
        """Reads a watch whose lines hold JSON, on a connection of its own."""
        connection, events = http.client.HTTPConnection(self.address, timeout=60), []
        connection.request(method, path, body)
        for line in connection.getresponse():
            if b"{" in line:
                reply = json.loads(line[line.index(b"{"):])
                events += reply.get("result", reply).get("events", [])
            if len(events) >= count:
                break
        connection.close()
        return events[count - 1]

    def do_steps(self, fields: Fields) -> Fields:
        self.begin()
        values, writes = [], {}
        for step in fields["steps"]:
            if "value" in step:
                writes[step["key"]] = step["value"]
            else:
                values.append(self.read(step["key"]))
        self.commit(writes)
        return {"values": values}

    def do_transfer(self, fields: Fields) -> None:
        self.begin()
        deltas = {fields["from"]: -1, fields["to"]: 1}
        self.commit({key: str(int(self.read(key)) + delta) for key, delta in deltas.items()})

    def begin(self) -> None:
        raise NotImplementedError

    def read(self, key: str) -> str:
        raise NotImplementedError

    def commit(self, writes: dict[str, str]) -> None:
        raise NotImplementedError


class Rest(HttpTool):
    name = "REST"

    def post(self, route: str, **fields: Any) -> Any:
        return json.loads(self.send("POST", f"/v1/{route}?encoding=text", json.dumps(fields)))

    def begin(self) -> None:
        self.token = self.position = ""

    def execute(self, steps: list[Fields]) -> Any:
        state: Fields = {"position": self.position} if self.position else {"transaction": self.token}
        reply = self.post("transactions:execute", steps=steps, begin=not self.token, **state)
        self.token, self.position = self.token + reply.get("part", ""), reply.get("position", "")
        return reply.get("results")

    def read(self, key: str) -> str:
        return str(self.execute([{"get": {"key": key}}])[0]["get"]["entry"]["value"])

    def commit(self, writes: dict[str, str]) -> None:
        steps = [{"set": {"key": key, "value": value}} for key, value in writes.items()]
        if self.token:
            self.post("transactions:commit", transaction=self.token, steps=steps)
        else:
            self.post("transactions", steps=steps)

    def do_create(self, fields: Fields) -> None:
        self.send("PUT", f"/v1/sequences/{fields['name']}")

    def do_next(self, fields: Fields) -> None:
        self.post(f"sequences/{fields['name']}:next")

    def do_get(self, fields: Fields) -> Fields:
        return {"value": self.send("GET", f"/v1/keys/{fields['key']}")}

    def do_set(self, fields: Fields) -> None:
        self.send("PUT", f"/v1/keys/{fields['key']}", fields["value"])

    def do_swap(self, fields: Fields) -> Fields:
        key = fields["key"]
        reply = self.post("transactions", conditions=[{"key": {"key": key, "value": fields["expected"]}}],
                          steps=[{"set": {"key": key, "value": fields["value"]}}],
                          else_branch={"steps": [{"get": {"key": key}}]})
        return {"swapped": not reply["took_else"]}

    def do_script(self, fields: Fields) -> Fields:
        return {"value": self.post("scripts:run", **fields)["value"]["text"]}

    def do_scope(self, fields: Fields) -> None:
        granted = self.post(f"locks/{fields['name']}:acquire", lease_ms=fields["lease_ms"])
        self.post(f"locks/{fields['name']}:release", token=granted["lock"]["token"])

    def do_scan(self, fields: Fields) -> Fields:
        items: list[list[str]] = []
        path = first = f"/v1/keys?encoding=text&prefix={fields['prefix']}&limit={fields['page']}"
        while True:
            page = json.loads(self.send("GET", path))
            items += ([it["key"], it["value"]] for it in page["entries"])
            if not page.get("next"):
                return {"items": items}
            path = f"{first}&start={page['next']}&revision={page['revision']}"

    def do_watch(self, fields: Fields) -> Fields:
        path = f"/v1/watch?encoding=text&prefix={fields['prefix']}&from_revision={int(fields['after']) + 1}"
        return {"value": self.nth_event(fields["count"], "GET", path)["entry"]["key"]}


def encoded(text: str) -> str:
    return base64.b64encode(text.encode()).decode()


def decoded(text: str) -> str:
    return base64.b64decode(text).decode()


def range_of(prefix: str) -> Fields:
    return {"key": encoded(prefix), "range_end": encoded(prefix[:-1] + chr(ord(prefix[-1]) + 1))}


class EtcdGateway(HttpTool):
    name = "etcd's JSON gateway"
    lease = None

    def post(self, route: str, **fields: Any) -> Any:
        return json.loads(self.send("POST", f"/v3/{route}", json.dumps(fields)))

    def begin(self) -> None:
        self.unchanged: list[Fields] = []

    def read(self, key: str) -> str:
        [entry] = self.post("kv/range", key=encoded(key))["kvs"]
        self.unchanged.append({"key": entry["key"], "target": "MOD", "mod_revision": entry["mod_revision"]})
        return decoded(entry["value"])

    def commit(self, writes: dict[str, str]) -> None:
        puts = [{"request_put": {"key": encoded(key), "value": encoded(value)}} for key, value in writes.items()]
        campaign.require(self.post("kv/txn", compare=self.unchanged, success=puts).get("succeeded"), "a conflict")

    def do_create(self, fields: Fields) -> None:
        self.do_next(fields)

    def do_next(self, fields: Fields) -> None:
        self.post("kv/put", key=encoded(fields["name"]))

    def do_get(self, fields: Fields) -> Fields:
        return {"value": decoded(self.post("kv/range", key=encoded(fields["key"]))["kvs"][0]["value"])}

    def do_set(self, fields: Fields) -> None:
        self.post("kv/put", key=encoded(fields["key"]), value=encoded(fields["value"]))

    def do_swap(self, fields: Fields) -> Fields:
        key = encoded(fields["key"])
        reply = self.post("kv/txn", compare=[{"key": key, "target": "VALUE", "value": encoded(fields["expected"])}],
                          success=[{"request_put": {"key": key, "value": encoded(fields["value"])}}],
                          failure=[{"request_range": {"key": key}}])
        return {"swapped": reply.get("succeeded")}

    def do_scope(self, fields: Fields) -> None:
        self.lease = self.lease or self.post("lease/grant", TTL=3600)["ID"]
        self.post("lock/unlock", key=self.post("lock/lock", name=encoded(fields["name"]), lease=self.lease)["key"])

    def do_scan(self, fields: Fields) -> Fields:
        entries = self.post("kv/range", **range_of(fields["prefix"]))["kvs"]
        return {"items": [[decoded(it["key"]), decoded(it["value"])] for it in entries]}

    def do_watch(self, fields: Fields) -> Fields:
        request = {"create_request": range_of(fields["prefix"]) | {"start_revision": int(fields["after"]) + 1}}
        event = self.nth_event(fields["count"], "POST", "/v3/watch", json.dumps(request))
        return {"value": decoded(event["kv"]["key"])}


class CommandTool(Tool):
    """A process for each call."""

    def __init__(self, program: pathlib.Path | str, endpoint: str) -> None:
        self.command = [program, "--endpoints", endpoint]

    def cpu_seconds(self) -> float:
        usage = resource.getrusage(resource.RUSAGE_CHILDREN)
        return usage.ru_utime + usage.ru_stime

    def lines(self, *words: object, stdin: str = "") -> list[str]:
        return run(*self.command, *words, stdin=stdin.encode()).splitlines()

    def do_set(self, fields: Fields) -> None:
        self.lines("put", fields["key"], stdin=fields["value"])

    def do_get(self, fields: Fields) -> Fields:
        return {"value": self.lines("get", fields["key"])[-1]}


class Cli(CommandTool):
    name = "pawl"

    def do_next(self, fields: Fields) -> None:
        self.lines("next-sequence", fields["name"])

    def do_swap(self, fields: Fields) -> Fields:
        key = fields["key"]
        branch, *_ = self.lines("transact", "if", "key", key, "value", "eq", fields["expected"],
                                "then", "set", key, fields["value"], "else", "get", key)
        return {"swapped": branch == "then"}

    def do_script(self, fields: Fields) -> Fields:
        keys = (f"--script-key={it}" for it in fields["keys"])
        return {"value": self.lines("run", "/dev/stdin", *keys, stdin=fields["source"])[0]}

    def do_scope(self, fields: Fields) -> None:
        self.lines("lock", fields["name"], f"{fields['lease_ms']}ms", "--", "true")

    def do_steps(self, fields: Fields) -> Fields:
        steps = [f"set {it['key']} {it['value']}" if "value" in it else f"get {it['key']}" for it in fields["steps"]]
        return {"values": [it for it in self.lines(stdin="\n".join(["begin", *steps, "commit"]))[1:-1] if it != "ok"]}

    def do_scan(self, fields: Fields) -> Fields:
        return {"items": [it.split("\t") for it in self.lines("scan", fields["prefix"])]}

    def do_watch(self, fields: Fields) -> Fields:
        events = self.lines("--format=json", "watch", "--prefix", fields["prefix"], "--times", fields["count"],
                            "--from-revision", int(fields["after"]) + 1)
        return {"value": json.loads(events[-1])["entry"]["key"]}


class Etcdctl(CommandTool):
    """Its watch cannot end by itself, and it has no interactive transactions."""

    name = "etcdctl"

    def do_next(self, fields: Fields) -> None:
        self.lines("put", fields["name"], "")

    def do_swap(self, fields: Fields) -> Fields:
        key = fields["key"]
        request = f'value("{key}") = "{fields["expected"]}"\n\nput {key} {fields["value"]}\n\nget {key}\n\n'
        return {"swapped": self.lines("txn", stdin=request)[0] == "SUCCESS"}

    def do_scope(self, fields: Fields) -> None:
        self.lines("lock", fields["name"], "true")

    def do_scan(self, fields: Fields) -> Fields:
        lines = self.lines("get", "--prefix", fields["prefix"])
        return {"items": [list(it) for it in zip(lines[::2], lines[1::2])]}
