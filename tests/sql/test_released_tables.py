"""Continues each release's tables, whose rows stand at offset 100 of the golden logs."""

import json
from pathlib import Path

import pytest

import krc.sql

SAMPLES = sorted(Path("tests/data/releases").glob("*-consumers.json"))
FIXTURES = {"log.dirs": "tests/data/fixtures/kafka-4.3.1", "group.id": "g"}


def places(batches):
    return [(batch.partition, offset) for batch in batches for offset in batch.offsets()]


@pytest.mark.parametrize("path", SAMPLES, ids=lambda path: path.name[:8])
@pytest.mark.parametrize("dialect", ["postgresql", "mariadb", "sqlite"])
def test_its_tables_go_on(databases, path, dialect):
    sample, server, saved = json.loads(path.read_text()), databases[dialect], []
    server.query(*filter(str.strip, sample["schemas"][dialect].split(";")), *sample["rows"])
    for _ in range(2):
        with krc.sql.Consumer(FIXTURES, server.connect) as consumer:
            consumer.subscribe("txns")
            consumer.run(lambda _, batches: saved.extend(places(batches)))
    with krc.Consumer(FIXTURES) as reader:
        reader.subscribe("txns", start=krc.EARLIEST)
        assert sorted(saved) == sorted(place for place in places(reader) if place[1] >= 100) != []
