"""Hosts with images, and Compose files. Usage: containers_test.py PAWL_SIM [TEST...]

No test may reach a registry: skopeo is wrapped, and its registry is a directory.
"""

import json
import os
import pathlib
import re
import shutil
import subprocess
import sys

sys.dont_write_bytecode = True

from harness import EXAMPLES, HERE, SIM, main  # noqa: E402
from servers_test import ServerTest  # noqa: E402

sys.path.insert(0, str(EXAMPLES / "applications/compose"))
from image_archive import Layer, save  # noqa: E402

ROOT = HERE.parents[2]
CLEAN = " 0 violations, 0 unknown"
SERVE = "exec httpd -f -p 80 -h /"
ASKS = 'driver { command: "while :; do curl -s -m 1 db/etc/group > /dev/null; sleep 0.3; done" endless: true }'
SKOPEO = """#!/bin/bash
arguments=()
for word; do arguments+=("${{word/#docker:\\/\\//docker-archive:{0}/registry.tar:}}"); done
exec {1} "${{arguments[@]}}"
"""


def busybox():
    layer = Layer().add("/bin/busybox", pathlib.Path("/bin/busybox").read_bytes())
    for name in subprocess.check_output(["/bin/busybox", "--list"], text=True).split():
        if name != "busybox":
            layer.link(f"/bin/{name}", "busybox")
    return layer.add("/tmp", mode=0o1777).add_user("app", 70, "/srv/app")


class ImageTest(ServerTest):
    def setUp(self):
        super().setUp()
        if subprocess.run(["unshare", "-Urm", "mount", "-t", "tmpfs", "none", "/tmp"], capture_output=True).returncode:
            self.skipTest("this machine forbids user namespaces")
        self.environment["PAWL_SIM_CACHE"] = str(self.directory / "cache")
        self.environment["PATH"] = f"{self.directory}/tools:{os.environ['PATH']}"
        self.tool("skopeo", SKOPEO.format(self.directory, shutil.which("skopeo")))
        for engine in "docker", "podman":
            self.tool(engine, "#!/bin/sh\nexit 1\n")

    def tool(self, name, text):
        (self.directory / "tools").mkdir(exist_ok=True)
        (self.directory / "tools" / name).write_text(text)
        (self.directory / "tools" / name).chmod(0o755)

    def image(self, *layers, archive="images.tar", **configuration):
        save(self.directory / archive, {"tiny": ([busybox(), *layers], configuration)})

    def logs(self, trace, host="db"):
        return re.findall(rf"(?m)^ *[\d.]+ {host} log: (.*)", trace)


