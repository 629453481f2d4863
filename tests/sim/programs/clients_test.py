"""Workloads and clients for real servers, and `pawl-sim init`. Usage: clients_test.py PAWL_SIM [TEST...]"""

import json
import pathlib
import re
import shlex
import shutil
import subprocess
import sys

sys.dont_write_bytecode = True

from harness import EXAMPLES, HERE, PYTHON, READY_SCENARIOS, SHIPPED_CLIENTS, SIM, SimTest, main  # noqa: E402

PASSES = " 0 violations, 0 unknown"
SHORT = "span { warmup_ms: 200 faults_ms: 1500 }"
BRIEF = "span { warmup_ms: 0 faults_ms: 600 }"
KILLS = "fault { kind: KILL_PROCESS every_ms { min: 500 max: 1000 } lasts_ms { min: 20 max: 100 } }"
RESETS = "fault { kind: RESET every_ms { min: 20 max: 60 } lasts_ms { min: 1 max: 1 } }"
POSTGRES = "/usr/lib/postgresql/*/bin"
URL = "POST http://{server}:8000"
HTTP_TEMPLATES = {
    "register": {"read": URL + "/read/{key}", "write": URL + '/write/{key} {"value": "{value}"}'},
    "set": {"add": URL + "/add {value}", "read": URL + "/list"},
    "counter": {"add": URL + "/add {value}", "read": URL + "/sum"},
    "unique-ids": {"generate": URL + "/generate"},
    "queue": {"enqueue": URL + "/add {value}", "dequeue": URL + "/dequeue"},
}
HTTP_TEMPLATES["cas-register"] = HTTP_TEMPLATES["register"] | {"cas": URL + '/cas/{key}/{from} {"value": "{to}"}'}
HTTP_TEMPLATES["delete-register"] = HTTP_TEMPLATES["register"] | {"delete": URL + "/delete/{key}"}


def server(command, fields=""):
    return f'server {{ hosts: "db" command: {json.dumps("exec " + command)} local_clients: true {fields} }}'


def small_store(kind):
    return server(f"{shlex.join(PYTHON)} small_stores.py {kind}", f'files: "{HERE}/small_stores.py"')


def driver(workload, client, fields=""):
    if client == "http":
        client += "".join(f" --{name} {shlex.quote(text)}" for name, text in HTTP_TEMPLATES[workload].items())
    if client == "s3":
        client += " --access-key minioadmin --secret-key minioadmin"
    return f'driver {{ workload: "{workload}" client: {json.dumps(client)} {fields} }}'


def python_client(body):
    """`body` handles the operation `op`."""
    return shlex.join([*PYTHON, "-uc", f"import json, sys, time\nfor op in map(json.loads, sys.stdin): {body}"])


def workloads_of(client):
    [source] = SHIPPED_CLIENTS.glob(f"{client}_client.*")
    return re.search(" Workloads: (.*)", source.read_text())[1].split()


class ClientsTest(SimTest):
    def setUp(self):
        super().setUp()
        self.environment["PATH"] = f"{pathlib.Path(SIM).parent}:{self.environment['PATH']}"
        self.environment["PYTHONPATH"] = str(HERE.parents[2] / "real/clients/python")
        del self.environment["PAWL_SIM_CHECK_NAMES"]

    def scenario(self, *blocks, flags="", code=0, says=PASSES):
        (self.directory / "s.textproto").write_text("\n".join(['title: "test"', *blocks]))
        return self.sim(f"run s.textproto --no-evidence --stop --rerun-every 0 --step-timeout 120 {flags}", code=code,
                        says=says)

    def compile(self, source):
        """As the manual says. Returns the name of the program."""
        name = pathlib.Path(source).stem
        subprocess.run(["c++", "-std=c++23", "-I", HERE.parents[2], source, "-o", name], cwd=self.directory, check=True)
        return name

    def edit(self, name, old, new):
        text = (self.directory / name).read_text()
        self.assertIn(old, text)
        (self.directory / name).write_text(text.replace(old, new))


