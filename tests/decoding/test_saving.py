"""krc.sql saves each record once through a failure of the registry, whatever a handler catches."""

import sqlite3
from contextlib import closing

import krc.sql
import pytest
from krc import errors
from test_outages import DOWN, PATIENT, UNKNOWN


def run(topic, caught, wraps=False, type=None, **options):
    """Returns the saved values."""

    def save(db, batches):
        for record in (record for batch in batches for record in batch):
            try:
                value = record.decoded_value(type)
            except caught as error:
                if wraps and not isinstance(error, ValueError):
                    raise RuntimeError("the framework's own") from None
                value = "set aside"
            db.execute("INSERT INTO saved VALUES (?)", [value])

    def connect():
        return sqlite3.connect(topic.work / "saved.db")

    with closing(connect()) as db, krc.sql.Consumer(topic.properties(**PATIENT), connect) as saver:
        db.execute("CREATE TABLE IF NOT EXISTS saved (value)")
        saver.join("t")
        saver.run(save, **options)
        return [value for (value,) in db.execute("SELECT * FROM saved")]


@pytest.fixture(autouse=True)
def records(topic):
    topic.write([topic.avro("int")(1), b"bad", *map(topic.avro("long"), [2, 3])])


@pytest.mark.parametrize("caught, wraps", [(ValueError, 0), (Exception, 0), (Exception, 1)])
def test_an_outage_is_retried(topic, caught, wraps):
    topic.registry.faults = [None, DOWN, DOWN, DOWN]
    assert run(topic, caught, wraps) == [1, "set aside", 2, 3]


@pytest.mark.parametrize(
    "fault, caught, raised",
    [
        (DOWN, Exception, errors.StoreError),
        ((401, {}), Exception, errors.RefusedError),
        (UNKNOWN, (ValueError, KeyError), errors.UnknownSchemaError),
    ],
)
def test_the_next_run_continues(topic, fault, caught, raised):
    topic.registry.faults = [None, *[fault] * 1000]
    with pytest.raises(raised, match="t-0: cannot decode the value at offset"):
        run(topic, caught, retry_seconds=0)
    topic.registry.faults = []
    assert run(topic, caught) == [1, "set aside", 2, 3]


@pytest.mark.parametrize("type", ["avr", "bytes"])
def test_a_wrong_setting_sets_no_record_aside(topic, type):
    with pytest.raises(errors.StateError):
        run(topic, Exception, type=type)
    assert run(topic, Exception) == [1, "set aside", 2, 3]


def test_a_handler_may_choose_to_set_unknown_ids_aside(topic):
    topic.registry.faults = [UNKNOWN] * 2
    assert run(topic, (ValueError, errors.UnknownSchemaError)) == ["set aside"] * 2 + [2, 3]
