"""Takes orders. Each one lowers the stock, and leaves a row in the outbox for the worker."""

import contextlib
import secrets
from typing import Any

import flask

from orders_app import MISTAKE, transaction

app = flask.Flask(__name__)


def store_order(cursor: Any, order: str) -> None:
    cursor.execute("insert into orders (id) values (%s)", [order])
    if MISTAKE == "lost-update":
        cursor.execute("select stock from product")
        cursor.execute("update product set stock = %s", [cursor.fetchone()[0] - 1])
    else:
        cursor.execute("update product set stock = stock - 1")
    if MISTAKE == "enqueue-after-commit":
        cursor.connection.commit()
    cursor.execute("insert into outbox (id) values (%s)", [order])


@app.post("/orders")
def take_order() -> flask.Response:
    order = f"order-{secrets.token_hex(4)}"
    response = flask.Response(order, 201)
    with contextlib.ExitStack() as stack:
        store_order(stack.enter_context(transaction()), order)
        if MISTAKE == "reply-before-commit":
            response.call_on_close(stack.pop_all().close)
    return response


app.run("0.0.0.0", 8000)
