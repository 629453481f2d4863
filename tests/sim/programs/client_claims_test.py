"""The shipped clients claim only what their systems promise. They run outside the simulator, against mocks.

Usage: client_claims_test.py PAWL_SIM [TEST...]
"""

import http.server
import json
import socket
import subprocess
import sys
import threading
import unittest

sys.dont_write_bytecode = True

from harness import COMPILED_CLIENTS, SHIPPED_CLIENTS, main  # noqa: E402

# Runs a client whose library is a mock, after a statement that prepares it. Then prints the mock's calls.
WITH_MOCK = """
import runpy, sys
from unittest import mock
library = mock.MagicMock()
library.NoNodeError = library.NodeExistsError = library.errors.ServerSelectionTimeoutError = LookupError
sys.modules.update(dict.fromkeys(("kazoo", "kazoo.client", "kazoo.exceptions", "pymongo"), library))
exec(sys.argv[1])
del sys.argv[:2]
runpy.run_path(sys.argv[0])
print(library.mock_calls, file=sys.stderr)
"""
PYTHON = [sys.executable, "-B"]


def ask(command, *functions):
    """Returns the answer to each operation, and the client's standard error."""
    lines = [json.dumps({"workload": "register", "f": function, "server": "127.0.0.1", "key": 0,
                         **({"value": "v"} if function == "write" else {})}) for function in functions]
    done = subprocess.run(command, cwd=SHIPPED_CLIENTS, input="\n".join(lines), text=True,
                          capture_output=True, env={"PAWL_SERVERS": "127.0.0.1", "PAWL_TIMEOUT_MS": "60000"})
    return [json.loads(line) for line in done.stdout.splitlines()], done.stderr