class Quick(ImageTest):
    def test_an_image_runs_as_in_docker_through_power_cuts(self):
        script = """#!/bin/sh
            trap 'echo stopped; exit' USR1
            echo $@ $V $HOME $PWD $(id) $(hostname) $(stat -c '%n %u %a' /state /state/seed /etc/own) $(ls /etc/gone)
            for place in /state /tmp /dev/shm; do echo >> $place/starts; sync; done
            echo starts $(cat /state/starts | wc -l) $(cat /tmp/starts | wc -l) $(cat /dev/shm/starts | wc -l)
            echo unsynced $(cat /state/unsynced) $(stat -c %u:%g /state/starts /tmp/starts)
            chown 5:6 /state/starts /tmp/starts; sync; echo kept > /state/unsynced
            httpd -f -p 80 -h / & touch /tmp/up; wait"""
        self.image(Layer().add("/etc/gone", "").add("/etc/own", "", 0o640, 9),
                   Layer().add("/etc/.wh.gone", "").add("/bin/start", script).add("/state", mode=0o700, owner=70)
                   .add("/state/seed", "", 0o600, 70),
                   Entrypoint=["start", "a"], Cmd=["b"], Env=["PATH=/bin", "V=v"], User="app", WorkingDir="/work",
                   Volumes={"/state": {}}, StopSignal="SIGUSR1",
                   Healthcheck={"Test": ["CMD-SHELL", "echo healthy; test -e /tmp/up"]})
        trace = self.replay('images: "images.tar" server { hosts: "db" image: "tiny" }', ASKS,
                            'action { host: "db" at_ms: 0 }',
                            'action { host: "db" at_ms: 2000 command: "rm /state/unsynced; sync" }',
                            'fault { kind: CRASH aim: NOW every_ms { min: 3000 max: 3000 }'
                            ' lasts_ms { min: 9 max: 9 } }',
                            faults_ms=4000, says="readiness check: healthy")
        logs = self.logs(trace)
        self.assertIn("a b v /srv/app /work uid=70(app) gid=70(app) groups=70(app) db /state 70 700 /state/seed 70 600"
                      " /etc/own 9 640", logs)
        self.assertEqual(["starts 1 1 1", "unsynced 70:70 70:70", "stopped", "starts 2 2 1", "unsynced kept 5:6 5:6",
                          "stopped", "starts 3 3 1", "unsynced 5:6 5:6", "starts 4 4 1", "unsynced 5:6 5:6"],
                         [line for line in logs if re.match("starts|unsynced|stopped", line)])

    def test_a_host_changes_nothing_outside(self):
        outside = self.directory / "outside"
        outside.mkdir()
        (outside / "file").write_text("mine")
        attempts = ("echo x > $p/file; echo x > $p/new; mkdir $p/directory; rm $p/file; mv $p/file $p/moved;"
                    "chmod 0 $p/file; touch $p/file; ln -s a $p/link; truncate -s 0 $p/file;"
                    "ln $p/file /hard; echo x > /hard; mkfifo $p/pipe")
        before = [(path.name, path.lstat().st_ctime_ns) for path in (outside, *outside.iterdir())]
        # The last path leads through the simulator's own root.
        places = f"/out /up {outside} /../..{outside} /proc/self/root{outside} /p/$parent/root{outside}"
        command = (f"parent=$(awk '/PPid/ {{ print $2 }}' /p/self/status); for p in {places};"
                   f" do echo trying $(cat $p/file); {attempts}; done 2> /dev/null; {SERVE}")
        links = Layer().link("/out", str(outside)).link("/up", "../" * 20 + str(outside))
        system = Layer().link("/dev", str(outside)).link("/proc", str(outside))
        system.link("/etc/hosts", str(outside / "file"))
        for layers, configuration in (
            ([links, Layer().add("/out/layer", "x").add(f"{'../' * 20}{outside}/climbs", "x")],
             {"Volumes": {"/out/volume": {}, "/up/../outside/other": {}}}),
            ([system], {}),
        ):
            self.image(*layers, Layer().link("/p", "/proc"), **configuration)
            self.scenario(f'images: "images.tar" server {{ hosts: "db" image: "tiny" command: {json.dumps(command)} }}',
                          ASKS)
            # The command reads a real process ID, whose length can differ in a second run.
            self.sim("replay s.textproto --no-evidence --oracles-off deterministic", says="trying mine")
        self.assertEqual(before, [(path.name, path.lstat().st_ctime_ns) for path in (outside, *outside.iterdir())])
        self.assertEqual("mine", (outside / "file").read_text())


