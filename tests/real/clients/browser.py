"""Drives headless Chromium over its DevTools pipe."""

import base64
import contextlib
import json
import os
import shutil
import signal
import socket
import subprocess
import tempfile

FLAGS = ["--headless", "--remote-debugging-pipe", "--disable-gpu", "--disable-quic", "--no-first-run", "--disable-sync",
         "--disable-background-networking", "--disable-component-update", "--no-proxy-server",
         "--disable-dev-shm-usage", "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1"]


@contextlib.contextmanager
def open_tab():
    chromium = shutil.which("chromium")
    assert chromium, "chromium is not on PATH; run ci/install test"
    ours, theirs = socket.socketpair()
    ours.settimeout(120)
    with tempfile.TemporaryDirectory(ignore_cleanup_errors=True) as profile, ours, ours.makefile("rwb", 0) as pipe:
        flags = [*FLAGS, f"--user-data-dir={profile}", *(["--no-sandbox"] if os.geteuid() == 0 else [])]
        with theirs:
            # Chromium reads commands from descriptor 3 and responds on 4.
            process = subprocess.Popen(["sh", "-c", 'exec "$@" 3<&0 4>&0', "sh", chromium, *flags, "about:blank"],
                                       stdin=theirs, stderr=subprocess.DEVNULL, start_new_session=True)
        try:
            yield Tab(pipe)
        finally:
            os.killpg(process.pid, signal.SIGKILL)
            process.wait()


class Tab:
    def __init__(self, pipe):
        self.pipe, self.unread, self.calls, self.session = pipe, b"", 0, {}
        self.problems = []  # Uncaught exceptions and violations of the security policy.
        target = self.call("Target.createTarget", url="about:blank")
        self.session = self.call("Target.attachToTarget", flatten=True, **target)
        self.call("Runtime.enable")
        self.call("Log.enable")

    def receive(self):
        while b"\0" not in self.unread:
            chunk = self.pipe.read(1 << 20)
            assert chunk, "Chromium has exited"
            self.unread += chunk
        message, _, self.unread = self.unread.partition(b"\0")
        return json.loads(message)

    def call(self, method, **params):
        self.calls += 1
        command = {"id": self.calls, "method": method, "params": params, **self.session}
        self.pipe.write(json.dumps(command).encode() + b"\0")
        while (message := self.receive()).get("id") != self.calls:
            event = message["params"]
            if "exceptionDetails" in event or event.get("entry", {}).get("source") == "security":
                self.problems.append(event)
        assert "result" in message, message
        return message["result"]

    def evaluate(self, expression):
        result = self.call("Runtime.evaluate", expression=expression, returnByValue=True, awaitPromise=True)
        assert "exceptionDetails" not in result, result
        return result["result"].get("value")

    def text(self, element):
        """Empty unless the element with this ID is visible."""
        return self.evaluate(f"(e => e?.checkVisibility() ? e.innerText : '')(document.getElementById('{element}'))")

    def rows(self, table):
        return self.evaluate(f"[...document.getElementById('{table}').rows].slice(1)"
                             ".map(row => [...row.cells].map(cell => cell.textContent))")

    def focus(self, selector):
        self.evaluate(f"(e => {{ e.focus(); e.select?.(); }})(document.querySelector({json.dumps(selector)}))")

    def type(self, text):
        self.call("Input.insertText", text=text)

    def press(self, key):
        code, text = {"Enter": (13, "\r"), "Tab": (9, "")}[key]
        for kind in ("keyDown", "keyUp"):
            self.call("Input.dispatchKeyEvent", type=kind, key=key, windowsVirtualKeyCode=code, text=text)

    def emulate(self, width, height, scheme):
        self.call("Emulation.setDeviceMetricsOverride", width=width, height=height, deviceScaleFactor=1, mobile=False)
        self.call("Emulation.setEmulatedMedia", features=[{"name": "prefers-color-scheme", "value": scheme}])
        self.evaluate("new Promise(requestAnimationFrame)")

    def screenshot(self):
        return base64.b64decode(self.call("Page.captureScreenshot")["data"])