class Quick(ClientsTest):
    def test_init_tries_a_server_and_gives_it_a_client(self):
        shutil.copy(HERE / "small_stores.py", self.directory)
        command = [*PYTHON, "small_stores.py", "memcached"]
        self.sim("init store", command, says="ports: 8000\ndata files: /data/started\n")
        self.edit("store.textproto", '"python3 ', f'"{shlex.join(PYTHON)} ')
        self.sim("run store.textproto --nemesis reset --time-limit 1 --rerun-every 1", says=PASSES)
        self.fails("store.textproto --nemesis crash --runs 20 --time-limit 4", (), "not linearizable.* c[123] ")
        before = (self.directory / "store.textproto").read_text()
        self.sim("init store", command, 73, "store.textproto exists already")
        self.assertEqual(before, (self.directory / "store.textproto").read_text())

    def test_init_finds_the_modules_beside_a_script(self):
        shutil.copy(HERE / "small_stores.py", self.directory)
        (self.directory / "parts").mkdir()
        for name, text in (("app.py", "import os, settings\n"), ("parts/__init__.py", ""), ("unused.py", ""),
                           ("settings.py", "from parts import *\nimport runpy  # It loads small_stores.\n"
                                           "runpy.run_module('small_stores', run_name='__main__')\n")):
            (self.directory / name).write_text(text)
        self.sim("init app", [*PYTHON, "app.py", "memcached"], says="ports: 8000")
        self.assertIn('files: ["app.py", "parts", "settings.py", "small_stores.py"]',
                      (self.directory / "app.textproto").read_text())
        (self.directory / "app.py").write_text("open('unused.py')\n")
        self.sim("init other", [*PYTHON, "app.py"], 65, "only the scenario's `files`, which would be: app.py")

    def test_init_writes_a_cluster(self):
        shutil.copy(HERE / "small_stores.py", self.directory)
        (self.directory / "peers.conf").write_text("$INDEX of $PEERS\n")
        script = f'echo "$0" $(cat "$1"); exec {shlex.join(PYTHON)} "$2" memcached'
        self.sim("init three --hosts 3 --peer '$INDEX=$HOST:7'",
                 ["sh", "-c", script, '$HOST/$PEERS `"$HOME', "peers.conf", "small_stores.py"], says="ports: 8000")
        self.sim("replay three.textproto --nemesis none --stop-at-step 60", code=2,
                 says=re.escape('n2 log: n2/1=n1:7,2=n2:7,3=n3:7 `"$HOME 2 of 1=n1:7,2=n2:7,3=n3:7'))

    def test_init_refuses_what_cannot_work(self):
        for flags, command, code, says in (
                ("", (), 64, "give the server's command"),
                ("oracle", (), 64, "name one of: .*postgresql"),
                ("etcd --hosts 5", (), 64, "give the server's command"),
                ("--hosts 0", ["true"], 64, "--hosts"),
                ("--hosts 3 --peer db:7", ["true"], 65, "peer: give the address of one host"),
                ("", ["no-such-server"], 64, "not found in PATH"),
                ("--client postgress", ["true"], 64, "neither a program nor one of: .*postgres"),
                ("--client etcd --workload bank", ["true"], 64, "the etcd client has no workload bank"),
                ("--client http", ["true"], 64, "http needs a request for each operation"),
                ("", ["true"], 65, "must stay in the foreground"),
                ("", ["sh", "-c", "echo no licence; exit 3"], 65, "exited with status 3; it last printed: no licence"),
                ("", ["sleep", "100"], 65, "listened on no TCP port")):
            with self.subTest(says):
                self.sim(f"init {flags}", command, code, says)
                self.assertEqual([self.scratch], list(self.directory.iterdir()))

    def test_a_first_scenario_or_command_with_a_mistake_is_explained(self):
        blocks = server("true") + " " + driver("set", "redis")
        for text in (blocks, "span { recover_timeouts: 20 } " + blocks, "timeout_ms: 2000 " + blocks):
            with self.subTest(text):
                (self.directory / "s.textproto").write_text(text)
                self.sim("run s.textproto", code=65, says="missing required fields: title")
        self.sim("run --workload lin-kv python3 kv.py", code=65, says="put a node's command after `--`")

    def test_init_writes_each_example_with_its_files(self):
        for scenario in READY_SCENARIOS:
            written = re.findall("wrote (.*)", self.sim(f"init {scenario.stem}"))
            lists = re.findall(r'(?:files|templates): (\[.*?]|".*?")', scenario.read_text())
            named = re.findall('"([^"]*)"', " ".join(lists))
            # The user installs the packages of Node.
            self.assertEqual({scenario.name, *named} - {"node_modules"}, set(written))
            for name in written:
                self.assertEqual((scenario.parent / name).read_text(), (self.directory / name).read_text())
                (self.directory / name).unlink()

    def test_a_faulty_client_is_not_the_servers_violation(self):
        for body, code, says in (
                ("print('done')", 65, "client of c1 is at fault: .* is not a JSON object: done"),
                ("print('{\"type\": \"ok\"}')", 65, 'client of c1 is at fault: .* lacks a "value"'),
                ("print('{\"type\": \"ok\", \"value\": 7}')", 65, "at fault: .* the string that was written"),
                ("print('{\"type\": \"fail\"}\\nretrying')", 65, "answers no operation; .*: retrying"),
                ("sys.exit('no such module')", 65, "has never answered.* no such module"),
                ("print('{\"type\": \"fail\", \"error\": \"no login\"}')", 2, "no operation succeeded.* no login")):
            with self.subTest(body):
                self.scenario(small_store("http"), driver("register", python_client(body), "count: 1"),
                              "timeout_ms: 100", code=code, says=says)

    def test_silence_and_an_exit_are_unknown_outcomes(self):
        ask = ("import http.client as h, os; c = h.HTTPConnection('db', 8000); c.request('POST', '/generate'); "
               "n = int(c.getresponse().read()); n == 2 and time.sleep(99); n == 4 and os._exit(9); "
               "print(json.dumps({'type': 'ok', 'value': n}))")
        (self.directory / "s.textproto").write_text("\n".join([
            'title: "test"', small_store("http"), SHORT,
            driver("unique-ids", python_client(ask), "count: 1 timeout_ms: 400")]))
        self.sim("replay s.textproto --history h.edn", says="is killed, because it has not answered in time")
        outcomes = re.findall(r":type :(ok|info|fail)", (self.directory / "h.edn").read_text())
        self.assertEqual(["ok", "ok", "info", "ok", "info", "ok"], outcomes[:6])

    def test_deletes_must_take_effect(self):
        client = driver("delete-register", "http", "count: 1 interval_ms: 20")
        self.scenario(small_store("http"), client, BRIEF)
        self.scenario(small_store("http"), client.replace("/delete/", "/delete/other"), BRIEF, code=1,
                      says="not linearizable")

    def test_the_http_client_takes_values_out_of_json(self):
        for path, code, says in ("rows.0?.value", 0, PASSES), ("rows.0?.valeu", 65, "at fault.* no valeu in"):
            client = driver("register", "http", "count: 1")
            client = client.replace("/read/{key}'", f"/rows/{{key}}' --read-json {path}")
            self.scenario(small_store("http"), client, BRIEF, code=code, says=says)

    def test_a_file_of_the_block_replaces_a_compiled_client(self):
        answers = """import sys\nfor _ in sys.stdin: print('{"type": "fail", "error": "my own"}', flush=True)"""
        for name in "redis_client", "redis_client.py":
            with self.subTest(name):
                (self.directory / name).write_text(f"#!{sys.executable} -S\n{answers}")
                (self.directory / name).chmod(0o755)
                self.scenario(server("redis-server"), driver("set", "redis", f'count: 1 files: "{name}"'), BRIEF,
                              code=2, says="the last error: my own")

    def test_a_large_set_is_read_rarely_and_after_each_recovery(self):
        (self.directory / "s.textproto").write_text("\n".join([
            'title: "test"', server("redis-server --appendonly yes --appendfsync always"),
            driver("set", "redis", "count: 1 interval_ms: 5 bulk_mb: 0"), "span { warmup_ms: 0 faults_ms: 3000 }",
            "fault { kind: KILL_PROCESS aim: NOW every_ms { min: 900 max: 900 } lasts_ms { min: 20 max: 20 } }"]))
        self.sim("replay s.textproto --history h.edn --holds 0 --quiet", says="passed|hash")
        ends = re.findall(r":type :(ok|info|fail), :f :(\w+)", (self.directory / "h.edn").read_text())
        self.assertLess(ends.count(("ok", "read")) * 5, ends.count(("ok", "add")))
        recoveries = [at for at in range(1, len(ends) - 1) if ends[at - 1][0] != "ok" and ends[at][0] == "ok"]
        self.assertEqual({"read"}, {ends[at + 1][1] for at in recoveries[:2]})

    def test_mistakes_in_a_driver_block_are_named(self):
        for block, says in (
                ('driver { workload: "sett" client: "etcd" }', "no workload .*the workloads are: register"),
                ('driver { workload: "set" }', "needs a client: a command, or one of .*redis"),
                ('driver { client: "etcd" }', "name a workload"),
                ('driver { command: "true" interval_ms: 5 }', "do not apply beside a command"),
                ("driver { count: 2 }", "a workload and a client, or a command"),
                (driver("set", "etcd", 'level: "serializable"'), "level applies only to list-append"),
                (driver("list-append", "true", 'level: "strong"'), "no consistency model 'strong'"),
                (driver("set", "etcd", 'servers: "c1"'), 'no server has the host "c1"'),
                (driver("lock", "etcd", 'replicas: "db"'), "the lock workload takes no replicas"),
                (driver("set", "etcd", 'replicas: "db"'), "no server is left for the writes"),
                (driver("set", "etcd", "interval_ms: 0"), "between 1 and 60000"),
                (driver("set", "etcd") + driver("set", "etcd"), "a run has one history")):
            with self.subTest(says):
                self.scenario(server("true"), block, code=65, says=says)

    def test_a_missing_library_is_one_line(self):
        del self.environment["PYTHONPATH"]
        output = self.scenario(server("true"), driver("set", "pawl"), code=65, says="install pawl's Python library")
        self.assertEqual(1, len(output.splitlines()))

    def test_postgresql_from_its_command(self):
        # Debian has neither postgres nor initdb in these directories.
        self.environment["PATH"] = "/usr/bin:/bin"
        self.sim("init --client postgres", ["postgres", "-D", "db"], says="ports: 5432")
        self.edit("postgres.textproto", 'client: "postgres"', 'client: "postgres --isolation read-committed"')
        self.fails("postgres.textproto --nemesis none --runs 5 --time-limit 2 --step-timeout 120", (),
                   "not serializable")


