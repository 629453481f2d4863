"""A client of MySQL and MariaDB."""
# Names: mysql mariadb
# Workloads: list-append register cas-register delete-register set counter unique-ids queue lock bank
# Port: 3306
# Login: --password $MARIADB_ROOT_PASSWORD
# Login: --password $MYSQL_ROOT_PASSWORD
# Login: --user $MARIADB_USER --password $MARIADB_PASSWORD --database $MARIADB_DATABASE
# Login: --user $MYSQL_USER --password $MYSQL_PASSWORD --database $MYSQL_DATABASE
# Needs: pymysql, Debian's python3-pymysql or conda-forge's pymysql

from typing import Any

import pymysql  # type: ignore

from client_loop import REPLICAS, new_parser, serve
from sql_workloads import SqlClient, add_sql_options

DEADLOCK = 1213
READ_ONLY = 1290


class MySql(SqlClient):
    text_type = "mediumtext collate ascii_bin"
    now = "unix_timestamp(now(6))"
    on_conflict = "on duplicate key update"

    def open(self, server: str, isolation: str) -> Any:
        options = self.options
        connection = pymysql.connect(host=server, port=options.port, user=options.user, password=options.password)
        if not self.has_tables and server not in REPLICAS:
            connection.query(f"create database if not exists `{options.database}`")
        connection.select_db(options.database)
        connection.query(f"set session transaction isolation level {isolation}")
        return connection

    def is_rollback(self, error: Exception) -> bool:
        return isinstance(error, pymysql.OperationalError) and error.args[0] == DEADLOCK

    def is_read_only(self, error: Exception) -> bool:
        return isinstance(error, pymysql.MySQLError) and error.args[0] == READ_ONLY


parser = new_parser(__doc__, 3306)
add_sql_options(parser, user="root", database="pawl")
serve(MySql(parser.parse_args()))
