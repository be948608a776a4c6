"""Writes log directories, in which each record is a batch of its own."""

import struct
from dataclasses import dataclass, field

import logs
from logs import CONTROL, TIME, TRANSACTIONAL


def batch(offset, time, key, value, attributes=0, writer=None):
    writer = 7 if attributes and writer is None else writer
    producer = (-1, -1, -1) if writer is None else (writer, 0, 0)
    return logs.batch(offset, [logs.Record(value, key, time)], attributes, producer, leader_epoch=0)


@dataclass(frozen=True)
class Record:
    name: str
    second: float
    state: str = "plain"  # or "committed" or "aborted", by a marker that follows it
    prefix: bytes = b""  # of its value
    writer: int | None = None  # its producer id; a transaction always has one


@dataclass
class Log:
    """`entries` has a Record, "committed" or "aborted" for each offset; None: it is compacted."""

    entries: list = field(default_factory=list)
    start: int = 0

    def add(self, *records):
        for record in records:
            self.entries += [record] if record.state == "plain" else [record, record.state]
        return self

    def delivered(self, start=0):
        """offset -> record"""
        return {at: entry for at, entry in enumerate(self.entries)
                if at >= max(start, self.start) and isinstance(entry, Record)
                and entry.state != "aborted"}

    def batches(self):
        for at, entry in list(enumerate(self.entries))[self.start:]:
            if isinstance(entry, Record):
                name = entry.name.encode()
                yield batch(at, TIME + int(1000 * entry.second), name, entry.prefix + name,
                            0 if entry.state == "plain" else TRANSACTIONAL,
                            entry.writer if entry.state == "plain" else None)
            elif entry is not None:
                yield batch(at, TIME, struct.pack(">hh", 0, entry == "committed"), bytes(6),
                            TRANSACTIONAL | CONTROL)


def write_logs(root, logs):
    """`logs`: topic -> its only partition."""
    ends, cleaned = [], []
    for topic, log in logs.items():
        (root / f"{topic}-0").mkdir(parents=True)
        (root / f"{topic}-0/{log.start:020}.log").write_bytes(b"".join(log.batches()))
        ends.append(f"{topic} 0 {len(log.entries)}\n")
        cleaned += ends[-1:] * (None in log.entries)
    for name, lines in ("replication", ends), ("cleaner", cleaned):
        (root / f"{name}-offset-checkpoint").write_text(f"0\n{len(lines)}\n" + "".join(lines))
    return root
