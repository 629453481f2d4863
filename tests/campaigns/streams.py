#!/usr/bin/python3
"""Appends to and polls a stream on three nodes with 16 groups, killing each in turn while it leads groups.

The history must pass `pawl-check --model kafka`, and every partition's offsets must count from 0 without a gap. Two
competing consumers copy the stream in transactions, and the copy must have every record exactly once.
"""

import argparse
import concurrent.futures
import contextlib
import itertools
import pathlib
import random
import shutil
import subprocess
import tempfile
import threading

from operated import campaign, nodes, require, wait_for
from store_client import Client, NoEffect, UnknownOutcome, api
from store_workloads import PERSISTENT, History

PARTITIONS = range(8)
SENDS_BETWEEN_FAULTS = 30


class Streams:
    def __init__(self, client):
        self.client, self.history, self.numbers, self.sent = client, History("kafka"), itertools.count(1), []
        for stream in ("log", "copy"):
            client.call("CreateStream", api.CreateStreamRequest(stream=stream, partitions=len(PARTITIONS)), PERSISTENT)

    def send(self):
        """One batch, or two in a transaction. Half of the requests are retried."""
        batches = {it: [next(self.numbers) for _ in range(random.randint(1, 3))]
                   for it in random.sample(PARTITIONS, random.choice((1, 1, 2)))}
        appends = [api.AppendStreamRequest(stream="log", partition=partition, values=[b"%d" % it for it in values])
                   for partition, values in batches.items()]
        sends = [["send", partition, it] for partition, values in batches.items() for it in values]
        attempts = random.choice((1, 4))
        with self.history.operation(f="txn", value=sends) as event:
            if len(appends) == 1:
                replies = [self.client.call("AppendStream", appends[0], attempts)]
            else:
                request = api.TxnRequest(steps=[{"append_stream": it} for it in appends])
                replies = [it.append_stream for it in self.client.call("Txn", request, attempts).results]
            event["value"] = [["send", reply.partition, pair] for reply in replies
                              for pair in enumerate(batches[reply.partition], reply.offset)]
        self.sent.append(batches)

    def read(self, stream, partition, attempts=1, **fields):
        request = api.ReadStreamRequest(stream=stream, partition=partition, **fields)
        return self.client.call("ReadStream", request, attempts)

    def poll(self, offsets):
        partition = random.choice(PARTITIONS)
        with self.history.operation(f="poll", value=[["poll"]]) as event:
            page = self.read("log", partition, offset=offsets[partition], limit=7, wait_ms=1)
            event["value"] = [["poll", {partition: [[it.offset, int(it.value)] for it in page.records]}]]
        offsets[partition] = page.next_offset

    def copy(self, partition):
        """Returns whether there was nothing left to copy."""
        page = self.read("log", partition, consumer="copier")
        if page.records:
            self.client.call("Txn", api.TxnRequest(steps=[
                {"append_stream": {"stream": "copy", "partition": partition,
                                   "values": [it.value for it in page.records]}},
                {"increment": {"key": b"copied", "delta": str(len(page.records))}},
                {"commit_offset": {"stream": "log", "partition": partition, "consumer": "copier",
                                   "offset": page.next_offset, "if_offset": page.state.committed}}]))
        return not page.records

    def read_all(self, stream, partition):
        found = []
        while records := self.read(stream, partition, PERSISTENT, offset=len(found)).records:
            found += [[it.offset, int(it.value)] for it in records]
        require([offset for offset, _ in found] == list(range(len(found))), f"{stream} {partition} has a gap")
        return found

    def check(self):
        with self.history.operation(f="poll", value=[["poll"]]) as event:
            final = {it: self.read_all("log", it) for it in PARTITIONS}
            event["value"] = [["poll", final]]
        for partition, records in final.items():
            wait_for(lambda: attempt(self.copy, partition), "the copy did not finish")
            require(self.read_all("copy", partition) == records, f"the copy of partition {partition} differs")
        copied = int(self.client.call("Get", api.GetKeyRequest(key=b"copied"), PERSISTENT).entry.value)
        require(copied == sum(map(len, final.values())), f"the consumers counted {copied} records")
        print(f"{copied} records; {sum(it['type'] == 'info' for it in self.history.events)} unknown outcomes")


def attempt(step, *arguments):
    with contextlib.suppress(NoEffect, UnknownOutcome):
        return step(*arguments)


def run(cluster, streams, rounds):
    stopped = threading.Event()

    def repeat(*work):
        while not stopped.is_set():
            attempt(*work)

    def wait_for_sends():
        goal = len(streams.sent) + SENDS_BETWEEN_FAULTS
        wait_for(lambda: any(it.done() and it.result() for it in tasks) or len(streams.sent) >= goal, "no progress")

    clients = [(streams.send,)] * 4 + [(lambda: streams.copy(random.choice(PARTITIONS)),)] * 2
    clients += [(streams.poll, dict.fromkeys(PARTITIONS, 0)) for _ in range(3)]
    with concurrent.futures.ThreadPoolExecutor(len(clients)) as pool, contextlib.ExitStack() as cleanup:
        cleanup.callback(stopped.set)
        tasks = [pool.submit(repeat, *work) for work in clients]
        for number, node in zip(range(1, rounds + 1), itertools.cycle(cluster.nodes)):
            wait_for(lambda: node.id in cluster.group_leaders(), f"node {node.id} leads no group")
            print(f"{number}/{rounds} kill node {node.id}", flush=True)
            node.kill()
            wait_for_sends()
            node.start()
            wait_for_sends()
            cluster.check_alive()
    for task in tasks:
        task.result()


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--bin", type=pathlib.Path, default=campaign.ROOT / "build/release/bin",
                        help="directory of the programs")
    parser.add_argument("--checker", type=pathlib.Path, help="path of pawl-check (the one in --bin)")
    parser.add_argument("--rounds", type=int, default=12, help="number of kills (12)")
    options = parser.parse_args()
    directory = pathlib.Path(tempfile.mkdtemp(prefix="pawl-streams-"))
    print(f"logs, data and history, kept after a failure: {directory}")
    cluster = nodes.Cluster(options.bin / "pawld", options.bin / "pawl", directory, 3, groups=16)
    with contextlib.closing(Client(cluster)) as client, contextlib.ExitStack() as cleanup:
        cleanup.callback(cluster.kill)
        cluster.start()
        streams = Streams(client)
        run(cluster, streams, options.rounds)
        streams.check()
    streams.history.save(directory / "kafka.json")
    subprocess.run([options.checker or options.bin / "pawl-check", "--model", "kafka", "--require-evidence",
                    directory / "kafka.json"], check=True)
    shutil.rmtree(directory)
    print("streams: passed")


if __name__ == "__main__":
    main()
