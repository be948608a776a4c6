"""The engines in docs/reference/tables.md: what each reads from portable files.

With CONTROL=1, pyarrow rewrites the files first, which shows whether a failure is krc's.
"""
import functools
import os
import pickle
import random
import subprocess
import sys
from datetime import date, datetime, time
from decimal import Decimal
from pathlib import Path

import pyarrow.parquet
import pytest

from logs import TIME, Record
from tenants import NONE, PIECES
from topics import Registry, Topic, aliased, array, decimal_type, enveloped, field, logical, record

ENGINES = os.environ.get("ENGINES", "duckdb polars pyarrow spark4").split()
SPARKS = [engine for engine in ENGINES if engine.startswith("spark")]
PYTHONS = dict.fromkeys(["duckdb", "polars", "pyarrow"], sys.executable) | {
    "spark4": "build/spark/bin/python"}
ID = "f0e1d2c3-b4a5-4697-8879-6a5b4c3d2e1f"


def of_avro(topic, **fields):
    """Each field is a type, a value, and perhaps what is read instead."""
    write = topic.avro(record("R", **{name: ["null", it[0]] for name, it in fields.items()}))
    return [(write({name: it[1] for name, it in fields.items()}),
             {name: it[-1] for name, it in fields.items()}), (write(dict.fromkeys(fields)), {})]


def scalars(topic):
    return of_avro(topic, a=("boolean", True), b=("int", -2**31), c=("long", 2**63 - 1),
                   d=("float", 1.5), e=("double", 0.1), f=("string", "größe" * 20),
                   g=("bytes", b"\xff"), h=(logical("string", "uuid"), ID))


def decimals(topic):
    return of_avro(topic, a=(decimal_type(9, 2), Decimal("-12.34")),
                   b=(decimal_type(18, 0), Decimal(10**18 - 1)),
                   c=(decimal_type(65, 30), Decimal("1.5")))


def unsigned(topic):
    write = topic.protobuf("message A { uint64 n = 1; }")
    return [(write(field(1, n)), {"n": Decimal(n)}) for n in (2**64 - 1, 0)]


def times(topic):
    second = datetime(1970, 1, 1, 0, 0, 1)
    return of_avro(topic, a=(logical("int", "date"), date(2024, 2, 29)),
                   b=(logical("int", "time-millis"), time(1, 2, 3), "01:02:03.000"),
                   c=(logical("long", "timestamp-millis"), 1000, second),
                   d=(logical("long", "timestamp-nanos"), 10**9 + 1, second),
                   e=(logical("long", "local-timestamp-micros"), 10**6, second))


def lists(topic):
    return of_avro(topic, a=(array(["null", "int"]), [1, None]),
                   b=({"type": "map", "values": "string"}, {"k": "v"}),
                   c=(array(record("Line", n="int")), [{"n": 1}]))


def json(topic):
    price = {"type": "bytes", "name": "org.apache.kafka.connect.data.Decimal",
             "parameters": {"scale": "2"}}
    data = enveloped(**{"net price": (price, "BNI="), "any-thing": ({"type": "struct"}, {})})
    return [(data, {"net_price": Decimal("12.34"), "any-thing": "{}"})]


def extremes(topic):
    write = topic.protobuf("""import "google/protobuf/timestamp.proto";
        message A { google.protobuf.Timestamp at = 1; optional string s = 2; }""")
    return [(write(field(1, field(1, -62135596800 + 2 * 86400))), {"at": datetime(1, 1, 3)}),
            (write(field(1, field(1, 2**60)) + field(2, b"a")), {"s": "a"}),
            (Record(write(field(2, b"\xff")), timestamp=TIME * 10**6), {}), (b"junk", {})]


def widened(topic):
    old = topic.avro(record("R", kg="int", gone="int"))
    new = topic.avro(record("R", kg="double", added="string"))
    return [(None, {})] + [(write(value), value) for write, value in [
        (old, {"kg": 1, "gone": 5}), (new, {"kg": 2.4, "added": "x"})]]


def aliases(topic):
    card, cash = record("shop.Card", cents="int"), record("shop.Cash", coins="int")
    old = topic.avro(record("R", pay=["null", card]))
    new = topic.avro(aliased(record("R", paid=["null", card, cash]), paid=["pay"]))
    return [(old({"pay": {"cents": 1}}), {"paid.shop_Card.cents": 1}),
            (new({"paid": {"cents": 2}}), {"paid.shop_Card.cents": 2}),
            (new({"paid": {"coins": 3}}), {"paid.shop_Cash.coins": 3})]


def renamed(topic):
    return [(topic.protobuf(f"message A {{ {it} = 1; }}")(field(1, 7)), {"new": 7})
            for it in ("int32 old", "int64 new")]


def long_strings(topic):
    """No dictionary has room for all of them."""
    write = topic.avro(record("R", s=["null", "string"]))
    texts = [None, "short", *(letter * 400_000 for letter in "abc")]
    return [(write({"s": text}), {"s": text}) for text in texts]


