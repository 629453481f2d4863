"""The contract of all libraries and the CLI. docs/clients/README.md states it for users.

Each row names a method below, which returns what it has observed. The rows use single nodes, because in a cluster the
CLI would follow leader hints past the proxies.
"""

import contextlib
import json
import os
import subprocess
import threading
import time

from case import Case
from drivers import REST_LANGUAGES, TIMEOUT_MS, CallError, Client, Driver, nodes, wait_for
from host_names import CERTIFIED, can_mount
from proxy import Fault, Proxy
from secured_cases import ChangingToken

REFUSED = "refused"
# Row: the outcome, and the languages that keep another because released programs may rely on it.
CONTRACT = {
    "lock_after_the_loss_signal": ("held until its scope ends", {}),
    "renewal_refused_for_a_while": ("held", {}),
    "renewal_refused_for_good": ("lost before the next grant", {}),
    "release_after_a_change_of_password": ("uses the new password", {}),
    "release_of_a_broken_lock": ("reports the loss", {}),
    "release_whose_response_is_lost": ("reports nothing", {}),
    "name_with_frozen_addresses": ("served", {}),
    "lock_on_a_name_with_a_frozen_address": ("held", {}),
    "name_that_moves": ("served", {}),
    "certificate_of_a_name": ("checked against the name", {}),
    "port_of_the_other_api": ("named at once", {}),
    "other_ports": ("named at once", {}),
    "block_that_has_not_seen_its_loss": ("fails", {}),
    "block_that_has_seen_its_loss": ("succeeds", {"go": "fails", "cli": "fails"}),
    "login_in_the_clear": ("only to loopback, unless told", {}),
    "ignored_error_of_a_write": ("commits nothing", {}),
    "ignored_error_of_a_read": ("commits the rest", {"cpp": "commits nothing", "cli": "commits nothing"}),
    "time_to_live_of_zero": ("never expires", {"python": REFUSED, "cli": REFUSED}),
    # In these, an empty key is the same as none.
    "empty_watch_key": (REFUSED, {"cpp": "watches all keys", "go": "watches all keys"}),
    "empty_idempotency_key": (REFUSED, {"go": "takes effect once"}),
    "replay_from_a_deleted_sequence": ("logs a warning", {}),
    "increment_without_a_delta": ("adds 1", {"cpp": REFUSED, "cli": REFUSED, "go": "adds 0"}),
}
SHORT_LEASE_MS, LEASE_MS = 3000, 12_000
# Below the 20 s after which gRPC itself gives up on connecting to an address.
FAILOVER_MS = 18_000
# A namespace without any network, so that no address below can be reached.
NO_NETWORK = ["unshare", "--map-root-user", "--net"]
LOCAL, REMOTE, TOKEN = "127.0.0.1:7420", "192.0.2.1:7420", {"token": "secret"}
# The endpoints, the options, the value of PAWL_INSECURE, and whether the client refuses.
LOGINS = [
    ([REMOTE], TOKEN, "", True),
    ([REMOTE], {"user": "app", "password": "secret"}, "", True),
    ([LOCAL, REMOTE], TOKEN, "", True),
    (["[2001:db8::1]:7420"], TOKEN, "", True),
    (["127.0.0.1.pawl.test:7420"], TOKEN, "", True),
    ([LOCAL], {**TOKEN, "proxy": "http://192.0.2.1:3128"}, "", True),
    ([REMOTE], {**TOKEN, "proxy": "http://127.0.0.1:3128"}, "", True),
    ([LOCAL, "127.8.9.10:7420", "localhost:7420", "[::1]:7420"], TOKEN, "", False),
    ([LOCAL], {**TOKEN, "proxy": "http://127.0.0.1:3128"}, "", False),
    ([REMOTE], {}, "", False),
    ([REMOTE], {**TOKEN, "ca": True}, "", False),
    ([REMOTE], {**TOKEN, "insecure": True}, "", False),
    ([REMOTE], TOKEN, "1", False),
]


