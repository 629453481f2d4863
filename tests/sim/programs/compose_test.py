"""A Compose stack behaves as it does in Docker. Usage: compose_test.py PAWL_SIM [TEST...]"""

import gzip
import json
import pathlib
import re
import subprocess
import sys

sys.dont_write_bytecode = True
from containers_test import SERVE, ComposeTest, ImageTest, Layer, busybox, save, shell  # noqa: E402
from harness import main  # noqa: E402

# These runs wait for long, and each start of curl costs CPU time.
ASKS = 'driver { command: "while :; do curl -s -m 1 db/etc/group > /dev/null; sleep 3; done" endless: true }'
SETUP_COMPLETE = """echo '{"antithesis_setup": {"status": "complete"}}' >> $ANTITHESIS_OUTPUT_DIR/sdk.jsonl"""


def fault(kind, host, every=1000, lasts=200):
    return (f'fault {{ kind: {kind} aim: NOW hosts: "{host}" every_ms {{ min: {every} max: {every} }}'
            f" lasts_ms {{ min: {lasts} max: {lasts} }} }}")


class StackTest(ComposeTest):
    def setUp(self):
        super().setUp()
        self.image()

    def times(self, trace, pattern):
        return [round(float(time)) for time in re.findall(rf"(?m)^ *([\d.]+) {pattern}", trace)]


class Life(StackTest):
    def test_health_checks_keep_their_pace(self):
        awaits = shell("true") | {"depends_on": {"db": {"condition": "service_healthy"}}}
        for times, command, expected, code, says in (
            ({}, "true", [30], 0, "run passed"),
            ({"interval": "4s"}, "test -e /up", [4, 8, 12], 0, "run passed"),
            ({"interval": "4s", "retries": 2}, "test -e /up", [4, 8], 1, "db did not become ready before .* retries"),
            ({"interval": "9s", "start_period": "6s", "start_interval": "2s", "retries": 2}, "test -e /up",
             [2, 4, 6, 15], 0, "run passed"),
            ({"interval": "3s", "timeout": "2s"}, "test -e /up || sleep 99", [3, 8, 13], 0, "health check is killed"),
        ):
            with self.subTest(times):
                db = shell(f"sleep 10; touch /up; {SERVE}") | {"healthcheck": {"test": f"echo asks; {command}"} | times}
                trace = self.compose({"db": db, "job": awaits}, ASKS, code=code, says=says)
                self.assertEqual(expected, self.times(trace, "db readiness check: asks")[:len(expected)])

    def test_a_service_must_come_back(self):
        polls = "while wget -qO /dev/null db/etc/group; do sleep 0.5; done"
        locks = "mkdir /lock || { sleep 6; exit 1; }; exec sleep inf"
        listens = "mkdir /lock || { httpd -p 81; sleep 1; exit 1; }; exec httpd -f -p 81"
        for name, worker, victim, code, says in (
            ("gone", shell(polls), "db", 1, "worker is gone: it exited with status 0 after a fault"),
            ("gone despite on-failure", shell(polls) | {"restart": "on-failure"}, "db", 1, "worker is gone"),
            ("restarted", shell(polls) | {"restart": "always"}, "db", 0, "run passed"),
            ("a job that always ends", shell("sleep 7"), "db", 0, "run passed"),
            ("a periodic job", shell("sleep 1") | {"restart": "always"}, "db", 0, "run passed"),
            ("a slow periodic job", shell("sleep 7") | {"restart": "always"}, "db", 0, "run passed"),
            ("a silent loop", shell(locks) | {"restart": "always"}, "worker", 1, "worker kept exiting"),
            ("a loop with a port", shell(listens) | {"restart": "always", "ports": ["81:81"]}, "worker", 1,
             "worker kept exiting"),
        ):
            with self.subTest(name):
                self.compose({"db": shell(SERVE), "worker": worker | {"depends_on": ["db"]}}, ASKS,
                             fault("KILL_PROCESS", victim, every=2500, lasts=700), code=code, says=says, faults_ms=4000)

    def test_hooks(self):
        def hook(script, **more):
            return shell(script) | more

        db = shell("trap 'echo stopped; exit' TERM; httpd -p 80 -h /; sleep inf & wait") | {
            "post_start": [hook("sleep 1; echo first $(id -u) $PWD $V", user="app", working_dir="/tmp",
                                environment={"V": "v"}),
                           hook("(sleep 1; echo background) & echo second $(id -u)")],
            "pre_stop": [hook("sleep 2; echo leaving")]}
        trace = self.compose({"db": db}, ASKS, 'action { host: "db" }')
        start = ["first 70 /tmp v", "second 0", "background"]
        self.assertEqual([*start, "leaving", "stopped", *start[:2]], self.logs(trace)[:7])
        self.compose({"db": shell(SERVE) | {"post_start": [hook("echo no bucket; false")]}}, ASKS, code=1,
                     says="db ran the hook .*exited with status 1.*no bucket")


