"""The soak test's clients of the Redis, REST, etcd and monitoring ports. Each has a `step`, like a store workload."""

import base64
import http.client
import itertools
import json
import os
import random

from cluster import probe
from operated import require
from store_client import UnknownOutcome, api
from store_workloads import History

SEQUENCE = "soak-orders"


def encoded(text):
    return base64.b64encode(text.encode()).decode()


class Ports:
    """Sends each request to a random node, on a new connection. Any failure counts as an unknown outcome."""

    def __init__(self, cluster, certificates, numbers):
        self.cluster, self.context, self.numbers = cluster, certificates.context(), numbers

    def redis(self, *words):
        try:
            return probe.ask_once(random.choice(self.cluster.nodes).resp, *words)
        except (OSError, probe.RespError) as error:
            raise UnknownOutcome(error) from error

    def https(self, port, method, path, body=None):
        host = random.choice(self.cluster.nodes).resp[0]
        connection = http.client.HTTPSConnection(host, self.numbers[port], timeout=5, context=self.context)
        try:
            connection.request(method, path, body and json.dumps(body))
            response = connection.getresponse()
            text = response.read().decode()
        except (OSError, http.client.HTTPException) as error:
            raise UnknownOutcome(error) from error
        finally:
            connection.close()
        if response.status != 200:
            raise UnknownOutcome(text)
        return text


class Sequence:
    """One sequence through two protocols."""

    def __init__(self, ports, protocol, history):
        self.ports, self.name, self.history, self.successes = ports, protocol, history, 0

    def step(self, attempts):
        with self.history.operation(f="next", key=SEQUENCE, value=None) as event:
            if self.name == "redis":
                event["value"] = self.ports.redis("INCR", SEQUENCE)
            else:
                reply = self.ports.https("rest", "POST", f"/v1/sequences/{SEQUENCE}:next?create")
                event["value"] = int(json.loads(reply)["value"])
        self.successes += 1


class EtcdRegister:
    name = "etcd"

    def __init__(self, ports):
        self.ports, self.history, self.numbers, self.successes = ports, History("cas-register"), itertools.count(1), 0

    def step(self, attempts):
        key = f"register-{self.successes // 100}"
        if random.random() < 0.5:
            number = next(self.numbers)
            with self.history.operation(f="write", key=key, value=number):
                self.ports.https("etcd", "POST", "/v3/kv/put", {"key": encoded(key), "value": encoded(str(number))})
        else:
            with self.history.operation(f="read", key=key, value=None) as event:
                reply = json.loads(self.ports.https("etcd", "POST", "/v3/kv/range", {"key": encoded(key)}))
                event["value"] = int(base64.b64decode(reply["kvs"][0]["value"])) if "kvs" in reply else None
        self.successes += 1


class Scraper:
    name, history = "monitoring", None

    def __init__(self, ports):
        self.ports, self.successes = ports, 0

    def step(self, attempts):
        require("# TYPE pawl_" in self.ports.https("http", "GET", "/metrics"), "the metrics are empty")
        self.successes += 1


class Ballast:
    """Overwrites large values, so that the history and the logs reach their limits within minutes."""

    name, history = "ballast", None

    def __init__(self, client):
        self.client, self.successes = client, 0

    def step(self, attempts):
        request = api.SetKeyRequest(space=f"ballast-{random.randrange(4)}", key=b"%d" % random.randrange(50),
                                    value=os.urandom(256 << 10), ttl_ms=60_000)
        self.client.call("Set", request, attempts)
        self.successes += 1
