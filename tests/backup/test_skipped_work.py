"""A migration or a restore warns if a rehearsal or commit metadata makes a group skip work."""

import base64
import json
import random
import re
import struct

import pytest
from model import Cluster
from scene import Scene, krc

PLACE = "t", 0
BIT_SET = "bAB0/u///u///u///u///u8PAA=="  # of 116 offsets
WARNING = "Parallel Consumer's map of finished offsets"
DROPPED = "without Parallel Consumer's map"


def encoded(magic, body):
    return base64.b64encode(magic + body).decode()


def zstd(body):
    """A frame with one raw block."""
    return b"\x28\xb5\x2f\xfd\x00\x58" + (len(body) << 3 | 1).to_bytes(3, "little") + body


def maps_of(span):
    """In each of the eight encodings, all offsets but the first are finished."""
    bits = (2**span - 2).to_bytes((span + 7) // 8 + 1, "little")
    bodies = {
        b"la": struct.pack(">h", span) + bits,
        b"os": struct.pack(">i", span) + bits,
        b"nJ": struct.pack(">2h", 1, span - 1),
        b"ep": struct.pack(">2i", 1, span - 1),
    }
    return [m for k, b in bodies.items() for m in (encoded(k[:1], b), encoded(k[1:], zstd(b)))]


class Move(Scene):
    def __init__(self, folder):
        super().__init__(folder)
        self.target.tell("identify", "other")
        self.copy = Cluster(self.target)

    def fill(self, cluster, transactions=(), partitions=1):
        """Writes six batches of five records, and returns their offsets."""
        cluster.create("t", partitions)
        for batch in range(6):
            cluster.produce(PLACE, "abcde", producer=7 if batch in transactions else 0)
            cluster.end_transaction(7)
        return [batch.offset + i for batch in cluster.log(PLACE).batches for i in range(5)]

    def sides(self):
        return "-b", self.source.address, "--to-bootstrap-server", self.target.address

    def migrate(self, *more, status=0):
        """Returns the messages, without the count of commits."""
        done = krc("offsets", "migrate", "-g", "g", *self.sides(), *more, status=status)
        return re.sub(r"(?m)^krc: committed \d+ of .*\n", "", done.stderr)

    def export(self, brokers):
        return krc("offsets", "export", "-b", brokers.address, "-g", "g", "-J", status=0).stdout

    def committed(self):
        row = json.loads(self.export(self.target))[0]
        return row["offset"], row.get("metadata") or ""


@pytest.fixture
def m(tmp_path):
    with Move(tmp_path) as move:
        yield move


# ---- Rehearsals


def rehearse(m, offset, *metadata, transactions=()):
    m.fill(m.cluster, partitions=2)
    m.fill(m.copy, transactions, partitions=2)
    m.source.tell("commit", *PLACE, offset, *metadata)
    line = "--report", m.folder / "report", "--execute"
    assert m.migrate(*line) == m.migrate(*line, "--strict") == ""
    return line


def test_the_group_has_read_on(m):
    line = rehearse(m, 3)
    for offset in 4, 29:
        m.copy.commit(PLACE, offset)
        assert f"is at offset {offset} of t-0" in m.migrate(*line, status=3)
    assert "--force and a new report" in m.migrate(*line, status=3)
    assert m.committed() == (29, "")
    assert m.migrate("--report", m.folder / "new", "--execute", "--force") == ""
    assert m.committed() == (3, "")


def test_the_group_has_passed_only_a_marker(m):
    line = rehearse(m, 30, transactions=[5])
    m.copy.commit(PLACE, 31)
    assert m.migrate(*line) == ""


def test_only_the_map_has_moved_on(m):
    line = rehearse(m, 3, maps_of(5)[0])
    m.target.tell("commit", *PLACE, 3, maps_of(20)[0])
    assert "later records marked as finished" in m.migrate(*line, status=3)
    assert m.migrate("--report", m.folder / "new", "--execute", "--force") == ""
    assert m.committed() == (3, maps_of(5)[0])


def test_an_offset_that_only_the_target_has(m):
    line = rehearse(m, 3)
    for cluster in m.cluster, m.copy:
        cluster.produce(("t", 1), "ab")
    m.copy.commit(("t", 1), 2)
    assert "krc offsets delete -t t:1" in m.migrate(*line, status=3)
    store = m.folder / "db"
    krc("offsets", "import", "--store", store, "-", input="g,t,1,2", status=0)
    assert "krc offsets delete -t t:1" in m.migrate("--to-store", store, "--execute", status=3)
    krc("offsets", "delete", "-t", "t:1", "-gg", "--store", store, "--execute", status=0)
    assert m.migrate("--to-store", store, "--execute") == ""
    m.cluster.commit(("t", 1), 2)
    assert "rehearsal" not in m.migrate(*line, "-t", "t:0")


# ---- Offset maps


@pytest.mark.parametrize("seed", range(16))
def test_a_map_gets_a_warning_just_if_it_would_mean_other_records(m, seed):
    chance = random.Random(seed)
    here, there = (m.fill(c, chance.sample(range(6), 2)) for c in (m.cluster, m.copy))

    def shifts(copy, first, last):
        return len({here[i] - copy[i] for i in range(first, last + 1)}) > 1

    for _ in range(3):
        first = chance.randrange(20)
        last = first + chance.randrange(1, 10)
        metadata = maps_of(here[last] - here[first] + 1)[seed % 8]
        m.source.tell("commit", *PLACE, here[first], metadata)
        assert (DROPPED in m.migrate()) == shifts(there, first, last)
    m.back_up()
    m.restore(status=0)
    assert m.committed()[1] == ("" if shifts(range(30), first, last) else metadata)


def test_a_copy_that_is_behind(m):
    m.fill(m.cluster, [3])
    m.fill(m.copy)
    m.copy.truncate(PLACE, 10)
    for span, warns in (17, False), (19, True):
        m.source.tell("commit", *PLACE, 3, maps_of(span)[0])
        assert (DROPPED in m.migrate()) == warns


def test_other_metadata_gets_no_warning(m):
    m.fill(m.cluster, range(6))
    m.fill(m.copy)
    streams = [encoded(bytes([version]), struct.pack(">q", 1790000000000)) for version in (1, 2)]
    words = "blue", "bookmark", "bibliography", "billingCycle", "Zeitgeistern", "SomeHost", "cAAA"
    own = "anchors 0,4,0,1,1790000000000,7,0", "chosen 1790000000000 t", "krc1 offset=7"
    for metadata in *streams, *words, *own, '{"a":1}', "bA==", BIT_SET[:12]:
        m.source.tell("commit", *PLACE, 7, metadata)
        assert m.migrate("--execute") == "", metadata
        assert m.committed() == (6, metadata)


def test_a_migration_drops_a_map_that_does_not_fit(m):
    m.fill(m.cluster, range(6))
    m.fill(m.copy)
    m.source.tell("commit", *PLACE, 7, BIT_SET)
    m.target.tell("commit", *PLACE, 1, "before")
    line = "--report", m.folder / "report", "--execute"
    assert DROPPED in m.migrate(*line)
    assert m.committed() == (6, "")
    assert m.migrate(*line) == ""
    m.target.tell("commit", *PLACE, 6, BIT_SET)  # as releases before 1.0 did
    assert "run again with --drop-metadata" in m.migrate(*line, status=3)
    assert m.migrate(*line, "--drop-metadata") == m.migrate(*line) == ""
    assert m.committed() == (6, "")
    m.migrate("--undo", *line[1:])
    assert m.committed() == (1, "before")


@pytest.mark.parametrize("has_store", [False, True])
def test_a_restore_drops_a_misplaced_map_also_after_its_commit(m, has_store):
    m.fill(m.cluster, range(6))
    m.source.tell("commit", *PLACE, 7, BIT_SET)
    m.back_up()
    line = m.restore_words("-q", *["--store", m.folder / "db"] * has_store)
    own = maps_of(5)[0]
    assert not krc(*line, status=0).stderr
    assert m.committed() == (6, "")
    for found, flags, left in (BIT_SET, [], ""), (own, [], own), (own, ["--drop-metadata"], ""):
        m.target.tell("commit", *PLACE, 6, found)
        assert not krc(*line, *flags, status=0).stderr
        assert m.committed() == (6, left)


def test_the_markers_of_a_restore_shift_a_map(m):
    m.fill(m.cluster)
    m.source.tell("commit", *PLACE, 7, maps_of(10)[0])
    m.back_up()
    line = [word for word in m.restore_words() if word != "--no-transactions"]
    krc(*line, "--until", 10, "--no-groups", status=0)
    krc(*line, status=0)
    assert m.committed() == (7, "")


def test_a_translated_export(m):
    m.fill(m.cluster, range(6))
    m.fill(m.copy)
    m.source.tell("commit", *PLACE, 7, BIT_SET)
    (m.folder / "old").write_text(m.export(m.source).replace("==", "==\\u0000"))
    done = krc("offsets", "translate", "--from-file", m.folder / "old", *m.sides(), "-q", status=3)
    assert WARNING in done.stderr
