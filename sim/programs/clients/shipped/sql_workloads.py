"""The workloads in SQL, for the clients of PostgreSQL and MySQL. Each operation is one transaction."""

from __future__ import annotations

import argparse

from client_loop import REPLICAS, TYPE_CHECKING, Client, Refused

if TYPE_CHECKING:
    from typing import Any, Optional

TABLES = ("pawl_values (k integer primary key, v {text})",
          "pawl_items (id serial primary key, v {text})",
          "pawl_numbers (k integer primary key, v bigint)",
          "pawl_locks (k integer primary key, v bigint, owner varchar(40), ends double precision)")


def add_sql_options(parser: argparse.ArgumentParser, user: str, database: str) -> None:
    parser.add_argument("--user", default=user)
    parser.add_argument("--password", default="")
    parser.add_argument("--database", default=database)
    parser.add_argument("--isolation", default="serializable",
                        choices=("read-uncommitted", "read-committed", "repeatable-read", "serializable"))


class SqlClient(Client):
    # The dialect: a type for long strings, the time in seconds, and the end of an insert that may update.
    text_type: str
    now: str
    on_conflict: str

    def __init__(self, options: argparse.Namespace) -> None:
        self.options = options
        self.connection: Any = None
        self.has_tables = self.is_committing = False

    def open(self, server: str, isolation: str) -> Any:
        raise NotImplementedError

    def is_rollback(self, error: Exception) -> bool:
        """Whether the server has rolled the transaction back, for a conflict with another."""
        raise NotImplementedError

    def is_read_only(self, error: Exception) -> bool:
        """Whether the server has refused a write, because it is a standby."""
        raise NotImplementedError

    def connect(self, server: str) -> None:
        self.connection = self.open(server, self.options.isolation.replace("-", " "))
        # Only once, so that a server that has lost its tables does not get new ones.
        if self.has_tables or server in REPLICAS:
            return
        try:
            for table in TABLES:
                self.run(f"create table if not exists {table.format(text=self.text_type)}")
            self.connection.commit()
            self.has_tables = True
        except Exception as error:
            # A standby gets the tables from its primary.
            if not self.is_read_only(error):
                raise
            self.connection.rollback()

    def close(self) -> None:
        self.connection.close()

    def call(self, name: str, fields: dict[str, Any]) -> Any:
        self.is_committing = False
        try:
            result = super().call(name, fields)
            self.is_committing = True
            self.connection.commit()
            return result
        except Exception as error:
            if not self.is_rollback(error) and (self.is_committing or not self.is_read_only(error)):
                raise
            self.is_committing = False
            self.connection.rollback()
            raise Refused(str(error).splitlines()[0]) from error

    def had_no_effect(self, error: BaseException) -> bool:
        return not self.is_committing

    def run(self, statement: str, *arguments: object) -> Any:
        cursor = self.connection.cursor()
        cursor.execute(statement, arguments)
        return cursor

    def value_at(self, table: str, key: int) -> Any:
        row = self.run(f"select v from {table} where k = %s", key).fetchone()
        return row[0] if row else None

    def upsert(self, table: str, key: int, first: object, update: str, *arguments: object) -> None:
        self.run(f"insert into {table} (k, v) values (%s, %s) {self.on_conflict} v = {update}", key, first, *arguments)

    def register_read(self, key: int) -> Any:
        return self.value_at("pawl_values", key)

    def register_write(self, key: int, value: str) -> None:
        self.upsert("pawl_values", key, value, "%s", value)

    def register_delete(self, key: int) -> None:
        self.run("delete from pawl_values where k = %s", key)

    def register_cas(self, key: int, source: str, to: str) -> bool:
        return bool(self.run("update pawl_values set v = %s where k = %s and v = %s", to, key, source).rowcount)

    def set_add(self, value: str) -> None:
        self.run("insert into pawl_items (v) values (%s)", value)

    def set_read(self) -> list[str]:
        return [row[0] for row in self.run("select v from pawl_items")]

    def counter_add(self, value: int) -> None:
        self.upsert("pawl_numbers", 0, value, "pawl_numbers.v + %s", value)

    def counter_read(self) -> Any:
        return self.value_at("pawl_numbers", 0)

    def unique_ids_generate(self) -> Any:
        self.counter_add(1)
        return self.counter_read()

    def queue_enqueue(self, value: str) -> None:
        self.set_add(value)

    def queue_dequeue(self) -> Any:
        row = self.run("select id, v from pawl_items order by id limit 1 for update").fetchone()
        if row:
            self.run("delete from pawl_items where id = %s", row[0])
        return row[1] if row else None

    def lock_acquire(self, owner: str, ttl_ms: int) -> Any:
        self.upsert("pawl_locks", 0, 0, "pawl_locks.v")
        taken = self.run(f"update pawl_locks set v = v + 1, owner = %s, ends = {self.now} + %s"
                         f" where owner is null or ends < {self.now}", owner, ttl_ms / 1000)
        return self.value_at("pawl_locks", 0) if taken.rowcount else None

    def lock_release(self, owner: str, token: int) -> None:
        self.run("update pawl_locks set owner = null where owner = %s", owner)

    def bank_open(self, accounts: int, value: int) -> None:
        for account in range(accounts):
            self.upsert("pawl_numbers", account, value, "pawl_numbers.v")

    def bank_read(self, accounts: int) -> list[Optional[int]]:
        return [self.value_at("pawl_numbers", account) for account in range(accounts)]

    def bank_transfer(self, source: int, to: int, value: int) -> bool:
        balances = {source: self.value_at("pawl_numbers", source) - value,
                    to: self.value_at("pawl_numbers", to) + value}
        if balances[source] < 0:
            return False
        for account, balance in sorted(balances.items()):
            self.run("update pawl_numbers set v = %s where k = %s", balance, account)
        return True

    def list_append_txn(self, value: list[list[Any]]) -> list[list[Any]]:
        for step in value:
            function, key, element = step
            if function == "r":
                step[2] = (self.value_at("pawl_values", key) or "").split()
            else:
                self.upsert("pawl_values", key, element, "concat(pawl_values.v, ' ', %s)", element)
        return value