class Sources(ImageTest):
    def run_image(self, image, more="", flags="", **options):
        self.scenario(f'server {{ hosts: "db" image: "{image}" command: "{SERVE}" }}', ASKS, more, faults_ms=100)
        return self.sim(f"run s.textproto --no-evidence --rerun-every 0 {flags}", **options)

    def test_each_source(self):
        self.image(archive="tiny.tar")
        for target in "oci:layout:tiny:latest", "oci-archive:oci.tar:tiny":
            subprocess.run(["skopeo", "copy", "--insecure-policy", "-q", "docker-archive:tiny.tar", target],
                           cwd=self.directory, check=True)
        self.run_image("./tiny.tar", says="unpacking")
        self.assertNotIn("unpacking", self.run_image("tiny", 'images: "tiny.tar"'))
        self.run_image("./layout")
        self.run_image("tiny", 'images: ["layout"]')
        self.run_image("tiny", 'images: ["oci.tar"]')
        self.run_image("tiny", code=65, says="the image tiny is not in .* its registry")
        self.run_image("./s.textproto", code=65, says="is no OCI layout or archive")
        self.run_image("tiny", 'images: "absent"', code=65, says="absent does not exist")
        self.image(archive="registry.tar", Env=["FROM=registry"])
        self.run_image("tiny:latest", says="looking for tiny:latest in its registry")
        (self.directory / "registry.tar").unlink()
        self.run_image("tiny:latest")
        for engine in "podman", "docker":
            self.image(archive="stored.tar", Env=[f"FROM={engine}"])
            self.tool(engine, f'#!/bin/sh\nif [ $1 = save ]; then cp stored.tar "$3"; else echo {engine}; fi\n')
            self.run_image("stored", says=f"saving stored from {engine}")
            self.assertNotIn("saving", self.run_image("stored"))

    def test_a_failure_records_its_images(self):
        self.image()
        fails = 'images: "images.tar" check { image: "tiny" command: "test -e /etc/debian_version" }'
        output = self.run_image("tiny", fails, code=1, says=r"replay: .* --recorded-images tiny=\w{12}")
        replay = re.search(r"replay: \S+ (.*)", output)[1] + " --no-evidence"
        self.sim(replay.replace("replay", "minimize --seconds 1 --save saved.textproto", 1), code=1)
        self.assertRegex((self.directory / "saved.textproto").read_text(), r'recorded_images: "tiny=\w{12}"')
        self.image(Layer().add("/etc/debian_version", ""))
        self.sim(replay, code=2, says=r"warning: the image tiny is now \w+, but the failure was found with")
        self.run_image("tiny", fails.partition(".tar\" ")[2], re.search("--recorded-images \\S+", replay)[0], code=1)

    def test_forbidden_namespaces_are_explained(self):
        self.image()
        self.run_image("./images.tar")
        forbid = f"echo 0 > /proc/sys/user/max_user_namespaces; exec {SIM} run s.textproto"
        done = subprocess.run(["unshare", "-Ur", "sh", "-c", forbid], cwd=self.directory, env=self.environment,
                              text=True, capture_output=True)
        self.assertEqual(65, done.returncode)
        self.assertIn("user.max_user_namespaces", done.stderr)


class ComposeTest(ImageTest):
    def setUp(self):
        super().setUp()
        status, version = subprocess.getstatusoutput("docker-compose version --short")
        if status != 0 or version.startswith("1."):
            self.skipTest("docker-compose 2 or later is not installed")

    def compose(self, services, *blocks, code=0, says="", verb="replay", faults_ms=1000, **top):
        services = {name: {"image": "tiny", "pull_policy": "never"} | fields for name, fields in services.items()}
        (self.directory / "compose.yaml").write_text(json.dumps({"services": services, **top}))
        self.scenario('compose: "compose.yaml" images: "images.tar"', *blocks, faults_ms=faults_ms)
        return self.sim(f"{verb} s.textproto --no-evidence", code=code, says=says)


def shell(script):
    return {"command": ["sh", "-c", script.replace("$", "$$")]}


