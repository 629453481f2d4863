"""A WSGI application that uses its client while it is loaded, which `gunicorn --preload` does before the fork."""

import os
import threading

import pawl

client = pawl.Client(os.environ["PAWL_ENDPOINTS"], timeout=60)
client.create_sequence("requests")
changes = client.watch(prefix="config/").__enter__()
threading.Thread(target=list, args=[changes], daemon=True).start()


def application(_, start_response):
    start_response("200 OK", [])
    return [str(client.next("requests")).encode()]
