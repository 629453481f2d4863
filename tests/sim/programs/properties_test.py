"""Named properties and their report. Usage: properties_test.py PAWL_SIM [TEST...]"""

import glob
import json
import re
import shutil
import sys
import xml.etree.ElementTree

sys.dont_write_bytecode = True

from harness import EXAMPLES, main  # noqa: E402
from servers_test import ServerTest, block, driver, python, register, server  # noqa: E402

PASS, VIOLATION, UNKNOWN, REFUSED = 0, 1, 2, 65
SLEEPS = driver("import time; time.sleep(3)")


def stated(name, kind, more="", known="", **source):
    [(field, text)] = source.items()
    return f"property {{ name: {json.dumps(name)} {kind} {{ {field}: {json.dumps(text)} {more} }} {known} }}"


def nth(count, then, otherwise):
    """A command that does `then` at its count-th evaluation."""
    return f"echo >> n; if [ $(wc -l < n) = {count} ]; then {then}; else {otherwise}; fi"


def asserting(*assertions):
    lines = [json.dumps({"antithesis_assert": {"assert_type": kind, "message": name, "must_hit": True, "hit": True,
                                               "condition": holds}}) for kind, name, holds in assertions]
    return block("check", "".join(f"echo '{line}' >> $ANTITHESIS_SDK_LOCAL_OUTPUT;" for line in lines))