class Compose(ComposeTest):
    def test_keys(self):
        self.image(Layer().add("/seeded/file", "image"), Entrypoint=["false"], Env=["A=image", "B=image"])
        for name, text in ("e.env", "B=file\n"), ("secret", "hidden"), ("site/page", "bound"):
            (self.directory / name).parent.mkdir(exist_ok=True)
            (self.directory / name).write_text(text)
        (self.directory / "site/link").symlink_to("/etc/hostname")
        script = f"""echo variables $A $B $C ${{HOST:-none}} $(id -u) $(id -G) $PWD $(hostname) $(ulimit -n)
            echo files $(cat /run/secrets/s /c /site/page /site/link /seeded/file) $(ls /site/inner)
            for place in / /site /site/inner /ro /memory /seeded; do touch $place/new && echo writable $place; done
            for name in job alias linked named web apart; do grep -qw $name /etc/hosts && echo resolves $name; done
            echo replicas $(grep -cE ' web( |$)' /etc/hosts) $(wget -qO- 10.20.20.5/etc/hostname); cat; {SERVE}"""
        own = {"entrypoint": []}
        trace = self.compose({
            "db": own | shell(script) | {
                "environment": {"C": "$$C"}, "env_file": "e.env", "user": "app", "group_add": ["12"],
                "working_dir": "/tmp", "hostname": "inside", "ulimits": {"nofile": 99}, "secrets": ["s"],
                "configs": ["c"], "read_only": True, "tmpfs": "/memory",
                "volumes": ["./site:/site", "/site/inner", "./site:/ro:ro", "named:/seeded"],
                "depends_on": {"job": {"condition": "service_completed_successfully"},
                               "web": {"condition": "service_healthy"}},
                "ports": ["8080:80"], "links": ["fixed:linked"], "cap_drop": ["ALL"],
                "security_opt": ["no-new-privileges:true"]},
            "job": own | shell("sleep 7; echo done"),
            "web": own | shell(f"sleep 1; {SERVE}") | {
                "deploy": {"replicas": 2}, "healthcheck": {"test": "wget -qO- localhost/etc/group"}},
            "fixed": own | shell("exec httpd -f -p 10.20.20.5:80 -h /") | {
                "container_name": "named",
                "networks": {"default": {"aliases": ["alias"], "ipv4_address": "10.20.20.5"}}},
            "apart": own | shell("sleep 999") | {"networks": ["other"]}},
            'driver { command: "curl -sf localhost:8080/site/page && getent hosts apart" }',
            volumes={"named": {}}, networks={"other": {}}, secrets={"s": {"file": "secret"}},
            configs={"c": {"content": "given"}})
        self.assertRegex(trace, r"(?s)job log: done.*db runs: ")
        self.assertEqual(["variables image file $C none 70 70 12 /tmp inside 99", "files hiddengivenboundinside image",
                          *(f"writable {place}" for place in ("/site", "/site/inner", "/memory", "/seeded")),
                          *(f"resolves {name}" for name in ("job", "alias", "linked", "named", "web")),
                          "replicas 2 fixed"],
                         [line for line in self.logs(trace) if "Read-only" not in line])
        self.assertEqual(["link", "page"], sorted(path.name for path in (self.directory / "site").iterdir()))

    def test_all_faults_include_long_outages(self):
        self.image()
        self.compose({"web": {"entrypoint": []} | shell(SERVE)}, "all_faults: true",
                     'driver { command: "while :; do curl -sm 1 web/etc/group; sleep 1; done" endless: true }',
                     verb="run --runs 8", faults_ms=30000, says="with a long outage")

    def test_exits(self):
        self.image()
        for name, service, code, says in (
            ("a failure", shell("sleep 6; exit 1"), 1, "other exited with status 1"),
            ("a finished job", shell("sleep 6"), 0, "run passed"),
            ("too many replicas", shell(SERVE) | {"deploy": {"replicas": 100000000}}, 65, "has 100000000 replicas"),
            ("a server that ends", shell("timeout 2 httpd -f; true") | {"ports": ["81:80"]}, 1,
             "other exited with status 0"),
            ("a restart", shell("echo start $PAWL_START; [ $PAWL_START = 5 ] && sleep 99") | {"restart": "always"},
             0, r"1\.5\d+ other log: start 5"),
            ("too many restarts", shell("echo start $PAWL_START; false") | {"restart": "on-failure:2"}, 1,
             "printed: .*start 3\n"),
            ("a bad health check", shell(SERVE) | {"healthcheck": {"test": "echo refused; false"}}, 1,
             "other did not become ready.*its readiness check printed: refused"),
            ("a missing program", {"command": ["absent"]}, 65, "cannot run absent"),
            ("a missing user", shell("true") | {"user": "absent"}, 65, 'no user or group "absent"'),
        ):
            with self.subTest(name):
                self.compose({"db": shell(SERVE), "other": service}, ASKS, code=code, says=says, faults_ms=3000)
        self.compose({"db": shell(f"trap '' TERM; {SERVE}") | {"stop_grace_period": "1.5s"}}, ASKS,
                     'action { host: "db" }', says=r"1\.[56]\d+ db is killed, because it has ignored its stop signal")

    def test_refusals(self):
        self.image()
        for service, says in (({"network_mode": "host"}, "`network_mode` of db"),
                              ({"privileged": True}, "`privileged` of db"),
                              ({"cap_add": ["NET_ADMIN"], "pid": "host"},
                               r"`cap_add` of db \(NET_ADMIN\), `pid` of db"),
                              ({"volumes": ["/run/a.sock:/a.sock"]}, "a.sock is a socket"),
                              ({"volumes": ["outer:/v"]}, "`volumes.outer.external` of db"),
                              ({"volumes": ["own:/proc/v"]}, "nothing can be mounted at /proc/v"),
                              ({"build": ".", "image": "unbuilt"}, "docker compose build db"),
                              ({"misspelt": 1}, "compose: .*misspelt")):
            with self.subTest(says):
                self.compose({"db": shell(SERVE) | service}, ASKS, code=65, says=says,
                             volumes={"own": {}, "outer": {"external": True}})


