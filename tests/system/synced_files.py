"""A driver without pawld: a file that the operator has synced must survive every fault."""

import asyncio
import os
import signal
import sys

from cluster import Cluster
from procedures import SYNC
from report import now, reached


async def main(seconds, host):
    cluster, names = Cluster([host], False, now() + seconds), []
    await cluster.ask(host, {"busy": b""})
    signal.signal(signal.SIGTERM, signal.SIG_IGN)
    while now() < cluster.faults_end:
        names.append(f"file-{len(names)}")
        await cluster.shell(host, f"echo content > {names[-1]} && {SYNC}")
        await asyncio.sleep(0.2)
    await cluster.shell(host, f"test $(cat {' '.join(names)} | wc -l) = {len(names)}")
    reached("synced files are read")
    await cluster.shell(host, "rm -f busy")
    os._exit(0)


if __name__ == "__main__":
    asyncio.run(main(float(sys.argv[1]), sys.argv[2]))