class Files(StackTest):
    def test_shared_directories(self):
        layer = Layer()
        for path in "/usr/bin/flock", *re.findall(r"/\S+", subprocess.getoutput("ldd /usr/bin/flock")):
            layer.add(path, pathlib.Path(path).read_bytes())
        self.image(layer.add("/v", owner=70).add("/v/seed", "image\n", owner=70))
        (self.directory / "bound/inner").mkdir(parents=True)
        (self.directory / "bound/inner/seed").write_text("real\n")
        write = ("echo new > /v/new; chown 5 /v/new; echo new > /b/inner/new; echo own > /b/own/file;"
                 f" (flock -x 9; sleep 3; echo late > /v/late) 9> /v/lock & {SERVE}")
        read = ("sleep 1; flock -x /v/lock cat /v/late; echo $(cat /v/seed /v/new /i/seed /i/new)"
                " $(stat -c %u /v /v/seed /v/new); touch /i/refused; exec sleep inf")
        services = {"db": shell(write) | {"volumes": ["own:/v", "./bound:/b", "/b/own"]},
                    "reader": shell(read) | {"volumes": ["own:/v", "./bound/inner:/i:ro"], "depends_on": ["db"]}}
        trace = self.compose(services, ASKS, fault("CRASH", "db"), volumes={"own": {}}, faults_ms=1500)
        self.assertEqual(["late", "image new real new 70 70 5", "touch: /i/refused: Read-only file system"],
                         self.logs(trace, "reader"))
        self.assertEqual(["seed"], [path.name for path in (self.directory / "bound/inner").iterdir()])
        self.compose(services, ASKS, volumes={"own": {}}, verb="run --runs 1",
                     says="the volume own is shared, so no disk fault or power cut affects it")

    def test_what_a_shared_directory_cannot_carry(self):
        for first, second, says in (("mkfifo /v/pipe", "true", "cannot contain a named pipe"),
                                    ("ln -s /v/socket /dev/log; syslogd -O /dev/null",
                                     "ln -s /v/socket /dev/log; logger a", "is a socket of another host")):
            with self.subTest(says):
                self.compose({"db": shell(f"{first}; {SERVE}") | {"volumes": ["own:/v"]},
                              "other": shell(f"sleep 1; {second}; sleep inf") | {"volumes": ["own:/v"]}},
                             ASKS, volumes={"own": {}}, code=65, says=says)

    def test_data_outside_volumes(self):
        self.image(Layer().add("/srv/store").add("/run"))
        line = 'server { hosts: "db" directories: ["/srv/store"] }'
        syncs = "mkdir -p /srv/store/a/b; echo 1 > /srv/store/a/b/log; sync /srv/store/a/b/log"
        for name, script, blocks, code, says in (
            ("synced", syncs, fault("CRASH", "db"), 2, "db syncs files in /srv/store, .*" + re.escape(line)),
            ("made a volume", syncs, fault("CRASH", "db") + line, 0, "PASS"),
            ("no power cuts", syncs, fault("KILL_PROCESS", "db"), 0, "PASS"),
            ("never synced", "echo 1 > /srv/store/log", fault("CRASH", "db"), 0, "PASS"),
            ("a lock file", "echo 1 > /run/db; sync /run/db", fault("CRASH", "db"), 0, "PASS"),
        ):
            with self.subTest(name):
                self.compose({"db": shell(f"{script}; {SERVE}")}, ASKS, blocks, verb="run --runs 1", code=code,
                             says=says, faults_ms=2000)
        self.compose({"db": shell(f"{syncs}; {SERVE}")}, ASKS, verb="run --runs 1")
        self.sim("init compose.yaml")
        self.assertIn(line, (self.directory / "compose.textproto").read_text())


