"""A seeded model of the copies that mirrors leave, which judges migrations and translations alike.

Producers write to the source, and move to the copy one by one. The mirror lags, starts again, may
copy aborted records, and may rewrite schema ids. Either may have producer ids. Then either log may
expire, and the source may be compacted. Each seed is a topic; SEEDS=FIRST:END chooses others."""

import os
import random
import re
from collections import Counter
from dataclasses import dataclass, replace

import krc
import pytest
from written_logs import Log, Record, write_logs

SEEDS = range(*map(int, os.environ.get("SEEDS", "0:200").split(":")))
OLD_ID, NEW_ID = bytes([0, 0, 0, 0, 1]), bytes([0, 0, 0, 0, 77])


class Cutover:
    def __init__(self, seed):
        self.chance = chance = random.Random(seed)
        self.source, self.copy, self.mirrored = Log(), Log(), 0
        self.copies_aborted, self.restarts, self.rewrites, rolls = (
            chance.random() < p for p in (0.3, 0.3, 0.2, 0.6))
        steps = chance.choice([0, 5, 60, 60, 200])
        moves = [chance.randint(steps // 4, 2 * steps) if rolls else steps for _ in range(3)]
        states = chance.choice([["plain"], ["plain", "committed", "aborted"]])
        has_ids, self.writer = seed % 2 == 1, 100 if seed % 3 == 0 else None
        for step in range(steps):
            producer = chance.choice(range(3))
            moved = step > moves[producer]
            record = Record(f"{'m' if moved else 'a'}{step}", step, chance.choice(states),
                            chance.choice([OLD_ID, OLD_ID, b""]), producer if has_ids else None)
            (self.copy if moved else self.source).add(record)
            self.mirror(chance.choice([0, 0, 1, 5]))
        self.restarts = False
        self.mirror(len(self.source.entries))
        self.originals = {record.name: at for at, record in self.source.delivered().items()}
        self.clean()
        ends = self.source.start, len(self.source.entries)
        self.groups = {ends[1], *(chance.randint(*ends) for _ in range(2))}

    def mirror(self, count):
        if self.restarts and self.chance.random() < 0.03:
            self.mirrored = self.chance.choice([0, self.chance.randint(0, self.mirrored)])
            self.writer = self.writer and self.writer + 1
        for entry in self.source.entries[self.mirrored:self.mirrored + count]:
            self.mirrored += 1
            if isinstance(entry, Record) and (entry.state != "aborted" or self.copies_aborted):
                prefix = NEW_ID if entry.prefix and self.rewrites else entry.prefix
                self.copy.add(replace(entry, state="plain", prefix=prefix, writer=self.writer))

    def clean(self):
        entries = self.source.entries
        self.loss = self.chance.choice([None] * 4 + ["compacted", "expired", "copy", "idle"])
        if self.loss == "compacted":
            for at in range(len(entries) // 2):
                if getattr(entries[at], "state", None) == "plain" and self.chance.random() < 0.4:
                    entries[at] = None
        elif self.loss == "expired":
            self.source.start = self.chance.randint(0, len(entries))
        elif self.loss == "copy":
            self.copy.start = self.chance.randint(0, len(self.copy.entries) // 2)
        elif self.loss == "idle":
            self.copy.start = len(self.copy.entries)

    def truth(self, committed):
        there = self.copy.delivered()
        unread = [record.name for record in self.source.delivered(committed).values()]
        first = {record.name: at for at, record in reversed(there.items())}
        return Truth({at: record.name for at, record in there.items()}, unread, first,
                     [at for at, record in there.items() if record.name[0] == "m"],
                     {name for name, at in self.originals.items() if at < committed})


@dataclass
class Truth:
    there: dict  # offset -> name
    unread: list  # names in the source
    first: dict  # name -> its first offset there
    moved: list  # offsets of what only the copy has
    processed: set

    def gets(self, offset):
        return Counter(name for at, name in self.there.items() if at >= offset)

    def skipped(self, offset):
        gets = self.gets(offset)
        return [name for name in self.unread + [self.there[at] for at in self.moved]
                if name not in gets]

    def repeats(self, offset):
        return sum(count - (name not in self.processed) for name, count in self.gets(offset).items()
                   if name in self.processed or name in self.unread)


def judge(cutover, m):
    truth = cutover.truth(m.committed)
    if m.offset is None:
        assert cutover.loss in ("copy", "idle") and (truth.unread or truth.there)
        return
    passed = [at for at in truth.moved if at < m.offset]
    if "from a producer that has moved" in m.evidence:  # the command warns, or exits with 3
        assert cutover.loss in ("compacted", "expired") and truth.moved and m.passed != 0
        suspect = int(re.search(r"from offset (\d+) of the target", m.evidence)[1])
        assert suspect <= min(passed, default=suspect)
        assert not set(truth.unread) - set(truth.gets(m.offset))
        return
    if m.passed is None:  # the command warns
        assert "older than all in the source" in m.evidence and passed
        assert cutover.copy.entries[passed[0]].second < min(
            record.second for record in cutover.source.delivered().values())
        return
    assert m.is_incomplete or not truth.skipped(m.offset)
    assert m.verdict != krc.Verdict.EXACT or not m.is_incomplete
    assert m.passed == 0 and not passed
    assert m.reprocessed is None or m.reprocessed >= truth.repeats(m.offset)
    if cutover.loss in (None, "compacted", "expired"):
        assert not m.is_incomplete
    if cutover.loss == "idle":
        assert m.offset == cutover.copy.start and m.is_incomplete == bool(truth.unread)
    if cutover.loss is None and truth.unread and m.committed > 0:
        place = truth.first[truth.unread[0]]
        safe = min([place, *truth.moved])
        is_after_repeats = "only processed or aborted records are skipped" in m.evidence
        assert m.offset > safe if is_after_repeats else m.offset == safe
        assert m.reprocessed is not None
        assert (m.verdict == krc.Verdict.EXACT) == (safe == place)


@pytest.fixture(scope="module")
def world(tmp_path_factory):
    folder = tmp_path_factory.mktemp("cutovers")
    cutovers = {f"t{seed}": Cutover(seed) for seed in SEEDS}
    old = write_logs(folder / "old", {topic: c.source for topic, c in cutovers.items()})
    new = write_logs(folder / "new", {topic: c.copy for topic, c in cutovers.items()})
    with krc.Admin({"log.dirs": old}) as source, \
            krc.Admin({"log.dirs": new, "offset.store.file": folder / "new.db"}) as target:
        yield cutovers, source, target


def results(found):
    return {(m.topic, m.committed): (m.offset, m.passed, m.is_incomplete,
                                     m.reprocessed, m.verdict) for m in found}


def test_no_unread_record_is_passed_silently(world):
    cutovers, source, target = world
    text = "".join(f"g{at},{topic},0,{at}\n" for topic, c in cutovers.items() for at in c.groups)
    plan = source.plan_migration(target, krc.Offsets.from_text(text))
    migrated = [change.migration for change in plan]
    translation = source.translate_offsets(target, text=text)
    assert results(migrated) == results(row.migration for row in translation)
    faults = []
    for m in migrated:
        try:
            judge(cutovers[m.topic], m)
        except AssertionError as fault:
            faults.append(f"{m.topic}, {cutovers[m.topic].loss}, at {m.committed}: {m.offset}, "
                          f"{m.evidence}: {str(fault).splitlines()[0]}")
    assert not faults, "\n".join([f"{len(faults)} of {len(migrated)}", *faults])
    for clause in "only in the target", "schema ids", "read again", "has read everything":
        assert sum(clause in m.evidence for m in migrated) > len(SEEDS) // 50
