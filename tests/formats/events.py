"""Events whose times are late, random or null, and DuckDB as the judge of their directories."""

import json

import duckdb
from logs import TIME

BY_FIELD = "--partition-by", "hour", "--time-field", "value.event.time"


def events(rng, count):
    """Each event's id is its index."""
    for i in range(count):
        on_time = TIME + i * 10_000
        late, wild = on_time - rng.randrange(10**7), rng.randrange(10**11, 10**14)
        (time,) = rng.choices([on_time, late, wild, None], [93, 5, 1, 1])
        yield json.dumps({"id": i, "event": {"time": time}}).encode()


def assert_each_once_in_its_hour(directories, count):
    files = [str(file) for directory in directories for file in directory.rglob("*.parquet")]
    rows = duckdb.connect(config={"autoinstall_known_extensions": False}).execute(
        """SELECT (decode(value)->>'id')::INT AS id,
                  date_trunc('hour', coalesce(epoch_ms((decode(value)->>'$.event.time')::BIGINT),
                                              make_timestamp(epoch_us(timestamp))))
                  = dt + to_hours(hour)
           FROM read_parquet(?, hive_types = {'dt': DATE, 'hour': INT}) ORDER BY id""",
        [files],
    )
    assert rows.fetchall() == [(i, True) for i in range(count)]