class Shipped(ClientsTest):
    """Each shipped client, against one server."""

    def servers(self):
        mariadb = re.search(r"(?s)server {.*?\n}", (EXAMPLES / "servers/mariadb.textproto").read_text())[0]
        zookeeper = re.search(r'(?s)command: ".*?Main', (EXAMPLES / "clusters/zookeeper.textproto").read_text())[0]
        (self.directory / "zoo.cfg").write_text("dataDir=/data\nclientPort=2181\nadmin.enableServer=false\n")
        return {
            "http": small_store("http"),
            "redis": server("redis-server --appendonly yes --appendfsync always"),
            "etcd": server("etcd", "ready { log: 'ready to serve client requests' }"),
            "pawl": server("pawld", "ready { log: 'node is ready' }"),
            "postgres": server(f"{POSTGRES}/postgres -D pg -k /tmp", f'prepare: "{POSTGRES}/initdb -N -A trust pg"'),
            "mysql": mariadb,
            "mongodb": server("mongod --dbpath ."),
            "nats": server("/usr/sbin/nats-server --jetstream --store_dir /data"),
            "s3": re.search(r"(?s)server {.*?\n}", (EXAMPLES / "findings/survey/minio.textproto").read_text())[0],
            "zookeeper": f'server {{ hosts: "db" {zookeeper} ./zoo.cfg" files: "zoo.cfg" }}',
        }

    def test_every_workload_passes(self):
        for client, block in self.servers().items():
            for workload in workloads_of(client):
                with self.subTest(client=client, workload=workload):
                    self.scenario(block, driver(workload, client), SHORT)

    def test_only_a_client_that_takes_unknown_for_failed_raises_an_alarm(self):
        shutil.copy(SHIPPED_CLIENTS / "client_loop.py", self.directory)
        self.edit("client_loop.py", '"fail" if is_certain else "unknown"', '"fail"')
        header = self.directory / SHIPPED_CLIENTS.relative_to(HERE.parents[2]) / "client_loop.h"
        header.parent.mkdir(parents=True)
        shutil.copy(SHIPPED_CLIENTS / header.name, header)
        self.edit(header, 'is_certain ? "fail" : "unknown"', '"fail"')
        for client, block in self.servers().items():
            changed = "client_loop.py"
            if (source := SHIPPED_CLIENTS / f"{client}_client.cc").exists():
                changed = self.compile(shutil.copy(source, self.directory))
            # Slow syncs keep the calls open. pawl's library repeats a call until its time is over.
            faults = [SHORT, "disk { sync_us { min: 10000 max: 20000 } }", RESETS]
            if client in ("pawl", "http", "nats"):
                faults = [SHORT, "network { delay_us { min: 5000 max: 10000 } }",
                          "fault { kind: PAUSE every_ms { min: 200 max: 400 } lasts_ms { min: 700 max: 900 } }"]
            fields = "interval_ms: 20 timeout_ms: 600 bulk_mb: 0"
            workload, says = ("register", "not linearizable") if client == "s3" else ("set", "not valid")
            with self.subTest(client):
                found = self.scenario(block, driver(workload, client, fields + f' files: "{changed}"'), *faults,
                                      flags="--runs 10 --oracles-off deterministic", code=1, says=says)
                seed = re.search(r"VIOLATION seed (\d+)", found)[1]
                self.scenario(block, driver(workload, client, fields), *faults, flags=f"--seed {seed}")


