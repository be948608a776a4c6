"""Writes the logs in tests/data/debezium/logs.  It needs PYTHONPATH=tests/kafka."""

from base64 import b64encode
from pathlib import Path

from logs import TIME, Record, write_log
from topics import enveloped

TEXT, INTEGER = {"type": "string"}, {"type": "int32"}
DECIMAL = {
    "type": "bytes",
    "name": "org.apache.kafka.connect.data.Decimal",
    "parameters": {"scale": "2", "connect.decimal.precision": "10"},
}
ROWS = [("tea", (INTEGER, 1)), ("rice", (INTEGER, 25)), ("salt", (DECIMAL, "APo="))]
SOLD_AT = {"type": "int64", "name": "io.debezium.time.MicroTimestamp", "field": "sold_at"}
SALE = {"type": "struct", "fields": [TEXT | {"field": "item"}, SOLD_AT]}
SALES = [("tea", 1_699_999_000), ("rice", 1_699_999_500), ("salt", 1_699_900_000)]
ORDER = {"type": "struct", "fields": [INTEGER | {"field": "id"}, DECIMAL | {"field": "price"}]}
ORDERS = [("c", 1, 1230), ("c", 2, 875), ("u", 1, 123), ("c", 3, 99), ("u", 2, 88), ("c", 4, 150)]

logs = Path("tests/data/debezium/logs")
records = [Record(enveloped(item=(TEXT, item), kg=kg)) for item, kg in ROWS]
write_log(logs, records, "stock-0", per_batch=1)
rows = [{"item": item, "sold_at": seconds * 10**6} for item, seconds in SALES]
changes = [enveloped(before=(SALE, None), after=(SALE, row), op=(TEXT, "c")) for row in rows]
write_log(logs, [*map(Record, changes)], "sales-0", per_batch=1)
orders = []
for index, (op, id, cents) in enumerate(ORDERS):
    after = {"id": id, "price": b64encode(cents.to_bytes(2, "big")).decode()}
    value = enveloped(after=(ORDER, after), op=(TEXT, op))
    orders.append(Record(value, timestamp=TIME + index * 600_000))
write_log(logs, orders, "orders-0", per_batch=1)
(logs / "meta.properties").write_text("version=1\nnode.id=1\ncluster.id=a3JjIGNoZWNrLWJyb2tlcg\n")
