"""The parts of the reference that a running pawld describes: its metrics, and its REST routes and their messages."""

import collections
import contextlib
import http.client
import json
import pathlib
import re
import subprocess
import tempfile
from collections.abc import Collection, Iterator, Sequence
from typing import Any

from reference_help import run
from reference_markdown import SourceError, code, code_list, paragraphs, prose, table

# The values of these labels depend on the cluster, its flags or the build.
OPEN_LABELS = {"cluster_name", "group", "limit", "member", "revision", "version"}
# A single node has no sample of these.
UNSAMPLED_LABELS = {"pawl_clock_offset_seconds": ["member"], "pawl_zone_groups_at_risk": ["zone", "cause"]}
# A parameter that this many routes share is described once.
SHARED_BY = 10
PARAMETER_HEADER = ("Parameter", "In", "Type", "Meaning")


@contextlib.contextmanager
def running_server(programs: pathlib.Path) -> Iterator[dict[str, str]]:
    """The addresses of a ready node. It has certificates, for their metrics, but also accepts plain text."""
    with tempfile.TemporaryDirectory(prefix="pawl-reference-") as directory:
        run(programs, "pawl", "certs", directory, "--node", "127.0.0.1")
        command = [str(programs / "pawld"), "--dev", "--stop-on-eof", "--log", "error", "--tls-mode", "allow",
                   "--tls-ca", "ca.crt", "--tls-cert", "node-1.crt", "--tls-key", "node-1.key"]
        with subprocess.Popen(command, cwd=directory, stdin=subprocess.PIPE, stdout=subprocess.PIPE) as server:
            assert server.stdout
            if not (addresses := server.stdout.readline()):
                raise SourceError("pawld did not start")
            yield json.loads(addresses)


def fetch(address: str, path: str) -> str:
    with contextlib.closing(http.client.HTTPConnection(address, timeout=120)) as connection:
        connection.request("GET", path)
        response = connection.getresponse()
        if response.status != 200:
            raise SourceError(f"{path} returned {response.status}")
        return response.read().decode()


def labels_of(name: str, page: str) -> dict[str, list[str]]:
    """The values that each label has in the samples."""
    labels: dict[str, list[str]] = {label: [] for label in UNSAMPLED_LABELS.get(name, [])}
    for pairs in re.findall(rf"^{name}\{{(.*)\}}", page, re.MULTILINE):
        for label, value in re.findall(r'(\w+)="([^"]*)"', pairs):
            labels.setdefault(label, []).append(value)
    return labels


def metric_names(page: str) -> set[str]:
    return set(re.findall(r"^# TYPE (\w+) ", page, re.MULTILINE))


def metric_table(page: str, names: set[str]) -> str:
    def cells(name: str) -> Sequence[str]:
        if not (head := re.search(rf"^# HELP {name} (.+)\n# TYPE {name} (\w+)$", page, re.MULTILINE)):
            raise SourceError(f"the metric {name} has no help")
        return code(name), head[2], code_list(labels_of(name, page)), prose(head[1])

    return table(("Metric", "Type", "Labels", "Meaning"), map(cells, sorted(names)))


def label_table(page: str) -> str:
    metrics: dict[tuple[str, str], list[str]] = {}
    for name in sorted(metric_names(page)):
        for label, values in labels_of(name, page).items():
            if values and label not in OPEN_LABELS:
                metrics.setdefault((code(label), code_list(sorted(set(values)))), []).append(name)
    return table(("Metric", "Label", "Values"), ((code_list(names), *label) for label, names in metrics.items()))


def type_of(schema: Any) -> str:
    if "allOf" in schema:
        return type_of(schema["allOf"][0])
    if "$ref" in schema:
        name = schema["$ref"].rpartition("/")[2]
        return f"[{name}](#{name.lower().replace('.', '')})"
    if "enum" in schema:
        return f"one of {code_list(schema['enum'])}"
    if schema["type"] == "array":
        return f"list of {type_of(schema['items'])}"
    return str({"byte": "bytes", "binary": "raw bytes"}.get(schema.get("format"), schema.get("format", schema["type"])))


def body_of(message: Any) -> str:
    return " or ".join(("events of " if kind == "text/event-stream" else "") + type_of(content["schema"])
                       for kind, content in message["content"].items())


def parameters_of(operation: Any) -> list[tuple[str, ...]]:
    return [(code(it["name"]), it["in"], type_of(it["schema"]), prose(it.get("description", "").strip()))
            for it in operation["parameters"] if it["in"] != "path"]


def route_section(route: str, operation: Any, common: Collection[tuple[str, ...]]) -> str:
    service, method = operation["operationId"].split("_")
    body = f"Body: {body_of(operation['requestBody'])}. " if "requestBody" in operation else ""
    own = [it for it in parameters_of(operation) if it not in common]
    shared = ", ".join(it[0] for it in parameters_of(operation) if it in common)
    return paragraphs(f"### `{route}`", prose(operation["description"]),
                      f"{body}Response: {body_of(operation['responses']['200'])}. gRPC: `{service}.{method}`.",
                      table(PARAMETER_HEADER, own) if own else "",
                      shared and f"[Common parameters](#common-parameters): {shared}.")


def route_sections(document: Any) -> str:
    routes = {f"{verb.upper()} {path}": operation
              for path, operations in sorted(document["paths"].items()) for verb, operation in operations.items()}
    uses = collections.Counter(it for operation in routes.values() for it in parameters_of(operation))
    # Of the parameters that have one name, only the most used is common.
    common = sorted({it[0]: it for it, count in reversed(uses.most_common()) if count >= SHARED_BY}.values())
    services: dict[str, list[str]] = {}
    for route, operation in routes.items():
        services.setdefault(operation["tags"][0], []).append(route_section(route, operation, common))
    return paragraphs("## Common parameters", table(PARAMETER_HEADER, common),
                      *(paragraphs(f"## {name} service", *sections) for name, sections in sorted(services.items())))


def message_section(name: str, schema: Any) -> str:
    fields = [(code(field), type_of(it), prose(it.get("description", "")))
              for field, it in schema.get("properties", {}).items()]
    return paragraphs(f"### {name}", prose(schema.get("description", "")),
                      table(("Field", "Type", "Meaning"), fields) if fields else "No fields.")


def parts(programs: pathlib.Path) -> dict[str, str]:
    with running_server(programs) as addresses:
        metrics, etcd_metrics = (fetch(addresses[port], "/metrics") for port in ("http", "etcd"))
        document = json.loads(fetch(addresses["rest"], "/openapi.json"))
    return {
        "metrics": metric_table(metrics, metric_names(metrics)),
        "metric-labels": label_table(metrics),
        "etcd-metrics": metric_table(etcd_metrics, metric_names(etcd_metrics) - metric_names(metrics)),
        "routes": route_sections(document),
        "messages": paragraphs(*(message_section(*it) for it in sorted(document["components"]["schemas"].items()))),
    }