class Volumes(StackTest):
    def test_a_service_that_others_wait_for_starts_on_its_used_volume(self):
        counts = "echo >> /state/starts; echo start $(wc -l < /state/starts)"
        stops = f"{counts}; trap 'exit 0' TERM; httpd -p 80 -h /; while :; do sleep 99 & wait; done"
        synced = "mix { synced_percent: 100 }"
        for name, script, dependencies, mix, seed, starts in (
            ("a later seed", stops, ["db"], synced, 2, 2),
            ("from the cache", stops, ["db"], synced, 4, 2),
            ("the first seed", stops, ["db"], synced, 1, 1),
            ("faults may strike the start", stops, ["db"], "", 2, 1),
            ("nobody waits", stops, [], synced, 2, 1),
            ("it ignores the signal", f"{counts}; {SERVE}", ["db"], synced, 2, 1),
            ("it calls another", f"wget job & {stops}", ["db"], synced, 2, 1),
        ):
            with self.subTest(name):
                job = shell(counts) | {"volumes": ["job:/state"], "depends_on": dependencies}
                trace = self.compose({"db": shell(script) | {"volumes": ["db:/state"]}, "job": job}, ASKS, mix,
                                     verb=f"replay --seed {seed}", volumes={"db": {}, "job": {}})
                self.assertIn(f"start {starts}", self.logs(trace))
                self.assertEqual(["start 1"], self.logs(trace, "job"))

    def test_a_worker_changes_from_a_new_volume_to_a_used_one(self):
        # The large file has another name in each.
        script = ("[ -e /state/made ] || head -c 300000 /dev/zero > /state/$(date +%s); touch /state/made;"
                  "trap 'exit 0' TERM; httpd -p 80 -h /; while :; do sleep 99 & wait; done")
        self.compose({"db": shell(script) | {"volumes": ["db:/state"]}, "job": shell("true") | {"depends_on": ["db"]}},
                     ASKS, "mix { synced_percent: 100 }", verb="run --runs 2 --rerun-every 0", volumes={"db": {}})


class Runtime(StackTest):
    def test_what_entry_points_expect(self):
        script = """echo ids $$ $PPID $(cat /proc/1/comm) $(ulimit -n) $(ls /.dockerenv) $(cat /sys/fs/cgroup/cpu.max)
            kill 1; kill -9 1; (sleep 1 & echo $! > /orphan); echo parent $(cut -d' ' -f4 /proc/$(cat /orphan)/stat)
            echo chroot $(chroot / id -u) $(chroot /tmp true 2> /dev/null || echo refused)
            echo names $(hostname -f) $(grep -E 'extra|gateway' /etc/hosts) $(grep -o 'shop-db-1' /etc/hosts)
            echo resolver $(cat /etc/resolv.conf) $TERM $(timeout 1 cat || echo waits)
            trap 'echo got a signal' USR1; httpd -p 80 -h /; touch /up; while :; do sleep 1 & wait; done"""
        trace = self.compose({"db": shell(script) | {
            "tty": True, "domainname": "example.test", "dns": "192.0.2.1", "dns_search": ["a.test"],
            "dns_opt": ["ndots:2"], "extra_hosts": ["extra:192.0.2.7", "gateway:host-gateway"],
            "healthcheck": {"test": "test -e /up && kill -USR1 1", "interval": "3s"}}}, ASKS, name="shop")
        self.assertEqual(["ids 1 0 sh 1048576 /.dockerenv max 100000", "parent 1", "chroot 0 refused",
                          "names db.example.test 192.0.2.7 extra 10.0.0.254 gateway shop-db-1",
                          "resolver nameserver 192.0.2.1 search a.test options ndots:2 xterm waits", "got a signal"],
                         [line for line in self.logs(trace) if line != "Terminated"][:6])

    def test_only_a_handler_or_an_init_takes_the_stop_signal(self):
        for fields, says in ({}, "db is killed, because it has ignored"), ({"init": True}, "db was killed by SIGTERM"):
            self.compose({"db": shell(SERVE) | fields}, ASKS, 'action { host: "db" }', says=says)

    def test_fixed_addresses(self):
        for subnet in "10.0.0", "172.28.0":
            def service(number):
                return shell(f"hostname -i > /own; ip -o -4 addr show eth0 >> /own; {SERVE}") | (
                    {"networks": {"default": {"ipv4_address": f"{subnet}.{number}"}}} if number else {})

            checks = " && ".join(
                [f"test $(curl -s {target}/etc/hostname) = {name}"
                 for target, name in ("a a".split(), "b b".split(), "c c".split(), (f"{subnet}.3", "a"))] +
                [f"test $(curl -s a/own | grep -cF {subnet}.3) = 2", "curl -s $(curl -s c/own | head -1)/etc/hostname"])
            self.compose({"a": service(3), "b": service(4), "c": service(0)},
                         f"driver {{ command: {json.dumps(checks)} }}", says="c1 log: c\n",
                         networks={"default": {"ipam": {"config": [{"subnet": f"{subnet}.0/24"}]}}})


