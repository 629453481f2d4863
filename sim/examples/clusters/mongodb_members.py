"""`initiate HOST...` makes a replica set and waits for its primary. `replace OLD NEW` may be repeated.
`step-down` makes the primary hand over."""

import sys
import time

import pymongo  # type: ignore


def initiate(*hosts: str) -> None:
    admin = pymongo.MongoClient(hosts[0], directConnection=True).admin
    members = [{"_id": number, "host": host} for number, host in enumerate(hosts)]
    admin.command("replSetInitiate", {"_id": "rs", "members": members})
    while "primary" not in admin.command("isMaster"):
        time.sleep(0.5)


def replace(old: str, new: str) -> None:
    """MongoDB changes one voter at a time, and its primary cannot remove itself."""
    admin = pymongo.MongoClient(replicaSet="rs").admin
    if admin.command("isMaster")["me"] == f"{old}:27017":
        admin.command("replSetStepDown", 60)
    for host, is_member in (f"{old}:27017", False), (f"{new}:27017", True):
        config = admin.command("replSetGetConfig")["config"]
        others = [member for member in config["members"] if member["host"] != host]
        if is_member != (others != config["members"]):
            members = others + [{"_id": config["version"] + len(others), "host": host}] * is_member
            admin.command("replSetReconfig", {**config, "version": config["version"] + 1, "members": members})


if sys.argv[1] == "initiate":
    initiate(*sys.argv[2:])
elif sys.argv[1] == "step-down":
    pymongo.MongoClient(replicaSet="rs").admin.command("replSetStepDown", 5, secondaryCatchUpPeriodSecs=2)
else:
    replace(*sys.argv[2:])