class Quick(ServerTest):
    def campaign(self, *blocks, code, says="", flags="--no-evidence"):
        self.scenario(*blocks, faults_ms=3000)
        return self.sim(f"run s.textproto --jobs 1 --rerun-every 0 {flags}", code=code, says=says)

    def test_what_an_answer_means(self):
        broken = "echo order 7; exit 1"
        for name, kind, command, more, code, says in (
            ("holds", "always", "true", "", PASS, "held +P: held in 1 of 1 runs"),
            ("broken for a moment", "always", nth(2, broken, "true"), "", VIOLATION,
             r'property at step \d+ \(2\.\d+ s\): "P" is broken: order 7'),
            ("down at first", "always", nth(1, "echo 7; echo refused >&2; exit 1", "true"), "", PASS, "held +P"),
            ("hangs for a moment", "always", nth(1, "sleep 999", "true"), "", PASS, "held +P"),
            ("fails for good", "always", "echo no >&2; exit 3", "within_ms: 2000", UNKNOWN,
             r"has no answer 2\d+ ms after the drivers have ended: its command exited with status 3: no"),
            ("hangs for good", "always", "sleep 999", "within_ms: 2000", UNKNOWN, "no answer in time"),
            ("hangs after an answer", "always", nth(1, "true", "sleep 999"), "within_ms: 2000", VIOLATION,
             "no answer in time"),
            ("in time", "eventually", "test $(date +%M) -ge 3", "within_ms: 200000", PASS, "held +P"),
            ("too late", "eventually", "test $(date +%M) -ge 3", "", VIOLATION, r"is broken 90\d+ ms after"),
            ("slow", "eventually", "sleep 60", "", PASS, "held +P"),
            ("once", "sometimes", nth(2, "true", "false"), "", PASS, "held +P"),
            ("never", "sometimes", "false", "", UNKNOWN, 'the property "P" was never reached'),
            ("variables", "always", "test $A = b", 'env: "A=b"', PASS, "held +P"),
            ("mistyped", "always", "no-such-command", "", REFUSED, "status 127.*not found"),
        ):
            with self.subTest(name):
                self.campaign(server(), SLEEPS, stated("P", kind, more, command=command), code=code, says=says)

    def test_always_also_judges_the_work_that_eventually_waits_for(self):
        self.campaign(server(), SLEEPS, stated("done", "eventually", command="sleep 20; touch done"),
                      stated("P", "always", command="test ! -e done || { echo twice; exit 1; }"),
                      code=VIOLATION, says='"P" is broken: twice')

    def test_a_property_reads_what_the_clients_were_told(self):
        shows = stated("P", "eventually", "within_ms: 1", command="grep -m1 '\"ok\".*write' $PAWL_CALLS; exit 1")
        self.campaign(server(), register(), shows, code=VIOLATION, says=r'"body": "\d+", "client": "c\d"')

    def test_wrong_blocks_are_refused(self):
        for text, says in (
            ('property { name: "P" }', "give it `always`"),
            ('property { name: "P" always {} }', "`command` or an `sql`"),
            (stated("", "always", command="true"), "one line"),
            (stated("P", "always", command="true") * 2, "two properties"),
            (stated("P", "always", sql="select 1"), "needs a database"),
            (stated("P", "always", 'database: "sqlite:///a"', sql="select 1"), "needs a database"),
            (stated("P", "always", 'database: "mysql://db"', command="true"), "only to `sql`"),
            (stated("P", "always", "every_ms: 0", command="true"), "0 is outside"),
            (stated("P", "always", 'env: "A"', command="true"), "NAME=VALUE"),
            (stated("P", "always", 'files: "absent"', command="true"), "absent"),
            (stated("P", "sometimes", known="known_failure: true", command="true"), "never fails"),
        ):
            with self.subTest(text):
                self.campaign(server(), SLEEPS, text, code=REFUSED, says=says)

    def test_a_property_reads_the_http_calls_of_a_driver(self):
        web = python("""
import http.server
class Handler(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        status = self.rfile.read(int(self.headers['Content-Length']))
        if int(status): self.wfile.write(b'HTTP/1.0 %s X\\r\\nLocation: /a\\r\\n\\r\\norder-%s' % (status, status))
http.server.HTTPServer(('', 80), Handler).serve_forever()""")
        asks = block("driver", "for status in 201 409 503 0; do curl -s -H 'Key: k' -d $status db/orders; done; true")
        shows = stated("P", "eventually", "within_ms: 1",
                       command="jq -r '[.request, .body, .outcome, .status, .reply] | join(\",\")' $PAWL_CALLS; exit 1")
        self.campaign(server(web), asks, shows, code=VIOLATION,
                      says="POST /orders,201,ok,201,order-201 POST /orders,409,fail,409,order-409 "
                           "POST /orders,503,unknown,503,order-503 POST /orders,0,unknown,,")

    def junit(self):
        cases = xml.etree.ElementTree.parse(self.directory / "r.xml").iter("testcase")
        return {case.get("name").removeprefix("property: "): case[0].tag for case in cases
                if case.get("name").startswith("property: ")}

    def test_no_failure_hides_another_and_each_has_evidence(self):
        hint = """echo 'pawl: {"property": "hinted", "violation": "order 9"}'; echo BUG; exit 1"""
        blocks = (server(), SLEEPS, block("driver", hint), 'fail_on_log: "BUG"',
                  stated("<a> & b, c", "always", command="echo order 7; exit 1"),
                  stated("sound", "always", command="true"),
                  asserting(("always", "asserted", False), ("sometimes", "seen", True)))
        output = self.campaign(*blocks, code=VIOLATION, says="1 runs, 1 violations", flags="--junit r.xml")
        failed = "hinted", 'no log contains "BUG"', "commands succeed", "<a> & b, c", "asserted"
        held = "sound", "seen", "no server crashes", "the service recovers"
        self.assertEqual({**dict.fromkeys(failed, "failure"), **dict.fromkeys(held, "system-out")}, self.junit())
        page = (self.directory / "pawl-failures/campaign.html").read_text()
        self.assertIn("&lt;a&gt; &amp; b, c", page)
        links = set(re.findall(r'href="(.*?)"', page))
        self.assertEqual(len(failed), sum((self.directory / "pawl-failures" / link).exists() for link in links))
        verdict, command = re.findall(r"(VIOLATION.*)\n  replay: \S+ (.*)", output)[-1]
        self.sim(f"{command} --quiet --no-evidence", code=VIOLATION, says=re.escape(verdict))

    def test_a_known_failure_passes_in_shards_and_hides_nothing(self):
        known = (server(), SLEEPS, stated("P", "always", known="known_failure: true", command="echo 7; exit 1"),
                 'property { name: "asserted" known_failure: true }')
        for shard in 1, 2:
            self.campaign(*known, asserting(("always", "asserted", False)), code=PASS, says="KNOWN +seed",
                          flags=f"--no-evidence --runs 3 --stop --shard {shard}/2 --json {shard}.json")
        self.sim("merge 1.json 2.json --junit r.xml --html r.html --json r.json",
                 says="known failure +P: held in 0 of 3 runs, failed in 3")
        self.assertEqual(("skipped", "skipped"), (self.junit()["P"], self.junit()["asserted"]))
        self.assertIn({"name": "P", "held": 0, "failed": 3, "not_reached": 0, "known_failure": True},
                      json.loads((self.directory / "r.json").read_text())["campaigns"][0]["properties"])
        self.assertIn("is broken: 7", (self.directory / "r.html").read_text())
        self.campaign(*known, asserting(("always", "new", False)), code=VIOLATION, says='VIOLATION.*"new"')


