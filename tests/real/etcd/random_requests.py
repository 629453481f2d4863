"""Draws requests of the KV, Watch and Lease services, valid and invalid.

Not drawn, because etcd is no reference for them:
- More than 12 keys. Above that, Go's sort leaves ties in an arbitrary order.
- ignore_value or ignore_lease on a key that the same Txn deletes, and unknown sort targets. They can crash etcd 3.4.
- A negative start_revision, and a negative revision inside a Txn. etcd's releases disagree or depend on internals.
- TTLs that could run out during the test. services_test.py covers expiry.
"""

import random

KEYS = [b"\0", b"/r/a", b"/r/a\0", b"/r/b", b"/r0", b"a", b"a/{x}", b"b \r\n", b"c" * 300, b"{y}z",
        b"\xff", b"\xff\xff"]
BOUNDS = [*KEYS, b"/r/", b"b", b"\x80", b"\xff\xff\xff"]
VALUES = [b"", b"\0", b"1", b"10", b"2", b"-1", b"v", b"\xfe\xff", b"long" * 300]
INT64_MAX = 2**63 - 1
LEASES = [1, 2, 255, 2**53 + 1, INT64_MAX, -5]


def covers(request, key):
    start, end = request["key"] or b"\0", request.get("range_end")
    return key == start if not end else start <= key and (end == b"\0" or key < end)


def operations_in(txn, kind):
    for operation in txn.get("success", []) + txn.get("failure", []):
        if kind in operation:
            yield operation[kind]
        yield from operations_in(operation.get("request_txn", {}), kind)


class Requests(random.Random):
    # The caller keeps these up to date.
    current = 1
    compacted = 0
    stored = ()

    def chance(self, probability):
        return self.random() < probability

    def some(self, probability, **fields):
        return {name: value for name, value in fields.items() if self.chance(probability)}

    def key(self):
        return b"" if self.chance(0.01) else self.choice(KEYS)

    def span(self, single=0.3):
        if self.chance(single):
            return {"key": self.key()}
        start, end = sorted(self.choices(BOUNDS, k=2), reverse=self.chance(0.08))
        return {"key": b"\0" if self.chance(0.2) else start, "range_end": b"\0" if self.chance(0.25) else end}

    def revision(self):
        if self.chance(0.7):
            return self.randint(max(self.compacted, self.current - 30), self.current)
        return max(0, self.choice([self.compacted, self.current, 1, INT64_MAX - 1]) + self.randint(-1, 1))

    def lease(self):
        return {"ID": 0 if self.chance(0.03) else self.choice(LEASES)}

    def range(self, in_txn=False):
        filters = {f"{bound}_{kind}_revision": -1 if self.chance(0.05) else self.revision()
                   for bound in ("min", "max") for kind in ("mod", "create")}
        return (self.span() | self.some(0.1, count_only=True, **filters)
                | self.some(0.2, keys_only=True, serializable=True,
                            revision=-1 if self.chance(0.05) and not in_txn else self.revision())
                | self.some(0.45, limit=self.choice([-1, 1, 1, 2, 3, 5, 2**32, INT64_MAX]),
                            sort_order=self.randrange(3), sort_target=self.randrange(5)))

    def put(self):
        request = {"key": self.key(), "value": self.choice(VALUES),
                   **self.some(0.3, prev_kv=True, lease=self.choice(LEASES))}
        for field in "value", "lease":
            if self.chance(0.1):
                request[f"ignore_{field}"] = True
                if self.chance(0.85):
                    request.pop(field, None)
        return request

    def delete_range(self):
        return self.span(single=0.7) | self.some(0.5, prev_kv=True)

    def compare(self):
        operands = {"version": self.randint(-1, 3), "create_revision": self.choice([-1, 0, self.revision()]),
                    "mod_revision": self.choice([0, self.revision()]), "value": self.choice(VALUES),
                    "lease": self.choice([0, self.choice(LEASES)])}
        span = self.span(single=0.7)
        # Random operands would seldom equal the stored ones.
        if (matches := [kv for kv in self.stored if covers(span, kv.key)]) and self.chance(0.5):
            operands = {name: getattr(matches[0], name) for name in operands}
        target = self.randrange(5)
        field = list(operands)[self.randrange(5) if self.chance(0.05) else target]
        return {**span, "target": target, "result": self.randrange(4), **self.some(0.95, **{field: operands[field]})}

    def operation(self, depth):
        if self.chance(0.003):
            return {}
        makers = {"request_put": self.put, "request_range": lambda: self.range(in_txn=True),
                  "request_delete_range": self.delete_range, "request_txn": lambda: self.txn(depth + 1)}
        kind, = self.choices(list(makers), [4, 4, 1.5, 2 if depth < 3 else 0])
        return {kind: makers[kind]()}

    def txn(self, depth=0):
        request = {branch: [self.operation(depth) for _ in range(self.randrange(3 if depth else 5))]
                   for branch in ("success", "failure")}
        request["compare"] = [self.compare() for _ in range(self.choice([0, 1, 1, 1, 2, 3]))]
        if self.chance(0.02):
            field = self.choice(list(request))
            filler = self.compare() if field == "compare" else {"request_range": {"key": b"a"}}
            request[field] += [filler] * (self.randint(125, 130) - len(request[field]))
        for put in operations_in(request, "request_put"):
            if any(covers(delete, put["key"]) for delete in operations_in(request, "request_delete_range")):
                put.update(ignore_value=False, ignore_lease=False)
        return request

    def compact(self):
        return {"revision": self.revision(), **self.some(0.3, physical=True)}

    def grant(self):
        return self.lease() | {"TTL": self.choice([3600, 3601, 86400, 10**7, 9 * 10**9, 9 * 10**9 + 1])}

    def time_to_live(self):
        return self.lease() | self.some(0.7, keys=True)

    def watch(self, ids):
        start = self.current + self.randint(1, 5) if self.chance(0.15) else self.revision()
        return (self.span() | self.some(0.6, start_revision=start, prev_kv=True)
                | self.some(0.3, progress_notify=True, fragment=True, watch_id=self.choice(ids),
                            filters=self.choices([0, 1], k=self.randint(1, 2))))
