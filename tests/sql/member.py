"""A member on krc.sql: member.py DIALECT ADDRESS FOLDER PROPERTIES.

A file in FOLDER orders a fault, which strikes the first member that can remove the file.
"""

import json
import os
import signal
import socket
import sys

import krc.sql

dialect, address, folder, properties = sys.argv[1:]
if dialect == "postgresql":
    from psycopg import Connection, OperationalError
elif dialect == "mariadb":
    from pymysql import OperationalError
    from pymysql.connections import Connection
else:
    from sqlite3 import Connection, OperationalError


def is_ordered(fault):
    try:
        os.unlink(f"{folder}/{fault}")
    except FileNotFoundError:
        return False
    return True


def suffer(moment):
    for name, number in ("kill", signal.SIGKILL), ("freeze", signal.SIGSTOP):
        if is_ordered(f"{name} {moment}"):
            os.kill(os.getpid(), number)


class Faulty(Connection):
    has_records = False

    def commit(self):
        has_records, self.has_records = self.has_records, False
        if not has_records:
            return super().commit()
        suffer("before COMMIT")
        super().commit()
        suffer("after COMMIT")
        if is_ordered("lose the response to COMMIT"):
            if dialect == "sqlite":
                raise OperationalError("disk I/O error")
            descriptor = (self._sock if dialect == "mariadb" else self).fileno()
            with socket.socket(fileno=os.dup(descriptor)) as own:
                own.shutdown(socket.SHUT_RDWR)
            self.cursor().execute("SELECT 1")  # raises the driver's own exception


def connect():
    if dialect == "sqlite":
        return Faulty(address, timeout=60)
    where = {"host": "127.0.0.1", "port": int(address)}
    if dialect == "mariadb":
        return Faulty(**where, user="root", database="test", ssl_disabled=True)
    return Faulty.connect(**where, user="krc", dbname="postgres")


def save(db, batches):
    suffer("in the handler")
    rows = [(b.partition, r.offset, bytes(r.value).decode()) for b in batches for r in b]
    insert = "INSERT INTO saved VALUES (?, ?, ?)"
    db.cursor().executemany(insert if dialect == "sqlite" else insert.replace("?", "%s"), rows)
    db.has_records = True


with krc.sql.Consumer(json.loads(properties), connect) as consumer:
    signal.signal(signal.SIGTERM, lambda *_: consumer.stop())
    consumer.join("t")
    consumer.run(save, records=10)
