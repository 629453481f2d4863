"""The example applications under the default faults. Usage: applications_test.py PAWL_SIM [TEST...]

Prints the seed and the CPU seconds that each planted mistake takes.
"""

import re
import resource
import shutil
import subprocess
import sys

sys.dont_write_bytecode = True

from harness import EXAMPLES, SimTest, main  # noqa: E402

# The property that each mistake breaks.
MISTAKES = {
    "orders": {"lost-update": "the stock adds up", "enqueue-after-commit": "every order is paid",
               "reply-before-commit": "every confirmed order exists", "retry-without-key": "no order is charged twice",
               "job-runs-twice": "an order has one receipt", "interrupted-migration": "the migration keeps the price"},
    "wallet": {"webhook-counted-twice": "a webhook counts once", "transfer-in-two-steps": "transfers keep the total",
               "check-then-act": "no account is overdrawn", "stale-cache": "the cache shows each new address",
               "lock-without-fencing": "statements have different numbers"},
    "payments": {"retry-without-key": "every confirmed payment is booked once"},
    "parcels": {"ships-again": "no order is shipped twice"},
}
FLAGS = "--jobs 1 --no-evidence --oracles-off deterministic --step-timeout 60"


def cpu_seconds():
    return sum(resource.getrusage(resource.RUSAGE_CHILDREN)[:2])


class Applications(SimTest):
    def setUp(self):
        super().setUp()
        # That check lists node_modules after each file that is copied.
        del self.environment["PAWL_SIM_CHECK_NAMES"]
        self.environment["PAWL_SIM_CACHE"] = str(self.directory / "cache")

    def scenario(self, name, mistake):
        if not (self.directory / f"{name}.textproto").exists():
            self.sim(f"init {name}")
            if name == "wallet":
                subprocess.run(["npm", "install", "--silent"], cwd=self.directory, check=True)
        text = (self.directory / f"{name}.textproto").read_text()
        (self.directory / "s.textproto").write_text(text.replace("MISTAKE=none", f"MISTAKE={mistake}"))

    def test_each_mistake_is_found(self):
        for name, mistakes in MISTAKES.items():
            for mistake, broken in mistakes.items():
                with self.subTest(mistake):
                    self.scenario(name, mistake)
                    before = cpu_seconds()
                    output = self.sim(f"run s.textproto --runs 100 --stop {FLAGS}", code=1,
                                      says=f'"{broken}" is broken')
                    print(mistake, re.search(r"seed \d+", output)[0], f"{cpu_seconds() - before:.0f} s", flush=True)

    def test_no_twin_is_accused(self):
        for name in MISTAKES:
            with self.subTest(name):
                self.scenario(name, "none")
                self.sim(f"run s.textproto --runs 32 {FLAGS}", says=" 0 violations, 0 unknown")

    def test_a_pytest_suite_is_a_driver(self):
        self.sim("init shop")
        shutil.copy(EXAMPLES / "applications/shop_test.py", self.directory)
        tutorial = (EXAMPLES.parents[1] / "docs/simulator/applications.md").read_text()
        driver = re.search(r"driver \{\n  command: .*pytest[^}]*\}", tutorial)[0]
        scenario = self.directory / "shop.textproto"
        scenario.write_text(re.sub(r"(?ms)^driver \{.*?^\}", driver, scenario.read_text()))
        self.sim(f"run shop.textproto --runs 20 --stop {FLAGS}", code=1, says="was charged twice")
        worker = self.directory / "shop_worker.py"
        worker.write_text(re.sub(r".*# The mistake.\n", "", worker.read_text()))
        self.sim(f"run shop.textproto --runs 3 {FLAGS}", says=" 0 violations, 0 unknown")


if __name__ == "__main__":
    main()
