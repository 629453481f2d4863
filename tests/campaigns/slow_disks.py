#!/usr/bin/env python3
"""Three real nodes whose writes of the log are slow, or do not return (tests/real/failing_calls.cc).

  all-slow     every write of every node takes 500 ms: somebody leads within 10 s, and its status shows the time
  leader-slow  the leader's take 200 ms: its clients' p99 is at most 72 ms
  hung         one write does not return: no call fails, one line says so, another node leads, and all goes on afterwards

The first two measure time, and are for a machine that does nothing else: so the stories are told one after another.
Exit: 0 all held, 1 something did not, 64 wrong usage.
"""

import functools
import json
import os
import pathlib
import subprocess
import sys
import time

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.dont_write_bytecode = True

from cluster import campaign, nodes, probe  # noqa: E402


def delay(node, milliseconds):
    """From now on, and for the write that is under way."""
    node.log_path.with_suffix(".next").write_text(str(milliseconds))
    node.log_path.with_suffix(".next").rename(node.log_path.with_suffix(".delay"))


def start(programs, cluster):
    for node in cluster.nodes:
        node.start(env={**os.environ, "LD_PRELOAD": str(programs / "failing_calls.so"),
                        "PAWL_CALLS_DELAY": str(node.log_path.with_suffix(".delay"))})


def count_on(node, goes_on):
    """Seconds that each call took. None is repeated, and none may fail."""
    took = []
    with probe.Connection(node.resp, campaign.PATIENCE_S) as connection:
        try:
            last = connection.ask("INCR", "a")
            while goes_on(len(took)):
                began = time.monotonic()
                last += 1
                campaign.require(connection.ask("INCR", "a") == last, f"number {last} is missing")
                took.append(time.monotonic() - began)
                time.sleep(0.002)
        except (OSError, probe.RespError) as error:
            raise nodes.ClusterError(f"a call at node {node.id} fails: {error}") from None
    return took


def all_slow(programs, cluster):
    cluster.kill()
    for node in cluster.nodes:
        delay(node, 500)
    began = time.monotonic()
    start(programs, cluster)
    leader = cluster.leader(10)
    took = time.monotonic() - began
    status = subprocess.run([cluster.pawl, "--endpoints", leader.grpc, "--format", "json", "status"], capture_output=True, timeout=60)
    campaign.require(json.loads(status.stdout)["nodes"][0]["write_us"] >= 500_000, "its status does not show what a write takes")
    campaign.require(took >= 1, "two writes in a row took less than a second: the fault never struck")
    return f"a leader after {took:.1f} s"


def leader_slow(_, cluster):
    leader = cluster.leader_of("a", 10)
    delay(leader, 200)
    p99 = sorted(count_on(leader, lambda calls: calls < 1000))[989] * 1000
    campaign.require(p99 <= 72, f"p99 is {p99:.1f} ms")
    return f"p99 {p99:.1f} ms"


def hung(_, cluster, leads, seconds):
    leader = cluster.leader_of("a", 10)
    victim = leader if leads else next(node for node in cluster.nodes if node is not leader)
    count_on(victim, lambda calls: calls < 20)
    delay(victim, 10**9)
    until = time.monotonic() + seconds
    took = count_on(victim, lambda _: time.monotonic() < until)
    campaign.wait_for(lambda: cluster.leader_of("a", 10) is not victim, "it does not hand over")
    lines = victim.log_path.read_text().count("disk stalled")
    campaign.require(lines == 1, f"{lines} lines say that its disk hangs")
    delay(victim, 0)
    next(node for node in cluster.nodes if node is not victim).kill()
    campaign.require(probe.first_number([victim], "a", campaign.PATIENCE_S)[1], "its disk does not go on")
    return f"{len(took)} calls, the longest {max(took) * 1000:.0f} ms"


def stories(programs, _):
    def tell(story, folder):
        cluster = nodes.Cluster(programs / "pawld", programs / "pawl", folder, 3)
        try:
            start(programs, cluster)
            for node in cluster.nodes:
                campaign.require(probe.first_number([node], "a", campaign.PATIENCE_S)[1], "nobody serves")
            return story(programs, cluster)
        finally:
            cluster.kill()

    found = {f"all-slow {number}": all_slow for number in range(1, 21)}
    found["leader-slow"] = leader_slow
    for who, seconds in (("leader", 7), ("follower", 7), ("leader", 45)):
        found[f"{who} hung for {seconds} s"] = functools.partial(hung, leads=who == "leader", seconds=seconds)
    return {name: functools.partial(tell, story) for name, story in found.items()}


if __name__ == "__main__":
    sys.exit(campaign.main("slow-disks", __doc__, stories, jobs=1))