class Antithesis(ComposeTest):
    def templates(self, commands, **options):
        layer = Layer()
        for name, script in commands.items():
            layer.add(f"/opt/antithesis/test/v1/{name}", f"#!/bin/sh\n{script}\n")
        save(self.directory / "images.tar", {"tiny": ([busybox()], {}), "client": ([busybox(), layer], {})})
        message = '{"antithesis_setup": {"status": "complete"}}'
        start = options.pop("start", f"sleep 8; touch /complete; echo '{message}' >> $ANTITHESIS_OUTPUT_DIR/sdk.jsonl")
        return self.compose({"db": shell(SERVE), "client": {"image": "client"} | shell(f"{start}; sleep inf")},
                            "all_faults: true", faults_ms=6000, **options)

    def test_commands_follow_the_rules(self):
        def driver(kind, condition):
            return (f"set -e; test -e /first; {condition}; touch /running/{kind}-$$ /ran-{kind};"
                    f" timeout 1 wget -qO /dev/null db/etc/group || true; sleep 1; rm /running/{kind}-$$")
        commands = {"first_a": "set -e; test -e /complete -a ! -e /first; sleep 2; mkdir /first /running",
                    "parallel_driver_a": driver(
                        "parallel", "test -z \"$(ls /running | grep -v parallel)\" -a ! -e /ran-singleton"),
                    "serial_driver_a": driver("serial", "test -z \"$(ls /running)\" -a ! -e /ran-singleton"),
                    "singleton_driver_a": driver("singleton", "test -z \"$(ls / | grep ran-)\""),
                    "anytime_a": "test -e /first", "helper_a": "false",
                    "eventually_a": "wget -qO /dev/null db/etc/group && ! ps | grep -q '_[d]river_'",
                    "finally_a": "test -z \"$(ls /running)\""}
        commands["first_b"] = commands["first_a"]
        output = self.templates({f"main/{name}": script for name, script in commands.items()} |
                                {"other/anytime_b": "test ! -e /first"}, verb="run --runs 40", says=CLEAN)
        for name in [*(f"main/{name}" for name in commands if name != "helper_a"), "other/anytime_b"]:
            self.assertRegex(output, f"{name} exits with 0: held in [1-9]")

    def test_verdicts(self):
        for commands, options, code, says in (
            ({"t/parallel_driver_a": "true", "t/finally_a": "echo order-7 is lost; false"}, {}, 1,
             "client ran t/finally_a, which exited with status 1.*order-7 is lost"),
            ({"t/parallel_driver_a": "true"}, {"start": "true"}, 1, "no program sent setup_complete"),
            ({"t/parallel_driver_a": "true", "t/first_a": "sleep inf"}, {}, 1, "t/first_a did not end"),
            ({"t/singleton_driver_a": "sleep inf"}, {}, 2, "t/singleton_driver_a was cut short"),
        ):
            with self.subTest(says):
                self.templates(commands, verb="run", code=code, says=says, **options)


