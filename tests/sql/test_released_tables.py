"""Continues each release's tables, whose rows stand at offset 100 of the golden logs."""

import json
from pathlib import Path

import pytest

import krc.sql

PATHS = sorted(Path("tests/data/releases").glob("*-consumers.json"))
SAMPLES = {path.name[:8]: json.loads(path.read_text()) for path in PATHS}
FIXTURES = {"log.dirs": "tests/data/fixtures/kafka-4.3.1", "group.id": "g"}


def places(batches):
    return [(batch.partition, offset) for batch in batches for offset in batch.offsets()]


@pytest.mark.parametrize(("release", "dialect"),
                         [(it, dialect) for it in SAMPLES for dialect in SAMPLES[it]["schemas"]])
def test_its_tables_go_on(empty, release, dialect):
    sample, server, saved = SAMPLES[release], empty(dialect), []
    server.query(*filter(str.strip, sample["schemas"][dialect].split(";")), *sample["rows"])
    for _ in range(2):
        with krc.sql.Consumer(FIXTURES, server.connect) as consumer:
            consumer.subscribe("txns")
            consumer.run(lambda _, batches: saved.extend(places(batches)))
    with krc.Consumer(FIXTURES) as reader:
        reader.subscribe("txns", start=krc.EARLIEST)
        assert sorted(saved) == sorted(place for place in places(reader) if place[1] >= 100) != []
