"""The status page in Chromium, operated by keyboard. PAWL_SCREENSHOTS names a directory for screenshots."""

import os
import pathlib
import re
import signal
import subprocess
import time
import unittest
from urllib.parse import quote

from api_fixture import b64
from browser import open_tab
from fixture import BIN
from status_page_fixture import StatusPageTest

MARKUP = "<img src=x onerror=alert(1)>&amp;"


def setUpModule():
    BrowserTest.tab = unittest.enterModuleContext(open_tab())


class BrowserTest(StatusPageTest):
    node_count = 1

    def tearDown(self):
        self.tab.call("Page.navigate", url="about:blank")
        self.assertEqual(self.tab.problems, [])

    def open(self, view, port=None):
        self.tab.call("Page.navigate", url=f"http://{(port or self.node).rest}/#{view}")
        self.expect("verdict", "Healthy")

    def expect(self, element, pattern, meanwhile=lambda: time.sleep(0.1)):
        deadline = time.monotonic() + 30
        while not re.search(pattern, text := self.tab.text(element)):
            self.assertLess(time.monotonic(), deadline, f"#{element} lacks {pattern!r}: {text!r} {self.tab.problems}")
            meanwhile()

    def activate(self, selector, text=None):
        self.tab.focus(selector)
        if text:
            self.tab.type(text)
        self.tab.press("Enter")

    def rows(self, page=1):
        self.expect("data-status", f"Page {page}:")
        return self.tab.rows("rows")

    def check_layout(self, name):
        for width, height, scheme in ((360, 2100, "dark"), (1200, 1100, "light")):
            self.tab.emulate(width, height, scheme)
            self.assertLessEqual(self.tab.evaluate("document.documentElement.scrollWidth"), width)
            self.assertEqual([], self.tab.evaluate("[...document.querySelectorAll('.scroll')]"
                                                   ".filter(box => box.scrollWidth > box.clientWidth)"
                                                   ".map(box => box.firstChild.id)"), f"too wide for {width}")
            if directory := os.environ.get("PAWL_SCREENSHOTS"):
                pathlib.Path(directory, f"{name}-{width}.png").write_bytes(self.tab.screenshot())


class BrowsingTest(BrowserTest):
    def test_keys_stay_text(self):
        shown = {MARKUP.encode(): MARKUP, b"a b+%\\x41": r"a b+%\\x41", "grüße\u202e".encode(): r"grüße\xe2\x80\xae",
                 b"\xff\x00\n\xed\xa0\x80": r"\xff\x00\x0a\xed\xa0\x80"}
        for key in shown:
            self.rest(f"PUT /v1/keys/{quote(key)}", key, space="odd")
        self.rest("PUT /v1/keys/0", "x" * 100_000, space="odd")
        self.open("keys")
        self.activate("#space", "odd")
        self.assertEqual([row[:2] for row in self.rows()[1:]], [[text, text] for text in shown.values()])
        self.check_layout("keys")
        self.activate("summary")
        self.expect("rows", "Showing the first 64 KiB")
        for text in shown.values():
            self.activate("#prefix", text)
            self.assertEqual([row[0] for row in self.rows()], [text])
        self.activate("#space", "not a space")
        self.expect("data-status", "INVALID_ARGUMENT")

    def test_numbers_stay_exact(self):
        self.rest(f"PUT /v1/sequences/{quote(MARKUP)}", initial=2**63 - 3)
        self.rest("POST /v1/locks/job:acquire", owner=MARKUP, lease_ms=300_000)
        token = self.rest("GET /v1/locks", prefix="job")["claims"][0]["lock"]["token"]
        self.open("sequences")
        self.assertEqual(self.rows()[0][:2], [MARKUP, str(2**63 - 3)])
        self.activate("[href='#locks']")
        self.expect("data-title", "Lock")
        self.assertEqual(self.rows()[0][:5], ["job", MARKUP, "holding", token, "5 min"])

    def test_each_holder_has_its_remaining_time(self):
        shared = f"POST /v1/locks/{quote('time/a b?é:wait')}:acquire"
        for minutes in (150, 330):
            self.rest(shared, lease_ms=minutes * 60_000, holders_max=2)
        self.rest(shared, lease_ms=60_000, wait_ms=600_000)
        token = self.rest("POST /v1/locks/time/b:acquire", lease_ms=90 * 60_000)["lock"]["token"]
        self.rest("POST /v1/locks/time/c:acquire", **{"guard.lock": "time/b", "guard.token": token})
        self.open("locks")
        self.activate("#prefix", "time/")
        self.assertEqual([re.sub(r" \d+ min$", "", row[-1]) for row in self.rows()],
                         ["2 h", "5 h", "–", "1 h", "session"])
        self.check_layout("locks")

    def test_streams_and_spaces(self):
        self.rest("PUT /v1/streams/shop/orders", partitions=2, retention_ms=86_400_000)
        for partition in (0, 0, 1):
            self.rest("POST /v1/streams/shop/orders:append", {"values": [b64(b"paid")] * 2}, partition=partition)
        self.rest("POST /v1/streams/shop/orders:trim", offset=2)
        self.open("streams")
        self.activate("#prefix", "shop/")
        self.assertEqual(self.rows(), [["shop/orders", "2", "4", "40 B", "1 d"]])
        self.check_layout("streams")
        self.rest("PUT /v1/keys/a", "value", space="ranged:shop")
        self.rest("POST /v1/ranges:split", space="ranged:shop", key="m")
        self.open("keys")
        self.expect("space-summary", "Default space")
        self.activate("#space", "ranged:shop")
        self.expect("space-summary", "Space ranged:shop · keys 1 .* ranges 2")

    def test_limits_have_the_names_of_flags(self):
        self.open("cluster")
        shown = {row[0].split()[0] for row in self.tab.rows("limits")}
        self.assertIn("--quota-mb", shown)
        flags = re.findall(r"--[\w-]+", subprocess.check_output([BIN / "pawld", "--help"], text=True))
        self.assertEqual(shown - set(flags), set())

    def test_paging(self):
        for i in range(53):
            self.rest(f"PUT /v1/keys/keys%FF{i:02}", "value")
            self.rest(f"PUT /v1/sequences/sequences%C3%A9{i:02}")
            self.rest(f"POST /v1/locks/locks%26{i:02}:acquire", lease_ms=300_000)
            self.rest(f"PUT /v1/streams/streams.{i:02}")
        for view, separator in (("keys", r"\xff"), ("sequences", "é"), ("locks", "&"), ("streams", ".")):
            names = [f"{view}{separator}{i:02}" for i in range(53)]
            self.open(view)
            self.expect("data-title", view[:3].title())
            self.activate("#prefix", view)
            self.assertEqual([row[0] for row in self.rows()], names[:50])
            for _ in range(2):
                self.activate("#next")
                self.assertEqual([row[0] for row in self.rows(2)], names[50:])
            self.activate("#previous")
            self.assertEqual([row[0] for row in self.rows()], names[:50])

    def test_the_monitoring_port_points_to_rest(self):
        self.open("cluster", self.monitoring)
        self.expect("identity", r"up since \d")
        for key in ("Tab", "Tab", "Enter"):
            self.tab.press(key)
        self.expect("no-data", "--rest")
        self.assertEqual(self.tab.text("data-view"), "")

    def test_quantiles(self):
        self.open("cluster")
        for counts, median in (([0, 0, 0], None), ([2, 0, 0], 8), ([1, 4, 3], 28), ([0, 0, 1], 32)):
            script = f"import('/ui/plots.js').then(plots => plots.quantile(0.5, {counts}, [16, 32]))"
            self.assertEqual(self.tab.evaluate(script), median)