class Contract(Case):
    def setUp(self):
        self.cluster = self.servers.single
        self.endpoints = self.driver.endpoints(self.cluster)
        self.client = self.connect(self.endpoints)

    def check(self, row):
        usual, others = CONTRACT[row]
        try:
            outcome = getattr(self, row)()
        except CallError as error:
            if error.code != "INVALID_ARGUMENT":
                raise
            outcome = REFUSED
        self.assertEqual(outcome, others.get(self.driver.language.partition("-")[0], usual))

    def ask(self, *words):
        done = self.cluster.ask(*words)
        self.assertIn(done.returncode, (0, 1), done)
        return json.loads(done.stdout)

    def held(self, client, **fields):
        lock = client.lock(self.name, **fields)
        return lock, lock.result()["token"]

    def holder(self):
        return str(self.ask("get-lock", self.name).get("token"))

    def through_proxy(self):
        proxy = self.proxy(self.endpoints)
        self.addCleanup(proxy.heal)
        return proxy, self.connect(proxy.endpoints)

    def lock_after_the_loss_signal(self):
        proxy, client = self.through_proxy()
        lock, token = self.held(client, lease_ms=LEASE_MS)
        # From now on only a release ends the lock, however slow this machine is.
        self.cluster.ask("extend-lock", self.name, "1h", "--token", token).check_returncode()
        proxy.reject()
        wait_for(lambda: lock.events, "the loss was not signalled")
        proxy.heal()
        client("increment", key=self.name, delta="1")
        # The scope of `pawl lock` is its command, which it kills at the end of the lease.
        scope = f"/proc/{lock.result().get('pid', 'self')}"
        for _ in range(3):
            time.sleep(0.2)
            if self.holder() != token and os.path.exists(scope):
                return "released within its scope"
        if not os.path.exists(scope):
            self.skipTest("on this slow machine the lease ended first, so nothing is left to release")
        client.unlock(lock)
        wait_for(lambda: self.holder() != token, "the end of the scope did not release the lock", interval=0.2)
        return "held until its scope ends"

    def held_with(self, login, **fields):
        self.cluster, self.name = self.servers.secured.cluster, "app/" + self.name
        client = self.connect(self.driver.endpoints(self.cluster), **login)
        return client, *self.held(client, **fields)

    def renewal_refused_for_a_while(self):
        secret = ChangingToken(self.servers.secured, self.name)
        client, lock, token = self.held_with(secret.login, lease_ms=LEASE_MS)
        # After the first renewal, and however long the revocation takes.
        threading.Timer(0.4 * LEASE_MS / 1000, secret.update_file).start()
        secret.revoke()
        return self.outcome_of_a_lease(client, lock, token)

    def outcome_of_a_lease(self, client, lock, token):
        time.sleep(0.95 * LEASE_MS / 1000)
        outcome = "held" if not lock.events and self.holder() == token else "lost"
        client.unlock(lock)
        return outcome

    def renewal_refused_for_good(self):
        secret = ChangingToken(self.servers.secured, self.name)
        _, lock, _ = self.held_with(secret.login, lease_ms=SHORT_LEASE_MS)
        secret.revoke()
        self.cluster.ask("lock", self.name, "--wait", "50s").check_returncode()
        return "lost before the next grant" if lock.events else "still trusted"

    def release_after_a_change_of_password(self):
        node, user, file = self.servers.secured, self.name, self.servers.secured.cluster.folder / self.name

        def set_password(verb):
            file.write_text(f"password of {verb}")
            node.cluster.ask("--timeout=50s", "user", verb, user, "--new-password-file", file).check_returncode()

        set_password("add")
        node.cluster.ask("user", "grant", user, "app").check_returncode()
        client, lock, token = self.held_with({"ca": node.files["ca"], "user": user, "password_file": str(file)})
        set_password("passwd")
        client.unlock(lock)
        wait_for(lambda: self.holder() != token, "the lock was not released", interval=0.2)
        return "uses the new password"

    def release_of_a_broken_lock(self):
        def is_reported():
            lock, token = self.held(self.client)
            self.cluster.ask("unlock", self.name, "--token", token).check_returncode()
            return self.client.unlock(lock)["lost"]

        # A release waits only for a few seconds, which a busy machine can exceed.
        if not any(is_reported() for _ in range(3)):
            return "reports nothing"
        wait_for(lambda: any("lost" in it["message"] and self.name in it["message"] for it in self.driver.log),
                 "the loss was not logged")
        return "reports the loss"

    def release_whose_response_is_lost(self):
        proxy, client = self.through_proxy()
        lock, _ = self.held(client)
        proxy.drop(Fault.CUT)
        is_lost = client.unlock(lock)["lost"]
        wait_for(lambda: proxy.dropped, "the node did not respond to a release")
        return "reports the loss" if is_lost else "reports nothing"

    def host_names(self):
        if not can_mount():
            self.skipTest("unshare cannot make a mount namespace")
        return self.servers.host_names(self.driver)

    def proxies_at(self, name):
        return [self.enterContext(contextlib.closing(Proxy(self.servers.network, self.endpoints, [address])))
                for address in self.host_names().addresses[name]]

    def client_of(self, name, port=None, **options):
        client = Client(self.host_names().driver, [f"{name}:{port or self.servers.network.port}"], **options)
        return self.enterContext(contextlib.closing(client))

    def is_served(self, client, timeout_ms=FAILOVER_MS):
        return not client.start("increment", key=self.name, delta="1", timeout_ms=timeout_ms).exception()

    def name_with_frozen_addresses(self):
        proxies, client = self.proxies_at("three.pawl.test"), self.client_of("three.pawl.test")
        self.assertTrue(self.is_served(client))
        for proxy in sorted(proxies, key=lambda it: it.accepted)[1:]:
            proxy.silence_all()
        return "served" if self.is_served(client) and self.is_served(self.client_of("three.pawl.test")) else "stuck"

    def lock_on_a_name_with_a_frozen_address(self):
        proxies, client = self.proxies_at("two.pawl.test"), self.client_of("two.pawl.test")
        lock, token = self.held(client, lease_ms=LEASE_MS)
        max(proxies, key=lambda it: it.accepted[-1:]).silence_all()
        return self.outcome_of_a_lease(client, lock, token)

    def name_that_moves(self):
        """With a lock, so that the CLI runs for long enough."""
        old, client = self.proxies_at("moving.pawl.test"), self.client_of("moving.pawl.test")
        lock, _ = self.held(client, lease_ms=2 * LEASE_MS)
        self.host_names().move("moving.pawl.test")
        new = self.proxies_at("moving.pawl.test")
        for proxy in old:
            proxy.reject()
        wait_for(lambda: lock.events or any(it.accepted for it in new), "the lock was neither renewed nor lost")
        return "stuck" if client.unlock(lock)["lost"] else "served"

    def certificate_of_a_name(self):
        node, self.name = self.servers.secured, "app/" + self.name
        self.endpoints = self.driver.endpoints(node.cluster)
        login = {"ca": node.files["ca"], "token": node.token}
        self.proxies_at(CERTIFIED)
        if not self.is_served(self.client_of(CERTIFIED, **login), TIMEOUT_MS):
            return "refused for the right name"
        other = self.client_of("uncertified.pawl.test", self.endpoints[0].rpartition(":")[2], **login)
        error = other.start("increment", key=self.name, delta="1", timeout_ms=1500).exception()
        # The REST port refuses that name too, but only after the handshake.
        is_accepted = not error or error.code == "PERMISSION_DENIED"
        return "accepted for another name" if is_accepted else "checked against the name"

    def wrong_port(self, endpoint):
        client, began = self.connect([endpoint]), time.monotonic()
        error = self.error_of(client.start("increment", key=self.name, delta="1", timeout_ms=FAILOVER_MS))
        is_early = time.monotonic() - began < 0.8 * FAILOVER_MS / 1000
        return "named at once" if is_early and error.code == "UNSUPPORTED" and "wrong port" in str(error) else error

    def port_of_the_other_api(self):
        [node] = self.cluster.nodes
        return self.wrong_port(node.grpc if self.driver.language in REST_LANGUAGES else node.rest)

    def other_ports(self):
        [node] = self.cluster.nodes
        ports = self.servers.etcd_port, self.servers.monitoring_port, node.resp[1], node.peer_port
        outcomes = [self.wrong_port(f"{nodes.LOOPBACK}:{port}") for port in ports]
        return next((it for it in outcomes if it != "named at once"), "named at once")

    def end_of_a_block(self, name, lease_ms, is_ready, breaks=True, **fields):
        """Breaks the lock of a block, and lets the block end once `is_ready(call)`."""
        until = self.servers.directory / name
        self.addCleanup(until.touch)
        block = self.client.start("scope", name=name, kind="block", lease_ms=lease_ms, until_file=str(until),
                                  timeout_ms=None, **fields)
        wait_for(lambda: block.events or block.done() and block.result(), "the block did not begin")
        if breaks:
            self.cluster.ask("unlock", name, "--token", block.events[0]["entered"]).check_returncode()
        wait_for(lambda: is_ready(block), "the loss was not signalled")
        until.touch()
        if (error := block.exception(TIMEOUT_MS / 1000)) and self.driver.language != "cli":
            self.assertIn(error.code, ("FENCED", "LOCK_LOST"), error)
        return "fails" if error else "succeeds"

    def block_that_has_not_seen_its_loss(self):
        def is_logged(_):
            name = self.name + "renewal"
            return self.driver.language == "cli" or any(name in it["message"] for it in self.driver.log)

        def outcome(suffix, lease_ms, is_ready=bool, breaks=True):
            return self.end_of_a_block(self.name + suffix, lease_ms, is_ready, breaks, action="blind")

        self.assertEqual(outcome("kept", 10 * LEASE_MS, breaks=False), "succeeds")
        # Either a renewal finds the loss, or only the release.
        outcomes = {outcome("renewal", SHORT_LEASE_MS, is_logged), outcome("release", 10 * LEASE_MS)}
        return " or ".join(sorted(outcomes))

    def block_that_has_seen_its_loss(self):
        def has_asked(block):
            # `pawl lock` kills its command when the lock is broken.
            return self.driver.language == "cli" or {"stopping": True} in block.events

        asked = self.end_of_a_block(self.name + "asked", SHORT_LEASE_MS, has_asked)
        refused = self.end_of_a_block(self.name + "refused", 10 * LEASE_MS, bool, action="write")
        return " or ".join(sorted({asked, refused}))

    def login_in_the_clear(self):
        if subprocess.run([*NO_NETWORK, "true"], capture_output=True).returncode != 0:
            self.skipTest("unshare cannot make a network namespace")
        drivers = {it: Driver(self.driver.language, self.driver.programs, {"PAWL_INSECURE": it}, NO_NETWORK)
                   for it in ("", "1")}
        for driver in drivers.values():
            self.addCleanup(driver.close)

        def refuses(endpoints, options, variable):
            if "ca" in options:
                options = {**options, "ca": self.servers.secured.files["ca"]}
            with self.assertRaises(CallError) as caught:
                Client(drivers[variable], endpoints, **options)("increment", key=self.name, delta="1", timeout_ms=200)
            return "in the clear" in str(caught.exception)

        rows = [it for it in LOGINS if "proxy" not in it[1] or self.driver.language not in ("cli", "dotnet-grpc")]
        return [row for *row, expected in rows if refuses(*row) != expected] or "only to loopback, unless told"

    def ignored_error_of_a_write(self):
        text = self.name + "text"
        self.client("set", key=text, value="no number")
        return " or ".join(sorted({self.ignored_error(text, batch=it) for it in (False, True)}))

    def ignored_error_of_a_read(self):
        return self.ignored_error("k" * 5000, action="read")

    def ignored_error(self, text, **fields):
        key = self.name + "key"
        error = self.client.start("ignore_error", key=key, text=text, **fields).exception()
        if error:
            self.assertEqual(error.certainty, "DID_NOT_HAPPEN", error)
        is_stored = self.cluster.ask("get", key).returncode == 0
        self.assertEqual(is_stored, error is None, error)
        return "commits the rest" if is_stored else "commits nothing"

    def time_to_live_of_zero(self):
        self.client("set", key=self.name, value="1", ttl_ms=0)
        entry = self.ask("get", self.name)["entry"]
        return "never expires" if entry.get("value") == "1" and not int(entry.get("ttl_ms", 0)) else entry

    def empty_watch_key(self):
        revision = int(self.client("set", key=self.name, value="1")["revision"])
        watch = self.client.start("watch", key="", prefix="", after=str(revision - 1), timeout_ms=None)
        wait_for(lambda: watch.events or watch.done() and watch.result(), "the watch neither failed nor reported")
        if not watch.done():
            self.client.cancel(watch)
        return "watches all keys"

    def empty_idempotency_key(self):
        self.cluster.ask("create-sequence", self.name).check_returncode()
        self.assertEqual(self.client.number("next", name=self.name, idempotency_key=""), 1)
        proxy, client = self.through_proxy()
        self.assertEqual(client.number("next", name=self.name, idempotency_key=""), 2)
        proxy.drop(Fault.CUT)
        is_once = client.number("next", name=self.name, idempotency_key="") == 3 and proxy.dropped
        return "takes effect once" if is_once else "takes effect twice"

    def replay_from_a_deleted_sequence(self):
        def warnings():
            return [it["level"] for it in self.driver.log if "replayed" in it["message"] and self.name in it["message"]]

        self.cluster.ask("create-sequence", self.name).check_returncode()
        numbers = [self.client.number("next", name=self.name, idempotency_key=self.name) for _ in range(2)]
        self.assertEqual(warnings(), [])
        for words in ["delete-sequence", self.name], ["create-sequence", self.name, "1000"]:
            self.cluster.ask(*words).check_returncode()
        numbers.append(self.client.number("next", name=self.name, idempotency_key=self.name))
        self.assertEqual(numbers, [1, 1, 1])
        wait_for(warnings, "the replay was not logged")
        return "logs a warning" if warnings() == ["warning"] else warnings()

    def increment_without_a_delta(self):
        return f"adds {self.client.number('increment', key=self.name)}"


for name in CONTRACT:
    setattr(Contract, f"test_contract_{name}", lambda self, row=name: self.check(row))
