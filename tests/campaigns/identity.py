#!/usr/bin/env python3
"""What people do to data folders and command lines, done to three real nodes in every order.

A story: three nodes hand out numbers; one of them may fall behind; all are killed; a mishap befalls the victim; they start
again in some order, one of them perhaps much later. Whoever runs is asked for numbers all the time.

  - No acknowledged number comes twice or is lost, and no process ends but one that refuses its start.
  - Where two sound members run, they serve without a hand. Where not, nobody serves, and the victim says why.
  - When the mishap is undone as the victim advises, all three vote again: any one may be away.

Exit: 0 all held, 1 something did not, 64 wrong usage.
"""

import collections
import copy
import itertools
import pathlib
import shutil
import sys
import time

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.dont_write_bytecode = True

from cluster import campaign, nodes, probe  # noqa: E402

# Longer than an election takes: whoever could serve with those who run does so before the next one starts.
BETWEEN_STARTS_S = 0.8
REFUSED = 65


def without(command, flag):
    at = command.index(flag)
    return command[:at] + command[at + 2:]


def wipe(story):
    shutil.rmtree(story.victim.data)


def put_back(story):
    wipe(story)
    story.old_copy.rename(story.victim.data)


def clone(story):
    """Another machine runs a copy beside the original, and starts just before it."""
    twin = story.twin = copy.copy(story.victim)
    peer, resp = nodes.free_ports(2)
    twin.resp = (nodes.LOOPBACK, resp)
    twin.log_path = story.cluster.folder / "twin.log"
    twin.command = [twin.command[0], "--data", str(story.old_copy), "--id", str(twin.id), "--grpc", "off",
                    "--peer", f"{nodes.LOOPBACK}:{peer}", "--resp", f"{nodes.LOOPBACK}:{resp}"]


def swap(story):
    story.victim.command = without(story.victim.command, "--data") + ["--data", str(story.others[0].data)]


def forget_members(story):
    story.victim.command = without(story.victim.command, "--members")


def name_other_members(story):
    command = story.victim.command
    story.victim.command = without(command, "--members") + [
        "--members", f"{story.victim.id}={command[command.index('--peer') + 1]}"]


# What is done; whether the victim is a member as before; whether it refuses to start; what it says otherwise.
Mishap = collections.namedtuple("Mishap", "deeds is_sound refuses says")
MISHAPS = {
    "wipe": Mishap([wipe], False, False, "knows a previous data directory"),
    "old-copy": Mishap([put_back], False, False, "restored from a copy"),
    "clone": Mishap([clone], True, False, ""),
    "swap": Mishap([swap], False, True, "use this node's own data directory"),
    "forgotten-flag": Mishap([forget_members], True, False, ""),
    "wrong-flag": Mishap([name_other_members], False, True, "start the node without --members"),
    "wipe-and-forgotten-flag": Mishap([wipe, forget_members], False, True, "--alone"),
}
# Which of the two others missed the last numbers, and which starts much later. Where one missed them and the other is
# away, only the victim ever had them.
STANDINGS = {"all-there": (None, None), "first-behind": (0, None), "second-behind": (1, None), "first-down": (None, 0),
             "second-down": (None, 1), "first-behind-second-down": (0, 1), "second-behind-first-down": (1, 0)}


class Story:
    def __init__(self, programs, folder, victim):
        self.cluster = nodes.Cluster(programs / "pawld", programs / "pawl", folder, 3, campaign.groups)
        self.victim = self.cluster.nodes[victim - 1]
        self.others = [node for node in self.cluster.nodes if node is not self.victim]
        self.old_copy = folder / "old-copy"
        self.twin = None
        self.last = 0

    def running(self):
        return [node for node in self.cluster.nodes + [self.twin] if node and node.is_running()]

    def gets_number(self, node):
        """A call is repeated under its key until somebody answers it, so each number must be the next one."""
        try:
            number = probe.ask_once(node.resp, "SEQ.NEXT", "a", "CREATE", "KEY", f"call-{self.last}", timeout_s=0.3)
        except (OSError, probe.RespError):
            return False
        campaign.require(number == self.last + 1, f"node {node.id} hands out {number} after {self.last}")
        self.last = number
        return True

    def count_on(self, among):
        for node in among:
            campaign.wait_for(lambda: self.gets_number(node), f"node {node.id} does not serve")

    def ask_all_for_a_while(self):
        until = time.monotonic() + BETWEEN_STARTS_S
        while time.monotonic() < until:
            for node in self.running():
                self.gets_number(node)
            time.sleep(0.05)

    def begin(self, behind):
        self.cluster.start()
        self.count_on(self.cluster.nodes)
        self.victim.kill()
        campaign.copy_folder(self.victim.data, self.old_copy)
        self.victim.start()
        if behind:
            behind.kill()
        self.count_on(self.running() * 3)
        self.cluster.kill()
        self.victim.log_path.unlink()

    def start_again(self, mishap, order, down):
        before = self.last
        for node in (self.cluster.nodes[number - 1] for number in order):
            if node is self.victim and self.twin:
                self.twin.start()
                self.ask_all_for_a_while()
            node.start()
            self.ask_all_for_a_while()
        campaign.wait_for(lambda: mishap.says in self.victim.log_path.read_text(), f"it does not say `{mishap.says}`")
        if mishap.refuses:
            status = self.victim.process.wait(campaign.PATIENCE_S)
            campaign.require(status == REFUSED, f"it refuses with status {status}")
        if down is None or mishap.is_sound:
            self.count_on(node for node in self.others if node is not down)
        else:
            campaign.require(self.last == before, "one sound member of three hands out numbers")

    def tell(self, mishap, standing, order):
        behind, down = (None if which is None else self.others[which] for which in standing)
        self.begin(behind)
        command = self.victim.command
        for deed in mishap.deeds:
            deed(self)
        self.start_again(mishap, order, down)
        if self.twin:
            campaign.require(self.twin.is_running(), "the copy ended by itself")
            self.twin.kill()
        if mishap.refuses:
            self.victim.command = command
            self.victim.start()
        if down:
            down.start()
        self.count_on(self.cluster.nodes)
        if wipe in mishap.deeds:
            campaign.wait_for(lambda: self.cluster.ask("health", str(self.others[0].id)).returncode == 0,
                              "the rebuilt node does not become a voter in every group")
        self.cluster.check_alive()
        self.others[0].kill()
        self.count_on([self.victim])


def stories(programs):
    """{name: what tells it in a folder}"""

    def teller(mishap, victim, standing, order):
        def tell(folder):
            story = Story(programs, folder, victim)
            try:
                story.tell(mishap, standing, order)
            finally:
                for node in story.running():
                    node.kill()
        return tell

    found = {}
    # Node 1 founds the cluster; nodes 2 and 3 are alike.
    for (name, mishap), victim, (how, standing) in itertools.product(MISHAPS.items(), (1, 2), STANDINGS.items()):
        down = None if standing[1] is None else [it for it in (1, 2, 3) if it != victim][standing[1]]
        for order in itertools.permutations(it for it in (1, 2, 3) if it != down):
            found[f"{name} of {victim}, {how}, starts {''.join(map(str, order))}"] = teller(mishap, victim, standing, order)
    return found


if __name__ == "__main__":
    sys.exit(campaign.main("identity", __doc__, lambda programs, _: stories(programs)))
