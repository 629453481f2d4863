"""Runs every row of the cost table on two nodes, one with four times the data of the other, and compares their work.

The work is the number of basic blocks that all threads execute, which valgrind counts. No clock decides anything.
"""

import contextlib
import pathlib
import re
import subprocess
import tempfile
import time
import unittest

import cost_loads
import cost_products
from api_fixture import all_methods
from cost_driver import SHAPES, Driver
from fixture import BIN, nodes, wait_for
from resp_client import Client

# A quadratic cost has the ratio 16. Trees and sorting add a little to 4.
PRODUCT_RATIO, LINEAR_RATIO, CONSTANT_RATIO = 20, 6, 1.3
# Timers and background threads add blocks to any row, so one that exceeds its bound is measured again.
NOISE_BLOCKS, ATTEMPTS = 10_000, 5


class CountedNode:
    def __init__(self, directory, pawld, size, cleanup):
        directory.mkdir()
        self.pipes = f"--vgdb-prefix={directory}/vgdb"
        cluster = nodes.Cluster(pawld, BIN / "pawl", directory, 1, groups=16)
        cleanup.callback(cluster.kill)
        [self.node] = cluster.nodes
        self.node.etcd = f"{nodes.LOOPBACK}:{nodes.free_ports(1)[0]}"
        # Under valgrind a large request takes longer than the default forwarding timeout. One row has as many watches
        # as a connection allows by default, and then makes a call.
        self.node.command = ["valgrind", "--tool=none", "--fair-sched=yes", self.pipes, *self.node.command,
                             "--etcd", self.node.etcd, "--state-mb-per-second", "0", "--forward-ms", "60000",
                             "--grpc-streams", "2000"]
        self.node.start()
        self.size, self.cleanup, self.drivers = size, cleanup, {}
        self.waits_until_idle = False

    def await_service(self):
        def serves():
            with contextlib.suppress(OSError), Client(self.node.resp) as client:
                return client.ask("SET", "started", 1) == "+OK"
        wait_for(serves, "the node does not serve", 600)

    def connect(self):
        self.await_service()
        self.drivers = {it: Driver(self.node, it, self.size, self.cleanup) for it in SHAPES}

    def blocks(self):
        command = ["vgdb", self.pipes, f"--pid={self.node.process.pid}", "--max-invoke-ms=1", "v.info", "stats"]
        done = subprocess.run(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=120)
        return int(re.search(r"scheduler: ([\d,]+) event checks", done.stdout)[1].replace(",", ""))

    def is_idle(self):
        before = self.blocks()
        time.sleep(0.2)
        return self.blocks() - before < 5 * NOISE_BLOCKS

    def cost_of(self, work):
        if self.waits_until_idle:
            wait_for(self.is_idle, "the node stays busy", 600)
        before = self.blocks()
        work()
        return self.blocks() - before


class CostTable:
    size, call_shapes, loads = 0, list(SHAPES), cost_loads.LOADS

    @classmethod
    def setUpClass(cls):
        cleanup = cls.enterClassContext(contextlib.ExitStack())
        directory = pathlib.Path(cleanup.enter_context(tempfile.TemporaryDirectory(prefix="pawl-costs-")))
        # Debian 12's valgrind cannot read clang's debug information.
        subprocess.run(["objcopy", "--strip-debug", BIN / "pawld", directory / "pawld"], check=True)
        cls.nodes = [CountedNode(directory / str(size), directory / "pawld", size, cleanup)
                     for size in (cls.size, 4 * cls.size)]
        for node in cls.nodes:
            node.connect()
            for shape in cls.call_shapes:
                node.drivers[shape].fill()

    def compare(self, row, ratio, measure):
        costs = [float("inf")] * 2
        for attempt in range(ATTEMPTS):
            # The checkpoint of earlier writes may be what disturbed the first attempt.
            for node in self.nodes:
                node.waits_until_idle = attempt > 0
            costs = [min(cost, measure(node)) for cost, node in zip(costs, self.nodes)]
            if costs[1] <= ratio * costs[0] + NOISE_BLOCKS:
                break
        print(f"{row:<60}{costs[0]:>14,}{costs[1]:>15,}{costs[1] / costs[0]:6.1f}", flush=True)
        self.assertLessEqual(costs[1], ratio * costs[0] + NOISE_BLOCKS)

    def test_1_single_calls_cost_the_same(self):
        for shape in self.call_shapes:
            for name, call in cost_loads.CALLS.items():
                with self.subTest(name, shape=shape):
                    self.compare(f"{name}, {shape}", CONSTANT_RATIO,
                                 lambda node: node.cost_of(lambda: call(node.drivers[shape])))

    def test_2_loads_are_linear(self):
        for driver in (it for node in self.nodes for it in node.drivers.values()):
            driver.used.clear()
        for (name, shape), load in self.loads.items():
            def measure(node):
                steps = load(node.drivers[shape])
                next(steps)
                cost = node.cost_of(lambda: next(steps, None))
                node.drivers[shape].clear()
                return cost

            with self.subTest(name, shape=shape):
                ratio = PRODUCT_RATIO if load in cost_products.MAY_COST_THE_PRODUCT else LINEAR_RATIO
                self.compare(f"{name}, {shape}", ratio, measure)

    def test_3_every_operation_has_a_row(self):
        drivers = self.nodes[0].drivers.values()
        commands = {it[0].decode() for it in self.nodes[0].drivers["versions"].redis.ask("COMMAND")
                    if {"+write", "+readonly"} & set(it[2])}
        self.assertGreater(len(commands), 50)
        self.assertEqual((commands | set(all_methods())).difference(*(it.called for it in drivers)), set())

    def test_4_a_restart_is_linear(self):
        def measure(node):
            node.node.kill()
            node.node.start()
            node.await_service()
            return node.blocks()

        self.compare("restart", LINEAR_RATIO, measure)


class Short(CostTable, unittest.TestCase):
    """Every row, on one shape."""

    size, call_shapes = 1500, ["one group"]
    loads = {(name, shape): load for (name, shape), load in cost_loads.LOADS.items()
             if shape == next(it for other, it in cost_loads.LOADS if other == name)}


class Full(CostTable, unittest.TestCase):
    """Four times this is the limit of a range deletion."""

    size = 25_000


if __name__ == "__main__":
    unittest.main()
