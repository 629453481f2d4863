"""Makes a replica set of the hosts in the arguments, and waits for its primary."""

import sys
import time

import pymongo  # type: ignore

admin = pymongo.MongoClient(sys.argv[1], directConnection=True).admin
members = [{"_id": number, "host": host} for number, host in enumerate(sys.argv[1:])]
admin.command("replSetInitiate", {"_id": "rs", "members": members})
while "primary" not in admin.command("isMaster"):
    time.sleep(0.5)
