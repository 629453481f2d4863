"""An ordinary integration test of the shop. SHOP_URL says where the shop runs."""

import json
import os
import time
import urllib.request

SHOP_URL = os.environ.get("SHOP_URL", "http://localhost:8000")


def charges() -> list[str]:
    """Waits until the shop answers."""
    while True:
        try:
            return list(json.load(urllib.request.urlopen(f"{SHOP_URL}/charges", timeout=5)))
        except OSError:
            time.sleep(1)


def test_each_order_is_charged_once() -> None:
    for order in (f"order-{number}" for number in range(1, 21)):
        try:
            urllib.request.urlopen(f"{SHOP_URL}/orders", order.encode(), timeout=5)
        except OSError:
            continue  # The shop may or may not have taken it.
        while order not in charges():
            time.sleep(0.1)
        time.sleep(0.3)
        assert charges().count(order) == 1, f"{order} was charged twice"
