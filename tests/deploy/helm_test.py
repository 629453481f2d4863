"""Renders the Helm chart, and runs its pods' command lines and probes as processes."""

import yaml

import machines
from support import DEB, DEPLOY, eventually, output, require, shell_blocks

CHART = (DEPLOY / "helm", "--namespace=default", "--set=image.repository=pawl")


def render(*settings):
    flags = [f"--set={setting}" for setting in settings]
    output("helm", "lint", "--strict", *CHART, *flags)
    return {(item["kind"], item["metadata"]["name"]): item["spec"]
            for item in yaml.safe_load_all(output("helm", "template", "pawl", *CHART, *flags))}


class Pod:
    def __init__(self, test, stateful_set, ordinal):
        name = f"pawl-{ordinal}"
        self.machine = test.container(f"{name}.{stateful_set['serviceName']}.default.svc.cluster.local")
        [self.spec] = stateful_set["template"]["spec"]["containers"]
        self.environment = [f"{item['name']}={item.get('value', name).replace('$(POD_NAME)', name)}"
                            for item in self.spec["env"]]

    def start(self):
        self.machine.start_as_image_user("env", *self.environment, *self.spec["command"], *self.spec["args"])

    def pawl(self, words):
        return self.machine.run("env", *self.environment, "pawl", *words.split())

    def wait_for(self, probe, status=200):
        """Like the kubelet, sends no credentials and does not verify the certificate."""
        url = "{scheme}://{host}:{port}{path}".format(host=self.machine.name, **self.spec[probe]["httpGet"])
        self.machine.wait_for(f"curl -sSk -m 5 -o /dev/stderr -w '%{{http_code}}' {url} | grep {status}")


class Helm(machines.MachineTest):
    def pods(self, *settings):
        stateful_set = render(*settings)["StatefulSet", "pawl"]
        return [Pod(self, stateful_set, ordinal) for ordinal in range(stateful_set["replicas"])]

    def bootstrap(self, pods):
        pods[0].start()
        pods[0].wait_for("livenessProbe")
        pods[0].wait_for("readinessProbe", 503)
        for pod in pods[1:]:
            pod.start()
        for value, pod in enumerate(pods, 1):
            pod.wait_for("readinessProbe")
            self.assertIn(f"next orders {value}", pod.pawl("next-sequence orders --create"))

    def test_objects_fit_together(self):
        objects = render()
        stateful_set, budget = objects["StatefulSet", "pawl"], objects["PodDisruptionBudget", "pawl"]
        peers, pod = objects["Service", stateful_set["serviceName"]], stateful_set["template"]
        self.assertEqual(("None", True), (peers["clusterIP"], peers["publishNotReadyAddresses"]))
        self.assertEqual(("Parallel", 1), (stateful_set["podManagementPolicy"], budget["maxUnavailable"]))
        for selector in (peers["selector"], objects["Service", "pawl"]["selector"], budget["selector"]["matchLabels"]):
            self.assertEqual(pod["metadata"]["labels"], selector)
        version = output("dpkg-deb", "--field", DEB, "Version").strip()
        self.assertEqual(f"pawl:{version}", pod["spec"]["containers"][0]["image"])
        self.assertEqual(pod, render("addedMembers=2")["StatefulSet", "pawl"]["template"], "growing restarts no pod")

    def test_bad_values_are_refused(self):
        for setting, cause in (("initialMembers=0", "initialMembers"), ("tls.secretname=a", "secretname"),
                               ("image.repository=", "set image.repository to")):
            with self.assertRaisesRegex(AssertionError, f"(?s)exited with.*{cause}"):
                render(setting)

    def test_reschedule_and_grow(self):
        *pods, added = self.pods("addedMembers=1", "extraArgs={--groups=2}")
        self.bootstrap(pods)
        pods[0].machine.stop()
        pods[0].machine.take_new_address()
        pods[0].start()
        pods[0].wait_for("readinessProbe")
        added.start()
        added.wait_for("livenessProbe")
        eventually(lambda: pods[0].pawl("member add 4"))
        added.wait_for("readinessProbe")
        self.assertIn("next orders 4", added.pawl("next-sequence orders"))
        self.assertIn("2 of 2 groups", eventually(lambda: added.pawl("health")))

    def test_tls_and_authentication(self):
        pods = self.pods("tls.secretName=pawl-tls")
        first = pods[0].machine
        first.shell(shell_blocks("docs/containers.md", "Kubernetes")[0])
        for pod in pods:
            [path] = [mount["mountPath"] for mount in pod.spec["volumeMounts"] if mount["name"] == "tls"]
            for key, file in {"ca.crt": "ca.crt", "tls.crt": "node-1.crt", "tls.key": "node-1.key"}.items():
                pod.machine.shell(f"install -D -m 440 -g 7420 /mnt/{first.name}/certs/{file} {path}/{key}")
        self.bootstrap(pods)
        [enable] = [block for block in shell_blocks("docs/deploy.md", "Three nodes") if "auth enable" in block]
        first.shell(enable.replace("a:7420,b:7420,c:7420", "localhost:7420"))
        first.stop()
        pods[0].start()
        pods[0].wait_for("livenessProbe")
        pods[0].wait_for("readinessProbe")
        with self.assertRaisesRegex(AssertionError, "unauthenticated"):
            pods[0].pawl("next-sequence orders")


if __name__ == "__main__":
    require("helm")
    machines.main()
