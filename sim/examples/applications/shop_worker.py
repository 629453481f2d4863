"""Charges each order. It exits when it loses its database, and is then started again."""

import time

import psycopg2  # type: ignore

database = psycopg2.connect(host="db", dbname="postgres")
cursor = database.cursor()
print("working", flush=True)
while True:
    cursor.execute("select id, item from orders where not is_charged order by id for update")
    for order, item in cursor.fetchall():
        cursor.execute("insert into charges values (%s)", [item])
        database.commit()  # The mistake.
        cursor.execute("update orders set is_charged = true where id = %s", [order])
    database.commit()
    time.sleep(0.1)