class Applications(ImageTest):
    def setUp(self):
        super().setUp()
        del self.environment["PAWL_SIM_CHECK_NAMES"]

    def test_the_tutorial_as_an_unprivileged_user(self):
        shutil.copytree(EXAMPLES / "applications/compose", self.directory, dirs_exist_ok=True)
        user = {"user": "nobody", "group": "nogroup", "extra_groups": []} if os.getuid() == 0 else {}
        if user:
            subprocess.run(["chown", "-R", "nobody", self.directory], check=True)
            self.environment["HOME"] = str(self.directory)
        subprocess.run([sys.executable, "-B", "make_images.py"], cwd=self.directory, check=True, **user)
        self.sim("init compose.yaml", **user)
        scenario, web = self.directory / "compose.textproto", self.directory / "web.py"
        written = scenario.read_text()
        scenario.write_text(written + 'images: "images.tar"\n')
        self.sim("run compose.textproto", says=CLEAN, **user)
        own = re.search(r"(?s)```textproto\n(.*?)```", (ROOT / "docs/simulator/compose.md").read_text())[1]
        scenario.write_text(re.sub(r"(?m)^driver .*", own, written))
        output = self.sim("run compose.textproto --runs 50 --stop", code=1,
                          says='"no order is charged twice" is broken', **user)
        verdict, replay = re.search(r"(VIOLATION.*)\n  replay: \S+ (.*)", output).groups()
        self.sim(f"{replay} --quiet --no-evidence", code=1, says=re.escape(verdict), **user)
        web.write_text(web.read_text().replace("charges (id text)", "charges (id text primary key)"))
        self.sim("run compose.textproto --runs 20", says=CLEAN, **user)

    def test_the_compose_file_of_pawld(self):
        file = (ROOT / "real/deploy/Containerfile").read_text()
        keys = dict(re.findall(r"(?m)^([A-Z]+) (.*)", file))
        layer = Layer().add_packages("dash", "curl").add_user("pawl", 7420, keys["VOLUME"])
        layer.add(keys["VOLUME"], None, 0o700, 7420)
        pawld = pathlib.Path(SIM).with_name("pawld")
        libraries = re.findall(r"=> (/\S+)", subprocess.run(["ldd", pawld], capture_output=True, text=True).stdout)
        layer.add("/usr/bin/pawld", pawld.read_bytes())
        for library in map(pathlib.Path, libraries):
            layer.add(f"/usr/lib/{library.name}", library.read_bytes())
        compose = ROOT / "real/deploy/compose.yaml"
        save(self.directory / "images.tar", {re.search("image: (.*)", compose.read_text())[1]: ([layer], {
            "User": keys["USER"], "WorkingDir": keys["WORKDIR"], "Volumes": {keys["VOLUME"]: {}},
            "Entrypoint": json.loads(keys["ENTRYPOINT"]), "Cmd": json.loads(keys["CMD"])})})
        self.sim(f"init {compose}")
        with open(self.directory / "compose.textproto", "a") as scenario:
            scenario.write('images: "images.tar"\n')
        self.environment["PYTHONPATH"] = str(ROOT / "real/clients/python")
        self.sim("run compose.textproto --runs 10 --step-timeout 60",
                 says=r"(?s) 10 runs," + CLEAN + r".*checked [1-9]\d+ calls")


if __name__ == "__main__":
    main()
