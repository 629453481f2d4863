"""Usage: publish.py HOST. Publishes a message again and again, and waits for the broker to confirm each."""

import sys
import time

import amqp  # type: ignore

while True:
    try:
        with amqp.Connection(sys.argv[1], confirm_publish=True, read_timeout=2) as connection:
            connection.channel().basic_publish(amqp.Message("hello"), exchange="amq.fanout")
    except (OSError, amqp.AMQPError) as error:
        print(repr(error), flush=True)
    time.sleep(0.5)