class Queries(ServerTest):
    def check_queries(self, name, database):
        text = re.sub(r"(?m)^(span|fault|all_faults:) .*\n", "",
                      (EXAMPLES / f"servers/{name}.textproto").read_text())
        client = name.replace("postgresql", "postgres")
        text = re.sub(r"(?m)^driver .*", f'driver {{ workload: "set" client: "{client}" }}', text)
        rows = {
            "no rows": ("always", "select 1 from pawl_items where v like '%!%';", "held"),
            "rows": ("always", "select 0 as zero, 'a' as letter from pawl_items", "FAILED"),
            "told": ("always", "select body from pawl_calls where request = 'add' and outcome = 'ok'"
                               " and body like '%-%' and body not in (select v from pawl_items) -- all there", "held"),
            "some are told": ("sometimes", "select 1 from pawl_calls where outcome = 'ok' and at_ms > 0", "held"),
            "a count with a condition": ("always", "select count(*) from pawl_items having count(*) < 0", "held"),
            "a sum of 0": ("sometimes", "select sum(0.0) from pawl_items", "not reached"),
            "an error": ("eventually", "select * from absent", "not reached")}
        text += f'span {{ warmup_ms: 0 faults_ms: 1500 }} database: "{database}"\n'
        for sql, what in (("select count(*) >= 0 from pawl_items", "truth value"),
                          ("select v = '' from pawl_items where v = ''", "truth value"),
                          ("select count(*) as n from (select v from pawl_items group by v) as each_v", "count")):
            (self.directory / "s.textproto").write_text(text + stated("P", "always", sql=sql))
            self.sim("run s.textproto --no-evidence --holds 0", code=REFUSED,
                     says=f"returns only a {what}.*select id from orders where")
        (self.directory / "s.textproto").write_text(
            text +
            "\n".join(stated(name, kind, "within_ms: 2000", sql=sql) for name, (kind, sql, _) in rows.items()))
        output = self.sim("run s.textproto --no-evidence --holds 0", code=VIOLATION,
                          says=r"is broken: zero = 0, letter = a; .* \(and \d+ more\)")
        for name, (_, _, status) in rows.items():
            self.assertRegex(output, f"  {status} +{name}:")
        self.sim("run s.textproto --no-evidence --holds 0 --oracles-off property,deterministic",
                 code=UNKNOWN, says='"an error" has no answer .*its query failed: .*absent')

    def test_postgresql(self):
        if not glob.glob("/usr/lib/postgresql/*/bin/postgres"):
            self.skipTest("needs Debian's postgresql")
        self.check_queries("postgresql", "postgresql://pawl@db/postgres")

    def test_mariadb(self):
        if not shutil.which("mariadbd", path="/usr/sbin"):
            self.skipTest("needs Debian's mariadb-server")
        self.check_queries("mariadb", "mysql://root@db/pawl")


if __name__ == "__main__":
    main()
