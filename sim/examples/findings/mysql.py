"""Runs each line of its input as a statement in MySQL."""

import sys

import pymysql  # type: ignore

with pymysql.connect(host="db", user="root", autocommit=True, read_timeout=5) as session, session.cursor() as cursor:
    for statement in sys.stdin:
        cursor.execute(statement)
        print(cursor.fetchall())