class Templates(ComposeTest):
    def serving_client(self, commands, *blocks, start="", **options):
        layer = Layer()
        for name, script in commands.items():
            layer.add(f"/opt/antithesis/test/v1/t/{name}", f"#!/bin/sh\n{script}\n")
        self.image(layer)
        return self.compose({"db": shell(f"{SETUP_COMPLETE}; {start} {SERVE}")}, *blocks, faults_ms=6000, **options)

    def test_commands_under_kills(self):
        kills = fault("KILL_PROCESS", "db", every=2000)
        for commands, code, says in (
            ({"parallel_driver_a": "sleep 3", "finally_a": "false"}, 2, 'finally_a exits with 0" was never reached'),
            ({"singleton_driver_a": "mkdir /once && sleep 4"}, 2, 'singleton_driver_a exits with 0" was never reached'),
            ({"parallel_driver_a": "sleep 3", "eventually_a": "true"}, 0, "eventually_a exits with 0: held in 2"),
        ):
            with self.subTest(says):
                self.serving_client(commands, kills, verb="run --runs 2", code=code, says=says)

    def test_a_first_command_leaves_the_workload_in_the_background(self):
        hit = json.dumps({"antithesis_assert": {"message": "works", "assert_type": "always", "hit": True,
                                                "condition": False}})
        first = f"(sleep 4; echo '{hit}' >> $ANTITHESIS_OUTPUT_DIR/sdk.jsonl) &"
        self.serving_client({"first_a": first}, code=1, says='db failed the assertion "works"')
        self.serving_client({"first_a": "true"}, code=2, says="no assertion judges the run")

    def test_services_without_a_driver(self):
        self.serving_client({}, start="(sleep 5; echo still runs) &", says="db log: still runs")

    def test_faults_stop_on_request(self):
        self.image(Layer().add("/opt/antithesis/test/v1/t/singleton_driver_a", """#!/bin/sh
            while timeout 1 wget -qO /dev/null other/etc/group; do sleep 0.1; done
            $ANTITHESIS_STOP_FAULTS soon && exit 1
            $ANTITHESIS_STOP_FAULTS 5; sleep 1
            for second in 1 2 3; do timeout 1 wget -qO /dev/null other/etc/group || exit 1; sleep 1; done
            echo was quiet; sleep 10"""), archive="client.tar")
        save(self.directory / "images.tar", {"plain": ([busybox()], {})})
        for kind in "CRASH", "KILL_PROCESS", "PARTITION", "PAUSE":
            with self.subTest(kind):
                self.compose({"client": shell(f"{SETUP_COMPLETE}; sleep inf"),
                              "other": shell(SERVE) | {"image": "plain"}},
                             'images: "client.tar"', fault(kind, "other", every=500, lasts=4000), faults_ms=12000,
                             says=r"(?s)client log: was quiet.*FAULT")


