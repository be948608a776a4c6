"""Finds the stack for a plain connection, which may also be the one inside a framework."""

from .base import Stack, is_a, unsupported
from .mysql import Mysqlclient, PyMySQL
from .psycopg import Psycopg
from .psycopg2 import Psycopg2
from .sqlite import Sqlite


def driver_of(db: object, lender: object = None) -> Stack:
    """`lender` is the object whose method has returned the connection."""
    if is_a(db, "sqlite3"):
        return Sqlite(db)
    if is_a(db, "psycopg"):
        return Psycopg(db)
    if is_a(db, "psycopg2.extensions", "connection"):
        is_pool = is_a(lender, "psycopg2.pool", "AbstractConnectionPool")
        return Psycopg2(db, lender if is_pool else None)
    if is_a(db, "pymysql.connections"):
        return PyMySQL(db)
    if is_a(db, "MySQLdb.connections"):
        return Mysqlclient(db)
    raise unsupported(db)