class Verdicts(ClientsTest):
    def test_every_workload_notices_lost_data(self):
        for workload in workloads_of("redis"):
            with self.subTest(workload):
                self.scenario(server("redis-server --save ''"), driver(workload, "redis"), SHORT, KILLS,
                              flags="--runs 10 --oracles-off deterministic", code=1,
                              says="not (valid|linearizable|serializable)|fencing token|lost write|succeeded before"
                                   "|final polls")

    def test_the_mistakes_of_a_changed_client_are_noticed(self):
        rows = (("lock", "'nx', ", "", "the lock has two holders"),
                ("register", 'own_register(), field("value")}', 'own_register(), field("value").substr(0, 9)}',
                 "never written"),
                ("kafka", '"0-" + word_of(offset)', '"(0-" + word_of(offset)', "not valid"))
        shutil.copy(SHIPPED_CLIENTS / "redis_client.cc", self.directory)
        for _, right, wrong, _ in rows:
            self.edit("redis_client.cc", right, wrong)
        self.compile("redis_client.cc")
        for workload, _, _, says in rows:
            with self.subTest(workload):
                self.scenario(server("redis-server"), driver(workload, "redis", 'files: "redis_client"'), SHORT, code=1,
                              says=says)

    def test_bulk_data_makes_redis_rewrite_its_log(self):
        self.scenario(server("redis-server --appendonly yes"), driver("set", "redis", "bulk_mb: 70"),
                      "span { faults_ms: 4000 }", flags="--keep kept")
        self.assertIn("rewrite finished successfully", (self.directory / "kept/seed-1/db.log").read_text())

    def test_the_etcd_client_compacts(self):
        self.scenario(server("etcd", "ready { log: 'ready to serve client requests' }"), driver("register", "etcd"),
                      SHORT, flags="--keep kept")
        self.assertIn("finished scheduled compaction", (self.directory / "kept/seed-1/db.log").read_text())

    def test_redis_needs_appendfsync_always(self):
        self.sim("init redis")
        self.passes("redis.textproto --runs 10", ())
        self.edit("redis.textproto", "--appendfsync always\"", "--appendfsync everysec\"")
        self.fails("redis.textproto --runs 10", (), "is lost")

    def test_redis_cluster(self):
        self.scenario(
            'server { hosts: ["n1", "n2", "n3"] command: "exec redis-server --cluster-enabled yes'
            ' --protected-mode no --appendonly yes --appendfsync always" }',
            'setup { command: "redis-cli --cluster create n1:6379 n2:6379 n3:6379 --cluster-yes && sleep 3" }',
            driver("bank", "redis --cluster"), SHORT, KILLS)
        self.edit("s.textproto", '"bank"', '"set"')
        self.passes("s.textproto --keep kept", ())
        for host in "n1", "n2", "n3":
            logs = self.directory.glob(f"kept/*/{host}/**/*.aof")
            self.assertIn(b"SADD", b"".join(map(pathlib.Path.read_bytes, logs)))

    def test_replicas_get_only_reads_and_are_held_to_the_level(self):
        servers = (server("redis-server --protected-mode no --repl-diskless-sync-delay 0"),
                   'server { hosts: "copy" command: "exec redis-server --protected-mode no --replicaof db 6379"'
                   ' ready { log: "Finished with success" } } network { delay_us { min: 100 max: 30000 } }', SHORT)
        self.scenario(*servers, driver("list-append", "redis", 'replicas: "copy" interval_ms: 5'))
        self.assertNotIn("READONLY", self.sim("replay s.textproto"))
        self.scenario(*servers, driver("list-append", "redis", 'replicas: "copy" interval_ms: 5'
                                       ' level: "strict-serializable"'), flags="--runs 5", code=1, says="-realtime")

    def test_the_postgres_client_reads_from_a_standby(self):
        self.sim("init postgresql-standby")
        self.edit("postgresql-standby.textproto", 'workload: "bank" client: "postgres"',
                  'workload: "set" client: "postgres --isolation repeatable-read" servers: ["standby", "db"]')
        self.passes("postgresql-standby.textproto --nemesis none --time-limit 1 --step-timeout 120", ())

    def test_the_watch_workload_notices_a_repeated_change(self):
        shutil.copy(SHIPPED_CLIENTS / "etcd_client.py", self.directory)
        self.edit("etcd_client.py", "        return changes", "        return changes + changes[-1:]")
        self.scenario(server("etcd"), driver("watch", "etcd", 'files: "etcd_client.py"'), SHORT, code=1,
                      says="not valid")

    def test_postgresql_is_serializable_only_if_asked(self):
        self.sim("init postgresql")
        self.passes("postgresql.textproto --runs 2 --step-timeout 120", ())
        self.edit("postgresql.textproto", "--isolation serializable", "--isolation read-committed")
        self.fails("postgresql.textproto --runs 5 --step-timeout 120", (), "not serializable")

    def test_mongodb_loses_a_write_without_a_majority(self):
        self.sim("init mongodb")
        self.edit("mongodb.textproto", "runs_percent: 50", "runs_percent: 0")
        text = re.sub(r"(?m)^(span|fault|mix) .*\n", "", (self.directory / "mongodb.textproto").read_text())
        (self.directory / "mongodb.textproto").write_text(text + """span { warmup_ms: 1000 faults_ms: 15000 }
            fault { kind: PARTITION hosts: ["n1", "c1"]
                    every_ms { min: 500 max: 600 } lasts_ms { min: 15000 max: 15000 } }""")
        self.passes("mongodb.textproto --step-timeout 120", ())
        self.edit("mongodb.textproto", "--write-concern majority", "--write-concern 1")
        self.fails("mongodb.textproto --runs 5 --step-timeout 120", (), "is lost")

    def test_the_shop_charges_twice_until_it_is_fixed(self):
        self.sim("init shop")
        self.fails("shop.textproto --runs 20 --step-timeout 120", (), "twice|duplicate")
        self.edit("shop_worker.py", "        database.commit()  # The mistake.\n", "")
        self.passes("shop.textproto --runs 5 --step-timeout 120", ())
        self.edit("shop.textproto", "faults_min: 0", "faults_min: 0 all_faults: true")
        self.passes("shop.textproto --runs 4 --step-timeout 120", ())


if __name__ == "__main__":
    main()