class Init(StackTest):
    def written(self, services, **top):
        (self.directory / "compose.textproto").unlink(missing_ok=True)
        services = {name: {"image": "absent"} | fields for name, fields in services.items()}
        (self.directory / "compose.yaml").write_text(json.dumps({"services": services, **top}))
        self.sim("init compose.yaml")
        return (self.directory / "compose.textproto").read_text()

    def test_logins(self):
        (self.directory / "password.txt").write_text("hidden\n")
        for port, fields, client in (
            (5432, {"environment": {"POSTGRES_USER": "shop", "POSTGRES_PASSWORD": "a b"}},
             "postgres --user shop --password 'a b'\" servers: [\"db\"] }"),
            (5432, {"environment": {"POSTGRES_PASSWORD_FILE": "/run/secrets/s"}, "secrets": ["s"]},
             r'postgres --user postgres --password \"$(cat password.txt)\"" servers: ["db"] files: ["password.txt"]'),
            (3306, {"environment": {"MYSQL_ROOT_PASSWORD": "r"}}, "mysql --password r"),
            (3306, {"environment": {"MARIADB_USER": "u", "MARIADB_PASSWORD": "p", "MARIADB_DATABASE": "d"}},
             "mysql --user u --password p --database d"),
            (6379, {"command": "redis-server --requirepass p"}, "redis --password p"),
            (6379, {}, 'redis" servers'),
        ):
            with self.subTest(client):
                self.assertIn(f'client: "{client}', self.written({"db": {"ports": [f"{port}:{port}"]} | fields},
                                                                 secrets={"s": {"file": "password.txt"}}))

    def test_the_load_starts_no_process_for_a_request(self):
        self.image(Layer().add("/index.html", "page"))
        self.written({name: shell(SERVE) | {"image": "tiny", "ports": [f"{port}:80"]}
                      for name, port in (("a", 8080), ("b", 8081))})
        trace = self.sim("replay compose.textproto --holds 0")
        for host in "a", "b":
            self.assertGreater(len(re.findall(rf"c1 -> {host}: .*GET / ", trace)), 5)
        self.assertLess(len(re.findall(r"c1 call: execve", trace)), 4)

    def test_test_templates_need_no_driver(self):
        self.image(Layer().add("/opt/antithesis/test/v1/t/parallel_driver_a", "#!/bin/sh\n"))
        scenario = self.written({"db": shell(f"{SETUP_COMPLETE}; {SERVE}") | {"image": "tiny", "ports": ["80:80"]}})
        self.assertNotIn("driver {", scenario)
        self.sim("run compose.textproto --runs 2", says="PASS")


class Names(ImageTest):
    def run_image(self, image, archive, **options):
        self.scenario(f'images: "{archive}" server {{ hosts: "db" image: "{image}" command: "{SERVE}" }}', ASKS,
                      faults_ms=100)
        return self.sim("run s.textproto --runs 1 --no-evidence --rerun-every 0", **options)

    def test_names_and_archives(self):
        digest = "@sha256:" + "0" * 64
        other = ([busybox()], {"Entrypoint": ["false"], "User": "absent"})
        save(self.directory / "a.tar", {"localhost/built:old": other, "localhost/built": ([busybox()], {}),
                                        "docker.io/library/pulled:1": ([busybox()], {})})
        (self.directory / "a.tar.gz").write_bytes(gzip.compress((self.directory / "a.tar").read_bytes(), 1))
        subprocess.run(["skopeo", "copy", "--insecure-policy", "-q", "docker-archive:a.tar:@1", "oci:buildx:latest"],
                       cwd=self.directory, check=True)
        index = json.loads((self.directory / "buildx/index.json").read_text())
        index["manifests"][0]["annotations"]["io.containerd.image.name"] = "docker.io/library/built:latest"
        (self.directory / "buildx/index.json").write_text(json.dumps(index))
        subprocess.run(["tar", "-czf", "buildx.tgz", "-C", "buildx", "."], cwd=self.directory, check=True)
        for image, archive in (("built", "a.tar"), ("built", "a.tar.gz"), ("pulled:1" + digest, "a.tar"),
                               ("docker.io/pulled:1", "a.tar"), ("built", "buildx"), ("built", "buildx.tgz"),
                               ("built@" + index["manifests"][0]["digest"], "buildx")):
            with self.subTest(image=image, archive=archive):
                self.assertNotIn("registry", self.run_image(image, archive))

    def test_an_unreadable_archive_leads_to_no_registry(self):
        self.image(archive="registry.tar")
        whole = (self.directory / "registry.tar").read_bytes()
        subprocess.run(["tar", "-xf", "registry.tar", "manifest.json"], cwd=self.directory, check=True)
        subprocess.run(["tar", "-cf", "bare.tar", "manifest.json"], cwd=self.directory, check=True)
        for content in b"", b"text\n", whole[:len(whole) // 2], (self.directory / "bare.tar").read_bytes():
            (self.directory / "bad.tar").write_bytes(content)
            self.assertNotIn("registry", self.run_image("tiny:latest", "bad.tar", code=65, says="bad.tar"))


if __name__ == "__main__":
    main()