def many_pages(topic):
    """Values repeat in the first page and then do not, so a column changes its encoding."""
    rng = random.Random(1)
    write = topic.avro(record("R", i="int", n="long", f="float", d=["null", "double"], b="bytes",
                              s=["null", "string"], texts=array("string"), numbers=array("long"),
                              late=["null", "string"]))
    values = []
    for row in range(40_000):
        n = rng.randrange(-9, 9) if row < 20_000 else rng.getrandbits(24)
        values.append({"i": n, "n": n << 30, "f": n / 2, "d": n / 3 if n % 5 else None,
                       "b": b"%80d" % n, "s": str(n) if n % 7 else None,
                       "texts": [f"{n + i:40}" for i in range(n % 4)], "numbers": [n] * (n % 3),
                       "late": "x" if row > 35_000 else None})
    return [(write(value), value) for value in values]


CASES = [scalars, decimals, unsigned, times, lists, json, extremes, widened, aliases, renamed,
         long_strings, many_pages]
SHALLOW = {".value.a": [1, None], ".value.b.k": "v"}
LIMITS = {("iceberg", lists): [SHALLOW | {".value.c": [{"n": 1}]}, {".value.c": []}],
          ("fastparquet", lists): [SHALLOW, {".value.a": []}]}


@pytest.fixture(scope="module")
def tables(tmp_path_factory):
    """The first records each have a partition; the last one has enough copies for dictionaries."""
    tables = {}
    for case in CASES:
        with Registry() as registry:
            topic = Topic(tmp_path_factory.mktemp(case.__name__), registry)
            records, values = zip(*case(topic), strict=True)
            copies = 1 if case in (long_strings, many_pages) else 40
            topic.write(*([it] for it in records[:5]), records * copies, per_batch=40_000)
            topic.replay("--portable", "--rotate", 1, status=3 if case is extremes else 0)
            if os.environ.get("CONTROL"):
                for file in topic.out.rglob("*.parquet"):
                    pyarrow.parquet.write_table(pyarrow.parquet.read_table(file), file)
            tables[case] = topic.out / "t", values[:5] + values * copies
    return tables


@pytest.fixture(scope="module")
def lake(tmp_path_factory):
    """Flat rows, in directories by tenants with hostile names."""
    names = [*PIECES, "Zürich 中", "a=b%c d/e", " a ", "%41", None, ""]
    with Registry() as registry:
        topic = Topic(tmp_path_factory.mktemp("lake"), registry)
        write = topic.avro(record("R", tenant=["null", "string"], price=decimal_type(9, 2)))
        topic.write([write({"tenant": name, "price": Decimal("1.25")}) for name in names])
        topic.replay("--portable", "--columns=value.*,offset", "--partition-by=value.tenant,day")
    return topic.out / "t", names


@pytest.fixture(scope="module")
def read(tables, lake, tmp_path_factory):
    """Each engine starts only once."""
    @functools.cache
    def by(engine):
        work = tmp_path_factory.mktemp("engine")
        places = {case: directory for case, (directory, _) in tables.items()}
        places |= {"lake": lake[0]} if engine in SPARKS else {}
        subprocess.run([os.path.abspath(PYTHONS.get(engine, "build/engines/bin/python")), "-B",
                        Path(__file__).with_name("engines.py"), engine, "rows", *places.values()],
                       cwd=work, env=os.environ | {"TZ": "UTC", "LC_ALL": "C.UTF-8"}, check=True,
                       timeout=900)
        return dict(zip(places, pickle.loads((work / "rows").read_bytes()), strict=True))
    return by


def flat(value, name=""):
    if isinstance(value, dict):
        return {k: v for key, it in value.items() for k, v in flat(it, f"{name}.{key}").items()}
    if isinstance(value, datetime):
        value = value.replace(tzinfo=None)
    return {} if value is None else {name: value}


def as_in_pandas(value):
    """fastparquet has neither decimals nor dates, and misreads an empty list in a struct,
    whoever wrote the file."""
    if value == []:
        return [None]
    if isinstance(value, Decimal):
        return pytest.approx(float(value), rel=1e-15)
    return datetime.combine(value, time()) if type(value) is date else value


@pytest.mark.parametrize("case", CASES)
@pytest.mark.parametrize("engine", ENGINES)
def test_the_default_read(tables, read, engine, case):
    rows = read(engine)[case]
    assert isinstance(rows, list), rows
    rows = [flat(row) for row in sorted(rows, key=lambda row: (row["partition"], row["offset"]))]
    expected = [flat(value, ".value") for value in tables[case][1]]
    if (engine, case) in LIMITS:
        expected = LIMITS[engine, case] * 41
    elif engine == "fastparquet":
        expected = [{name: as_in_pandas(it) for name, it in row.items()} for row in expected]
    assert [{k: v for k, v in row.items() if k.startswith(".value.")} for row in rows] == expected
    assert (rows[0][".topic"], rows[0][".timestamp"]) == ("t", datetime(2023, 11, 14, 22, 13, 20))


@pytest.mark.parametrize("engine", SPARKS)
def test_flat_rows_in_directories(lake, read, engine):
    """test_levels.py has the other engines."""
    rows = read(engine)["lake"]
    assert isinstance(rows, list), rows
    shown = dict.fromkeys([None, "", "__HIVE_DEFAULT_PARTITION__"], NONE)
    # Only these are escaped beyond ASCII, and Spark takes each escaped byte for a character.
    shown |= {name: name.encode().decode("latin-1") for name in "\x85\u2028\ufffe"}
    assert sorted(rows, key=lambda row: row["offset"]) == [
        {"value_tenant": name, "price": Decimal("1.25"), "offset": offset,
         "tenant": shown.get(name, name), "dt": date(2023, 11, 14)}
        for offset, name in enumerate(lake[1])]
