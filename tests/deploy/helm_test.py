"""Renders the Helm chart, and runs its pods' command lines and probes as processes."""

import re
import subprocess

import yaml

import machines
from support import DEB, DEPLOY, attempt, eventually, output, require, shell_blocks

CHART = (DEPLOY / "helm", "--namespace=default", "--set=image.repository=pawl")
DOMAIN = "pawl-peers.default.svc.cluster.local"


def render(*settings, is_secure=False):
    flags = [f"--set={setting}" for setting in (*settings, *([] if is_secure else ["insecure=true"]))]
    output("helm", "lint", "--strict", *CHART, *flags)
    return {(item["kind"], item["metadata"]["name"]): item.get("spec") or item["data"]
            for item in yaml.safe_load_all(output("helm", "template", "pawl", *CHART, *flags))}


def restore_command():
    """What the manual's `kubectl exec` runs in the first pod."""
    [line] = [it for it in shell_blocks("docs/containers.md", "Restore a backup")[0].splitlines() if "pod.sh" in it]
    return line.split(" -- ")[1].split(" <")[0].split()


class Pod:
    def __init__(self, test, objects, ordinal):
        name, stateful_set = f"pawl-{ordinal}", objects["StatefulSet", "pawl"]
        self.machine = test.container(f"{name}.{stateful_set['serviceName']}.default.svc.cluster.local")
        self.configure(objects)

    def configure(self, objects):
        name, stateful_set = self.machine.name.split(".")[0], objects["StatefulSet", "pawl"]
        [self.spec] = stateful_set["template"]["spec"]["containers"]
        self.environment = [f"{item['name']}={item.get('value', name).replace('$(POD_NAME)', name)}"
                            for item in self.spec["env"]]
        [volume] = [volume for volume in stateful_set["template"]["spec"]["volumes"] if "configMap" in volume]
        [path] = [mount["mountPath"] for mount in self.spec["volumeMounts"] if mount["name"] == volume["name"]]
        self.machine.run("mkdir", "-p", path)
        for file, text in objects["ConfigMap", volume["configMap"]["name"]].items():
            (self.machine.root / path[1:] / file).write_text(text)

    def start(self):
        self.machine.start_as_image_user("env", *self.environment, *self.spec["command"], *self.spec["args"])

    def pawl(self, words):
        return self.machine.run("env", *self.environment, "pawl", *words.split())

    def command_of(self, handler):
        return [*self.machine.enter, *machines.AS_IMAGE_USER, "env", *self.environment, *handler["exec"]["command"]]

    def pre_stop(self):
        """Starts the hook, which prints a line whenever it decides to wait."""
        test = self.machine.test
        hook = test.enterContext(subprocess.Popen(self.command_of(self.spec["lifecycle"]["preStop"]),
                                                  stdout=subprocess.PIPE, text=True))
        test.addCleanup(hook.kill)
        return hook

    def wait_until_ready(self, expected=True):
        probe = self.command_of(self.spec["readinessProbe"])
        eventually(lambda: self.machine.test.assertEqual(expected, attempt(*probe).returncode == 0))

    def expect_waiting_script(self):
        self.machine.wait_for("pgrep -u 7420 -x sleep")
        self.machine.shell("! pgrep -x pawld")

    def wait_until_live(self):
        """Like the kubelet, sends no credentials and does not verify the certificate."""
        url = "{scheme}://{host}:{port}{path}".format(host=self.machine.name, **self.spec["livenessProbe"]["httpGet"])
        self.machine.wait_for(f"curl -sSk -m 5 -o /dev/stderr -w '%{{http_code}}' {url} | grep 200")


