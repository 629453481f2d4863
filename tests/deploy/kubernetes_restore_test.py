"""Runs the manual's restore procedures for the package and for the chart, on the data of a kube-apiserver."""

import contextlib
import json
import secrets
import shlex
import shutil
import subprocess

import helm_test
import machines
import service_test
from support import eventually, output, require, shell_blocks

NAMESPACE = "/api/v1/namespaces/default"


class ApiServer:
    """On one of the test's machines, where it listens on loopback."""

    def __init__(self, machine, *etcd_flags):
        self.machine, self.test, self.token = machine, machine.test, secrets.token_hex(16)
        output("cp", shutil.which("kube-apiserver"), machine.home)
        machine.shell(f"""echo {self.token},admin,1,system:masters >kube.tokens
            openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=kube -addext subjectAltName=IP:127.0.0.1 \\
                -keyout kube.key -out kube.crt 2>/dev/null""")
        # The default endpoint reconciler stays on, because it needs etcd leases.
        self.flags = [*etcd_flags, "--bind-address=127.0.0.1", "--token-auth-file=kube.tokens",
                      f"--advertise-address=192.0.2.{self.test.hosts[machine.name]}",
                      "--service-cluster-ip-range=198.51.100.0/24", "--service-account-issuer=https://127.0.0.1:6443",
                      "--tls-cert-file=kube.crt", "--service-account-key-file=kube.crt",
                      "--tls-private-key-file=kube.key", "--service-account-signing-key-file=kube.key"]

    def curl(self, path, *options):
        return (f"curl -sS --fail-with-body -m 30 --cacert kube.crt -H 'Authorization: Bearer {self.token}' "
                f"-H 'Content-Type: application/json' {shlex.join([*options, f'https://127.0.0.1:6443{path}'])}")

    def request(self, path, *options):
        return json.loads(self.machine.shell(self.curl(NAMESPACE + path, *options)))

    @contextlib.contextmanager
    def running(self):
        """It is killed, so its leases stay in the store."""
        script = f"cd; echo $$ >kube.pid; exec ./kube-apiserver {shlex.join(self.flags)} >kube.log 2>&1"
        with subprocess.Popen([*self.machine.enter, "sh", "-c", script]):
            try:
                self.machine.shell(f"until {self.curl('/readyz')} && {self.curl(NAMESPACE)}; do sleep 1; done")
                yield
            except AssertionError:
                print(self.machine.shell("tail -n 20 kube.log"))
                raise
            finally:
                self.machine.shell("kill -KILL $(cat kube.pid) || true")

    def create(self, kind, name, **fields):
        """Returns the resource version."""
        body = json.dumps({"metadata": {"name": name}, **fields})
        return int(self.request(f"/{kind}", "-d", body)["metadata"]["resourceVersion"])

    def create_event(self, name):
        """An event has an etcd lease of over an hour."""
        return self.create("events", name, involvedObject={"kind": "Pod", "name": "web", "namespace": "default"})

    def objects(self, kind):
        return {it["metadata"]["name"]: it for it in self.request(f"/{kind}")["items"]}


def check_restore(api, back_up, restore):
    test = api.test
    with api.running():
        for number in range(5):
            api.create("configmaps", f"kept-{number}", data={"number": str(number)})
        api.create("secrets", "password", stringData={"value": "secret"})
        api.create_event("before")
        saved = {kind: api.objects(kind) for kind in ("configmaps", "secrets")}
        back_up()
        api.request("/configmaps/kept-0", "-X", "DELETE")
        lost_version = api.create("configmaps", "lost")
    restore()
    with api.running():
        test.assertEqual(saved, {kind: api.objects(kind) for kind in saved})
        test.assertNotIn("before", api.objects("events"))
        test.assertGreater(api.create("configmaps", "new"), lost_version)
        api.create_event("after")
        test.assertIn("after", api.objects("events"))
        # A controller that saw the lost writes must list again.
        event = api.request(f"/configmaps?watch=1&timeoutSeconds=5&resourceVersion={lost_version}")
        test.assertEqual(("ERROR", 410), (event["type"], event["object"]["code"]))


class Package(service_test.ServiceTest):
    def test_restore(self):
        nodes, workstation = self.secured_cluster()
        for node in nodes:
            node.shell("""echo 'etcd: "0.0.0.0:2379"' >>/etc/pawl/pawld.conf; systemctl restart pawld""")
        workstation.wait_for(service_test.TERMINAL + "pawl health")

        def back_up():
            commands = shell_blocks("docs/backups.md", "Back up to one file")[0].splitlines()
            for command in commands:
                if "zstd" not in command:
                    workstation.shell(service_test.TERMINAL + command)

        def restore():
            places = {"# On each node": nodes, "# On a": nodes[:1], "# On the workstation": [workstation]}
            workstation.shell(service_test.TERMINAL + "scp pawl.backup a:")
            for block in shell_blocks("docs/recovery.md", "Restore a backup"):
                for machine in places[block.splitlines()[0]]:
                    machine.shell(service_test.TERMINAL + block)
            workstation.wait_for(service_test.TERMINAL + "pawl health | grep 'tolerated: 1'")

        check_restore(ApiServer(workstation, "--etcd-servers=https://a:2379,https://b:2379,https://c:2379",
                                "--etcd-cafile=certs/ca.crt", "--etcd-certfile=certs/client-admin.crt",
                                "--etcd-keyfile=certs/client-admin.key"), back_up, restore)
        self.assertIn("next shop/orders 1000002", workstation.shell(
            service_test.TERMINAL + "env -u PAWL_TLS_CERT -u PAWL_TLS_KEY pawl --token-file shop.token "
                                    "next-sequence shop/orders"))


class Chart(machines.MachineTest):
    def test_restore(self):
        usual = helm_test.render("etcd.enabled=true")
        self.hosts[helm_test.DOMAIN] = 1
        first, *_ = pods = [helm_test.Pod(self, usual, ordinal) for ordinal in range(3)]
        for pod in pods:
            pod.start()
        eventually(lambda: first.pawl("init"))

        def restore():
            restoring = helm_test.render("etcd.enabled=true", "restore=true")
            for pod in pods:
                pod.machine.stop()
                pod.machine.shell("rm -r /var/lib/pawl/*")
            for pod in pods:
                pod.configure(restoring)
                pod.start()
            subprocess.run(first.command_of({"exec": {"command": helm_test.restore_command()}}), check=True,
                           input=(first.machine.root / "tmp/pawl.backup").read_bytes(), timeout=120)
            first.wait_until_ready()
            first.machine.run("env", *first.environment, "sh", "-ec",
                              shell_blocks("docs/recovery.md", "Restore a backup")[-1])
            for pod in reversed(pods):
                eventually(lambda: self.assertIn("tolerated: 1", first.pawl("health")))
                pod.machine.stop()
                pod.configure(usual)
                pod.start()
                pod.wait_until_ready()

        servers = ",".join(f"http://{pod.machine.name}:2379" for pod in pods)
        check_restore(ApiServer(self.container("control-plane"), f"--etcd-servers={servers}"),
                      lambda: first.pawl("backup /tmp/pawl.backup"), restore)


if __name__ == "__main__":
    require("helm", "kube-apiserver", "openssl", "/lib/systemd/systemd")
    machines.main()
