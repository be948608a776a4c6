"""Saves each record once in the application's own database: SQLite, PostgreSQL, MariaDB or MySQL.

    def save(db, batches):
        rows = [(value,) for batch in batches for value in batch.value_bytes()]
        db.cursor().executemany("INSERT INTO orders VALUES (%s)", rows)

    with krc.sql.Consumer(properties, lambda: psycopg.connect(DSN)) as consumer:
        consumer.join("orders")
        consumer.run(save, records=500)

docs/consume/service.md is the guide, and docs/reference/services.md describes the tables.
"""

from ._consumer import Consumer
from ._dialects import schema
from ._failures import TryLater

__all__ = ["Consumer", "TryLater", "schema"]