class Helm(machines.MachineTest):
    def pods(self, *settings, is_secure=False):
        objects = render(*settings, is_secure=is_secure)
        self.hosts[DOMAIN] = 1
        return [Pod(self, objects, ordinal) for ordinal in range(objects["StatefulSet", "pawl"]["replicas"])]

    def grown_cluster(self, initial, added, *settings):
        pods = self.pods(f"initialMembers={initial}", f"addedMembers={added}", *settings)
        for pod in pods:
            pod.start()
        eventually(lambda: pods[0].pawl("init"))
        for node, pod in enumerate(pods[initial:], initial + 1):
            pod.wait_until_live()
            eventually(lambda: pods[0].pawl(f"member add {node}"))
        eventually(lambda: pods[0].pawl("health"))
        return pods

    def start_without_cluster(self, pods):
        for pod in pods:
            pod.start()
            pod.wait_until_live()
        pods[0].wait_until_ready(False)

    def bootstrap(self, pods):
        self.start_without_cluster(pods)
        pods[0].pawl("init")
        for value, pod in enumerate(pods, 1):
            pod.wait_until_ready()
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
                               ("image.repository=", "set image.repository to"),
                               ("backup.schedule=@hourly", "set backup.claimName to")):
            with self.assertRaisesRegex(AssertionError, f"(?s)exited with.*{cause}"):
                render(setting)

    def test_an_upgrade_must_say_whether_the_release_is_open(self):
        for setting, status in ("restore=false", 1), ("insecure=true", 0), ("tls.secretName=pawl-tls", 0):
            done = attempt("helm", "template", "pawl", *CHART, "--is-upgrade", f"--set={setting}")
            self.assertEqual((status, status == 1), (done.returncode, "set insecure=true" in done.stderr))

    def test_reschedule_and_grow(self):
        *pods, added = self.pods("addedMembers=1", "extraArgs={--groups=2}")
        self.publish_hosts(without=added.machine.name)
        added.start()
        added.expect_waiting_script()
        self.publish_hosts()
        self.bootstrap(pods)
        pods[0].machine.stop()
        pods[0].machine.take_new_address()
        pods[0].start()
        pods[0].wait_until_ready()
        added.wait_until_ready(False)
        eventually(lambda: pods[0].pawl("member add 4"))
        added.wait_until_ready()
        self.assertIn("next orders 4", added.pawl("next-sequence orders"))
        self.assertIn("2 of 2 groups", eventually(lambda: added.pawl("health")))

    def test_a_wiped_first_pod_rejoins(self):
        first, *others = pods = self.grown_cluster(1, 2)
        self.assertIn("next orders 1", first.pawl("next-sequence orders --create"))
        eventually(lambda: first.pawl("health"))
        for pod in pods:
            pod.machine.stop()
        first.machine.shell("rm -r /var/lib/pawl/*")
        first.start()
        first.expect_waiting_script()
        # One pod can report that a cluster exists, but has no quorum to readmit the first.
        others[0].start()
        first.wait_until_live()
        others[1].start()
        for value in (2, 3):
            first.machine.stop()
            first.start()
            first.wait_until_ready()
            self.assertIn(f"next orders {value}", first.pawl("next-sequence orders --create"))

    def test_restore(self):
        first, *others = pods = self.pods("restore=true")
        first.machine.shell("""pawld --data old & pawl reserve-sequence orders 500 --create
            pawl backup /tmp/pawl.backup; kill $!; wait""")
        for pod in pods:
            pod.start()
        others[0].wait_until_live()
        first.expect_waiting_script()
        command = restore_command()
        backup = (first.machine.root / "tmp/pawl.backup").read_bytes()
        for pod, data, status in (others[0], backup, 64), (first, backup[:-1], 74), (first, backup, 0):
            done = subprocess.run(pod.command_of({"exec": {"command": command}}), input=data, timeout=120)
            self.assertEqual(status, done.returncode)
        eventually(lambda: self.assertIn("tolerated: 1", first.pawl("health")))
        first.pawl("resume sequences --skip 100")
        self.assertIn("next orders 601", others[1].pawl("next-sequence orders"))

    def test_recover(self):
        first, lost, survivor = pods = self.grown_cluster(3, 0)
        survivor.pawl("reserve-sequence orders 500 --create")
        eventually(lambda: first.pawl("health"))

        def reinstall(*settings):
            for pod in pods:
                pod.machine.stop()
                pod.configure(render(*settings))
            for pod in pods:
                pod.start()

        for pod in first, lost:
            pod.machine.stop()
            pod.machine.shell("rm -r /var/lib/pawl/*")
        reinstall("recover=true")
        [manual] = shell_blocks("docs/containers.md", "Recover from quorum loss")
        send, receive, recover = [it.split() for it in re.findall(r" -- (sh \S+pod.sh \w+)", manual)]

        def run(pod, command, status=0, data=None):
            done = subprocess.run(pod.command_of({"exec": {"command": command}}), input=data, stdout=subprocess.PIPE,
                                  timeout=120)
            self.assertEqual(status, done.returncode)
            return done.stdout

        survivor.expect_waiting_script()
        run(lost, send, 64)
        archive = run(survivor, send)
        run(first, receive, 2, archive[:len(archive) // 2])
        run(first, receive, 0, archive)
        run(survivor, recover, 64)
        self.assertIn(b"Acknowledged writes may be missing", run(first, recover))
        run(first, recover, 64)
        reinstall()
        eventually(lambda: self.assertIn("tolerated: 1", first.pawl("health")))
        first.pawl("resume sequences --skip 100")
        self.assertIn("next orders 601", survivor.pawl("next-sequence orders"))

    def test_scheduled_backup(self):
        first, *_ = self.grown_cluster(3, 0)
        objects = render("backup.schedule=@hourly", "backup.claimName=backups", "backup.keep=1")
        template = objects["CronJob", "pawl-backup"]["jobTemplate"]["spec"]["template"]
        self.assertNotEqual(objects["Service", "pawl"]["selector"], template["metadata"]["labels"])
        [job] = template["spec"]["containers"]
        [directory] = [mount["mountPath"] for mount in job["volumeMounts"]]
        first.machine.shell(f"mkdir {directory}; touch {directory}/pawl-20000101T000000Z.backup")
        first.machine.run(*job["command"], *job["args"])
        [name] = first.machine.run("ls", directory).split()
        self.assertIn("verified", first.pawl(f"verify-backup {directory}/{name}"))

    def test_continuous_backup(self):
        first, *_ = self.grown_cluster(3, 0)
        deployment = render("backup.claimName=backups")["Deployment", "pawl-backup"]
        self.assertEqual(deployment["selector"]["matchLabels"], deployment["template"]["metadata"]["labels"])
        [archiver] = deployment["template"]["spec"]["containers"]
        [directory] = [mount["mountPath"] for mount in archiver["volumeMounts"]]
        first.machine.shell(f"timeout --preserve-status 5 {' '.join(archiver['command'] + archiver['args'])}")
        self.assertIn("It covers", first.machine.run("pawld", "restore", "--check", directory))

    def test_pods_stay_ready_while_some_groups_serve(self):
        first, *others = self.grown_cluster(3, 2, "extraArgs={--groups=16}")
        for pod in others[2:]:
            pod.machine.stop()
        first.machine.wait_for("curl -s localhost:7423/readyz | grep 'no leader'")
        first.wait_until_ready()
        for pod in others[:2]:
            pod.machine.stop()
        first.wait_until_ready(False)
        self.assertEqual("", first.pre_stop().stdout.readline())
        for pod in others:
            pod.start()
        eventually(lambda: first.pawl("group replicas 5"))
        eventually(lambda: self.assertIn("tolerated: 2", first.pawl("health")))

    def test_a_pod_outlasts_the_failure_of_another(self):
        first, _, last = self.grown_cluster(3, 0)
        # Uninstalling deletes the service, and its name with it.
        for release in (first.start, lambda: self.publish_hosts(without=DOMAIN)):
            first.machine.stop()
            hook = last.pre_stop()
            for _ in range(2):
                self.assertIn("waiting", hook.stdout.readline())
            release()
            self.assertEqual(0, hook.wait(90))

    def test_a_single_pod_stops_at_once(self):
        [pod] = self.grown_cluster(1, 0)
        self.assertEqual("", pod.pre_stop().stdout.readline())

    def test_tls_and_authentication(self):
        pods = self.pods(is_secure=True)
        first = pods[0].machine
        first.shell(shell_blocks("docs/containers.md", "Kubernetes")[0])
        for pod in pods:
            [path] = [mount["mountPath"] for mount in pod.spec["volumeMounts"] if mount["name"] == "tls"]
            for key, file in {"ca.crt": "ca.crt", "tls.crt": "node-1.crt", "tls.key": "node-1.key"}.items():
                pod.machine.shell(f"install -D -m 440 -g 7420 /mnt/{first.name}/certs/{file} {path}/{key}")
        self.start_without_cluster(pods)
        [init] = [block for block in shell_blocks("docs/deploy.md", "Three nodes") if "pawl init" in block]
        first.shell(init.replace("a:7420,b:7420,c:7420", "localhost:7420"))
        first.stop()
        hook = pods[2].pre_stop()
        self.assertIn("waiting", hook.stdout.readline())
        pods[0].start()
        self.assertEqual(0, hook.wait(90))
        pods[0].wait_until_live()
        pods[0].wait_until_ready()
        with self.assertRaisesRegex(AssertionError, "unauthenticated"):
            pods[0].pawl("next-sequence orders")


if __name__ == "__main__":
    require("helm")
    machines.main()
