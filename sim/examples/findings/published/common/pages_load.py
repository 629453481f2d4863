"""Asks for the pages of many users, and checks that each part of a page begins with the name of its user."""

import json
import random
import sys

from http_load import call, paced_ids

for _ in paced_ids():
    user = f"user-{random.randrange(20)}"
    for part in json.loads(call("GET", f"http://app:8000/pages/{user}") or "[]"):
        if not str(part).startswith(f"{user}:"):
            hint = {"property": "a user sees only their own data", "violation": f"{user} got {str(part)[:20]}"}
            print("pawl:", json.dumps(hint), file=sys.stderr)
