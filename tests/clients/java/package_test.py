"""Uses the Java library from outside the checkout, as its guide says. Usage: package_test.py BIN [CLASS...]"""

import json
import os
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile
import unittest

BIN = pathlib.Path(sys.argv.pop(1)).resolve()
HERE = pathlib.Path(__file__).resolve().parent
ROOT = HERE.parents[2]
sys.path.insert(0, str(HERE.parent))

from drivers import nodes, wait_for, wait_until_healthy  # noqa: E402

JAVA = ["java", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-XX:-UsePerfData", "-XX:ActiveProcessorCount=2"]
GUIDES = pathlib.Path(os.environ.get("PAWL_GUIDES", ROOT / "docs/clients"))
APPLICATION, *SNIPPETS, JUNIT_TEST = re.findall(r"```java\n(.*?)```", (GUIDES / "java.md").read_text(), re.S)
INVOICES = 60
SCENARIO = r"""
title: "the Java guide's application on three pawld"
server {
  hosts: ["n1", "n2", "n3"]
  command: "pawld --id $INDEX --members 1=n1:7421,2=n2:7421,3=n3:7421 --grpc 0.0.0.0:7420 --rest 0.0.0.0:7424"
           " --insecure --force-bootstrap"
}
driver { command: "JAVA -cp CLASSES Billing n1:7424 n2:7424 n3:7424" count: 2 endless: true }
check { command: "/usr/bin/python3 check.py" files: "check.py" }
span { warmup_ms: 3000 faults_ms: 20000 }
fault { kind: CRASH every_ms { min: 1000 max: 2500 } }
fault { kind: PARTITION }
fault { kind: PAUSE }
"""
CHECK = """
import subprocess
def ask(*words):
    return subprocess.check_output(["pawl", "--endpoints=n1:7420,n2:7420,n3:7420", "--timeout=60s", *words], text=True)
lines = [line.split() for line in ask("scan", "billing/invoice/").splitlines()]
tokens = {int(words[0].rpartition("/")[2]): int(words[-1]) for words in lines}
assert sorted(tokens) == list(range(1, len(tokens) + 1)) and len(tokens) > 0, sorted(tokens)
assert [tokens[it] for it in sorted(tokens)] == sorted(tokens.values()), tokens
"""


class Test(unittest.TestCase):
    def setUp(self):
        self.directory = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="pawl-java-")))
        self.classes = f"{self.directory}:" + subprocess.check_output([HERE / "prepare"], text=True).strip()

    def compile(self, **sources):
        for name, text in sources.items():
            (self.directory / f"{name}.java").write_text(text)
        subprocess.run(["javac", "-J-XX:TieredStopAtLevel=1", "-cp", self.classes, *self.directory.glob("*.java")],
                       check=True)

    def java(self, *words):
        done = subprocess.run([*JAVA, "-cp", self.classes, *words], env=os.environ | {"PAWLD": str(BIN / "pawld")},
                              capture_output=True, text=True, timeout=280)
        self.assertEqual(done.returncode, 0, done.stderr)
        return done.stdout


class Guide(Test):
    def test_snippets_and_junit_tests(self):
        self.compile(OrdersTest=JUNIT_TEST, Snippets=f"""
            import pawl.client.*;
            import pawl.client.api.*;
            @org.junit.jupiter.api.extension.ExtendWith(pawl.client.testing.PawlExtension.class)
            public class Snippets {{
                @org.junit.jupiter.api.Test
                void run(PawlClient pawl) {{ {"".join(SNIPPETS)} }}
            }}""")
        own = (HERE / "ApiTest.java").read_text().count("@Test")
        self.assertEqual(self.java("ApiTest", "OrdersTest", "Snippets", "ApiTest").split()[-1], str(own + 2))

    def test_application_survives_the_deaths_of_both_leaders(self):
        self.compile(Billing=APPLICATION)
        cluster = nodes.Cluster(BIN / "pawld", BIN / "pawl", self.directory, 3, groups=1)
        self.addCleanup(cluster.kill)
        for node in cluster.nodes:
            node.serve_rest()
        cluster.start()
        wait_until_healthy(cluster)

        def start():
            copy = subprocess.Popen([*JAVA, "-cp", self.classes, "Billing", *(it.rest for it in cluster.nodes)])
            self.addCleanup(copy.kill)
            return copy

        def tokens():
            entries = [json.loads(it) for it in cluster.ask("scan", "billing/invoice/").stdout.splitlines()]
            return {int(it["key"].rpartition("/")[2]): int(it["value"].split()[-1]) for it in entries if "key" in it}

        first = start()
        wait_for(tokens, "the first copy did not lead")
        first.kill()
        before = tokens()
        second = start()
        wait_for(lambda: len(set(tokens().values())) > 1, "the second copy did not lead")
        cluster.leader(60).kill()
        self.assertEqual(second.wait(200), 0)
        after = tokens()
        self.assertEqual(sorted(after), list(range(1, INVOICES + 1)))
        self.assertLessEqual(before.items(), after.items())
        self.assertEqual([after[it] for it in sorted(after)], sorted(after.values()))


class Simulated(Test):
    def test_application_passes_ten_seeds(self):
        self.compile(Billing=APPLICATION)
        (self.directory / "check.py").write_text(CHECK)
        scenario = self.directory / "billing.textproto"
        scenario.write_text(SCENARIO.replace("JAVA", " ".join(JAVA)).replace("CLASSES", self.classes))
        subprocess.run([BIN / "pawl-sim", "run", scenario, "--seed", "1", "--runs", "10"], cwd=self.directory,
                       env=os.environ | {"PATH": f"{BIN}:{os.environ['PATH']}"}, check=True)


class Maven(Test):
    def test_builds_the_same_classes_offline(self):
        project, repository = self.directory / "java", self.directory / "repository"
        shutil.copytree(ROOT / "real/clients/java", project, ignore=shutil.ignore_patterns("target"))
        # Some of its links lead to packages that are not installed.
        subprocess.run(["cp", "-rL", "/usr/share/maven-repo", repository], stderr=subprocess.DEVNULL)
        subprocess.run(["mvn", "-B", "-q", "--offline", f"-Dmaven.repo.local={repository}", "package"], cwd=project,
                       check=True)

        def classes(jar):
            listing = subprocess.check_output(["jar", "--list", "--file", jar], text=True)
            return {it for it in listing.split() if it.endswith(".class") and "package-info" not in it}

        [jar] = project.glob("target/*.jar")
        self.assertEqual(classes(jar), classes(self.classes.split(":")[1]))


class Protos(Test):
    def test_all_compile_for_generated_stubs(self):
        copy = BIN.parent / "java"
        files = [it.relative_to(copy) for it in copy.rglob("*.proto")]
        subprocess.run(["protoc", "-I.", f"--java_out={self.directory}", *files], cwd=copy, check=True)
        subprocess.run(["javac", "-cp", "/usr/share/java/protobuf.jar", *self.directory.rglob("*.java")], check=True)


if __name__ == "__main__":
    unittest.main()
