"""Counts up in a replica set, and fails if the counter ever goes back. With an argument, it forms the set."""

import sys
import time

import pymongo  # type: ignore[import]

HOSTS = ["n1", "n2", "n3"]
if len(sys.argv) > 1:
    members = [{"_id": number, "host": host} for number, host in enumerate(HOSTS)]
    pymongo.MongoClient("n1", directConnection=True).admin.command("replSetInitiate", {"_id": "rs", "members": members})
counters = pymongo.MongoClient(HOSTS, replicaSet="rs", w="majority", socketTimeoutMS=3000).test.counters
if len(sys.argv) > 1:
    counters.insert_one({"_id": 1, "n": 0})
    sys.exit()
last = -1
while True:
    time.sleep(0.25)
    try:
        before = counters.find_one_and_update({"_id": 1}, {"$inc": {"n": 1}})["n"]
    except pymongo.errors.PyMongoError as error:
        print(error, flush=True)
        continue
    if before <= last:
        sys.exit(f"the counter went from {last} to {before}")
    last = before