class SignInTest(BrowserTest):
    def sign_in(self, user, secret):
        self.expect("login", "Sign in")
        self.assertEqual(self.tab.rows("rows"), [])
        self.tab.type(user)
        self.tab.press("Tab")
        self.tab.type(secret)
        self.tab.press("Enter")

    def test_users_see_what_they_may_read(self):
        password = "pass:wörd €"
        admin = {"Authorization": "Basic " + b64(f"root:{password}".encode())}
        for key in ("bank/a", "shop/a"):
            self.rest(f"PUT /v1/keys/{key}", "value")
        self.rest("PUT /v1/roles/shop")
        self.rest("POST /v1/roles/shop:grant", rights="read", prefix="shop/")
        for user, role in (("root", "admin"), ("clerk", "shop")):
            self.rest(f"PUT /v1/users/{user}", {"password": password})
            self.rest(f"POST /v1/users/{user}:grant", role=role)
        token = self.rest("POST /v1/users/clerk:add-token", label="page")["token"]
        self.rest("POST /v1/auth:enable", headers=admin)

        self.open("keys")
        self.sign_in("root", "wrong password")
        self.expect("login-error", "UNAUTHENTICATED")
        self.check_layout("sign-in")
        self.sign_in("root", password)
        self.assertEqual([row[0] for row in self.rows()], ["bank/a", "shop/a"])
        self.activate("#sign-out")
        self.sign_in("", token)
        self.expect("data-status", "PERMISSION_DENIED")
        self.activate("#prefix", "shop/")
        self.assertEqual([row[0] for row in self.rows()], ["shop/a"])
        self.rest("DELETE /v1/users/clerk", headers=admin)
        self.activate("#refresh")
        self.expect("login", "Sign in")


class FailureTest(BrowserTest):
    node_count = 3

    def test_nodes_die_and_return(self):
        first, second, own = self.cluster.nodes
        self.open("cluster")
        for plot, legend in (("rate", r"all [1-9]"), ("latency", r"p99 [1-9]")):
            self.expect(plot, legend, lambda: self.rest("POST /v1/sequences/orders:next?create"))

        first.kill()
        self.expect("events", "Node 1 disconnected")
        self.expect("events", "Node [23] now leads")
        self.expect("health", "Degraded Node 1 is disconnected")
        self.assertEqual(self.tab.rows("nodes")[0][:4], ["1", "disconnected", "voter", "0"])
        self.check_layout("degraded")
        second.kill()
        self.expect("groups", "no quorum")
        self.expect("verdict", "Unavailable")

        own.kill()
        self.expect("verdict", "Node unreachable")
        self.expect("freshness", "Stale")
        self.check_layout("unreachable")
        self.cluster.start()
        self.expect("events", "Node 3 restarted")
        self.expect("verdict", "Healthy")

        own.process.send_signal(signal.SIGSTOP)
        self.expect("verdict", "Node unreachable")
        own.process.send_signal(signal.SIGCONT)
        self.expect("freshness", "Live")


if __name__ == "__main__":
    unittest.main()
