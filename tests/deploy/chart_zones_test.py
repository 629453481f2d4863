"""The chart gives each pod its zone, and the backup job its upload commands."""

import http.server
import json
import os
import pathlib
import shutil
import ssl
import subprocess
import sys
import tempfile
import threading
import unittest

import yaml

DEPLOY = pathlib.Path(__file__).resolve().parents[2] / "real/deploy"
CHART = (DEPLOY / "helm", "--namespace=default", "--set=image.repository=pawl")
LABEL = "topology.kubernetes.io/zone"


def attempt(*command):
    return subprocess.run(command, capture_output=True, text=True, timeout=120)


def output(*command):
    done = attempt(*command)
    assert done.returncode == 0, done.stdout + done.stderr
    return done.stdout


def render(*flags):
    output("helm", "lint", "--strict", *CHART, *flags)
    return {item["kind"]: item for item in yaml.safe_load_all(output("helm", "template", "pawl", *CHART, *flags))}


def zone_of(objects, ordinal, **variables):
    [container] = objects["StatefulSet"]["spec"]["template"]["spec"]["containers"]
    environment = {item["name"]: item["value"] for item in container["env"] if "value" in item}
    return subprocess.run(["sh", DEPLOY / "helm/pod.sh", "zone"], capture_output=True, text=True, timeout=60,
                          env={"PATH": os.environ["PATH"], **environment, "POD_NAME": f"pawl-{ordinal}", **variables})


class Machines(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        labels = {f"old.{LABEL}": "wrong", **({LABEL: "east-1a"} if "/nodes/labelled?" in self.path else {})}
        metadata = {"annotations": {"applied": json.dumps({"labels": {LABEL: "wrong"}}, separators=(",", ":"))},
                    "labels": labels, "managedFields": [{"f:labels": {f"f:{LABEL}": {}}}]}
        self.send_response(200 if self.headers["Authorization"] == "Bearer secret" else 401)
        self.end_headers()
        self.wfile.write(json.dumps({"metadata": metadata}, separators=(",", ":")).encode())

    def log_message(self, *_):
        pass


class Chart(unittest.TestCase):
    def test_no_zones_need_no_rights(self):
        objects = render()
        self.assertNotIn("ClusterRole", objects)
        self.assertIs(objects["StatefulSet"]["spec"]["template"]["spec"]["automountServiceAccountToken"], False)
        self.assertEqual(zone_of(objects, 0).stdout, "")

    def test_zones_by_name(self):
        objects = render("--set=zones.names={east,west,north}")
        self.assertEqual([zone_of(objects, it).stdout.strip() for it in range(4)], ["east", "west", "north", "east"])
        self.assertNotEqual(attempt("helm", "template", "pawl", *CHART, "--set=zones.names={a b}").returncode, 0)

    def test_zone_from_the_machine(self):
        objects = render(f"--set=zones.nodeLabel={LABEL}")
        self.assertEqual(objects["ClusterRole"]["rules"],
                         [{"apiGroups": [""], "resources": ["nodes"], "verbs": ["get"]}])
        account = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        (account / "token").write_text("secret")
        output("openssl", "req", "-x509", "-newkey", "ed25519", "-nodes", "-subj", "/CN=api", "-addext",
               "subjectAltName=IP:127.0.0.1", "-keyout", account / "key", "-out", account / "ca.crt")
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(account / "ca.crt", account / "key")
        server = http.server.HTTPServer(("127.0.0.1", 0), Machines)
        server.socket = context.wrap_socket(server.socket, server_side=True)
        threading.Thread(target=server.serve_forever, daemon=True).start()
        variables = {"KUBERNETES_SERVICE_HOST": "127.0.0.1", "KUBERNETES_SERVICE_PORT": str(server.server_port),
                     "SERVICE_ACCOUNT_DIRECTORY": str(account), "ZONE_FILE": str(account / "zone")}

        self.assertIn("has no label", zone_of(objects, 0, NODE_NAME="plain", **variables).stderr)
        self.assertEqual(zone_of(objects, 0, NODE_NAME="labelled", **variables).stdout, "east-1a\n")
        (account / "token").write_text("expired")
        self.assertEqual(zone_of(objects, 0, NODE_NAME="labelled", **variables).stdout, "east-1a\n")
        server.shutdown()
        server.server_close()

    def test_upload_commands(self):
        tokenless = "--set=backup.schedule=@hourly", "--set=backup.claimName=backups"
        self.assertIn("set backup.tokenSecretName", attempt("helm", "template", "pawl", *CHART, *tokenless).stderr)
        schedule = *tokenless, "--set=backup.tokenSecretName=token"
        objects = render(*schedule, '--set=backup.upload=cp "$PAWL_BACKUP_FILE" $(pwd)', "--set=backup.prune=sync",
                         "--set=backup.envSecretName=rclone")
        [container] = objects["CronJob"]["spec"]["jobTemplate"]["spec"]["template"]["spec"]["containers"]
        # Kubernetes turns $$ into $, and would otherwise expand $(NAME) itself.
        self.assertEqual(container["args"][-2:], ['--upload=cp "$$PAWL_BACKUP_FILE" $$(pwd)', "--prune=sync"])
        self.assertEqual(container["envFrom"], [{"secretRef": {"name": "rclone"}}])
        self.assertNotEqual(attempt("helm", "template", "pawl", *CHART, *schedule,
                                    "--set=backup.prune=sync").returncode, 0)


if __name__ == "__main__":
    if not shutil.which("helm"):
        print("skipped: needs helm")
        sys.exit(77)
    unittest.main()