class Scripted(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        self.server.seen.append((self.command, self.path, self.rfile.read(int(self.headers.get("Content-Length", 0)))))
        status, location = self.server.script.pop(0)
        self.send_response(status)
        if location:
            self.send_header("Location", location)
        self.end_headers()

    do_PUT = do_GET

    def log_message(self, *_):
        pass


class Claims(unittest.TestCase):
    def test_http_statuses_and_redirects(self):
        script, seen, urls = [], [], []
        for _ in range(2):
            server = http.server.HTTPServer(("127.0.0.1", 0), Scripted)
            server.script, server.seen = script, seen
            threading.Thread(target=server.serve_forever, args=(0.01,)).start()
            self.addCleanup(server.server_close)
            self.addCleanup(server.shutdown)
            urls.append(f"http://127.0.0.1:{server.server_port}/key")
        own, other = urls
        rows = [*(("write", [(status, "")], outcome) for status, outcome in (
                    (200, "ok"), (201, "ok"), (202, "unknown"), (400, "fail"), (408, "unknown"), (499, "unknown"),
                    (503, "unknown"), (307, "unknown"))),
                ("read", [(202, "")], "fail"),
                *(("write", [(status, other), (200, "")], "ok") for status in (301, 302, 307, 308)),
                *(("read", [(status, "/key"), (200, "")], "ok") for status in (302, 303)),
                ("write", [(307, other), (400, "")], "fail"),
                # These may point to the result of a write that has happened.
                ("write", [(303, other)], "unknown"), ("write", [(302, "/result")], "unknown"),
                ("write", [(307, other)] * 6, "unknown")]
        script.extend(response for _, responses, _ in rows for response in responses)
        answers, log = ask([COMPILED_CLIENTS / "http_client", "--read", f"GET {own}", "--write",
                            f"PUT {own} {{value}}"],
                           *(function for function, _, _ in rows))
        self.assertEqual([outcome for _, _, outcome in rows], [answer["type"] for answer in answers], log)
        self.assertEqual([("PUT", "/key", b"v") if function == "write" else ("GET", "/key", b"")
                          for function, responses, _ in rows for _ in responses], seen)

    def ask_raw_server(self, command, function, replies):
        """Each reply answers one request. The last one closes the connection."""
        with socket.create_server(("127.0.0.1", 0)) as listener:
            def serve():
                with listener.accept()[0] as connection:
                    for reply in replies:
                        connection.recv(1000)
                        connection.sendall(reply)

            server = threading.Thread(target=serve)
            server.start()
            port = str(listener.getsockname()[1])
            [answer], _ = ask([COMPILED_CLIENTS / command[0], *(word.replace("PORT", port) for word in command[1:])],
                              function)
            server.join()
        return answer["type"], answer.get("value")

    def test_the_forms_of_an_http_response(self):
        url, ok, wide = "http://{server}:PORT", b"HTTP/1.1 200 OK\r\n", "1" + "0" * 30 + "1"
        client = ["http_client", "--read", f"GET {url}", "--write", f"PUT {url}", "--generate", f"POST {url}",
                  "--generate-json", "id"]
        for function, response, expected in (
            ("read", ok + b"\r\n until the end\n", ("ok", "until the end")),
            ("read", ok + b"Transfer-Encoding: chunked\r\n\r\n1\r\na\r\n1\r\nb\r\n0\r\n\r\n", ("ok", "ab")),
            ("read", b"HTTP/1.1 103 Early Hints\r\n\r\n" + ok + b"Content-Length: 1\r\n\r\n\xff", ("ok", "\ufffd")),
            ("read", ok + b"Content-Length: 9\r\n\r\ncut", ("fail", None)),
            ("write", ok + b"Content-Length: 9\r\n\r\ncut", ("unknown", None)),
            ("write", b"", ("unknown", None)),
            ("write", b"no HTTP\r\n\r\n", ("unknown", None)),
            ("generate", ok + f'\r\n{{"at": 5, "id": {wide}}}'.encode(), ("ok", wide)),
        ):
            with self.subTest(response):
                self.assertEqual(expected, self.ask_raw_server(client, function, [response]))

    def test_the_replies_of_redis(self):
        pong = b"+PONG\r\n"
        for function, replies, expected in (
            ("read", [pong, b"$3\r\nnil\r\n"], ("ok", "nil")),
            ("read", [pong, b"$-1\r\n"], ("ok", None)),
            ("read", [pong, b"$9\r\ncut"], ("fail", None)),
            ("write", [b"-LOADING\r\n"], ("fail", None)),
            ("write", [pong, b"-READONLY replica\r\n"], ("fail", None)),
            ("write", [pong, b"-ERR other\r\n"], ("unknown", None)),
            ("write", [pong, b""], ("unknown", None)),
            ("write", [pong, b"HTTP/1.1 400\r\n"], ("unknown", None)),
            ("write", [pong, b"*1\r\n" * 9999], ("unknown", None)),
        ):
            with self.subTest(replies[-1][:20]):
                self.assertEqual(expected, self.ask_raw_server(["redis_client", "--port", "PORT"], function, replies))

    def test_a_read_that_may_be_stale_or_undone_needs_a_write(self):
        zookeeper = "session = library.KazooClient(); session.get.return_value = b'v', None; write = session.set"
        mongodb = ("collection = library.MongoClient().pawl.get_collection(); write = collection.update_one;"
                   "collection.find.return_value = [{'v': 'v'}]")
        for client, statement in (("zookeeper", zookeeper), ("mongodb", mongodb)):
            for failure, outcome in (("None", "ok"), ("OSError", "fail")):
                with self.subTest(client, failure=failure):
                    [answer], _ = ask([*PYTHON, "-c", WITH_MOCK, f"{statement}; write.side_effect = {failure}",
                                       f"{client}_client.py"], "read")
                    self.assertEqual(outcome, answer["type"], answer)

    def test_the_concerns_of_mongodb(self):
        for flags, says in (("", "w='majority', journal=True"), ("--no-journal", "w='majority', journal=False"),
                            ("--write-concern 1", "w=1, journal=False"),
                            ("--write-concern 2 --journal", "w=2, journal=True"),
                            ("--write-concern 1 --replica-set rs", "ReadConcern('linearizable')"),
                            ("--write-concern 0", "acknowledges no write")):
            with self.subTest(flags):
                self.assertIn(says, ask([*PYTHON, "-c", WITH_MOCK, "", "mongodb_client.py", *flags.split()], "read")[1])


if __name__ == "__main__":
    main()
