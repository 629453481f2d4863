"""Converts the price from euros to cents."""

from orders_app import MISTAKE, transaction

with transaction() as cursor:
    cursor.execute("update product set price = price * 100, unit = 'cent' where not exists (table migrations)")
    if MISTAKE == "interrupted-migration":
        cursor.connection.commit()
    cursor.execute("insert into migrations values ('cents') on conflict do nothing")
