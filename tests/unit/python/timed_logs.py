"""Logs whose markers and aborted records have misleading times, and a plain scan of them."""
import random
import struct
from dataclasses import dataclass, field
from pathlib import Path

from logs import CONTROL, TIME, TRANSACTIONAL, Record, batch


@dataclass
class Entry:
    offset: int
    time: int
    fate: str  # "committed", "aborted", "open" or "marker"
    producer: int = 0


@dataclass
class Log:
    entries: list[Entry] = field(default_factory=list)
    data: bytes = b""
    end: int = 0

    def append(self, records: list[Record], fate: str, producer: int, attributes: int) -> None:
        self.data += batch(self.end, records, attributes, (producer or -1, 0, -1), leader_epoch=0)
        self.entries += [Entry(self.end + i, record.timestamp, fate, producer)
                         for i, record in enumerate(records)]
        self.end += len(records)

    def produce(self, times: list[int], producer: int = 0) -> None:
        self.append([Record(b"v", None, time) for time in times],
                    "open" if producer else "committed", producer, TRANSACTIONAL if producer else 0)

    def mark(self, producer: int, time: int, commits: bool = True) -> None:
        for entry in self.entries:
            if entry.fate == "open" and entry.producer == producer:
                entry.fate = "committed" if commits else "aborted"
        self.append([Record(bytes(6), struct.pack(">hh", 0, commits), time)], "marker", producer,
                    TRANSACTIONAL | CONTROL)

    def write(self, directory: Path) -> Path:
        (directory / "t-0").mkdir(parents=True)
        (path := directory / "t-0" / f"{0:020}.log").write_bytes(self.data)
        return path

    def visible_end(self, committed: bool = True) -> int:
        return next((e.offset for e in self.entries if committed and e.fate == "open"), self.end)

    def delivered(self, committed: bool = True) -> list[Entry]:
        fates = ["committed"] if committed else ["committed", "aborted", "open"]
        end = self.visible_end(committed)
        return [e for e in self.entries if e.fate in fates and e.offset < end]

    def between(self, start: int, until: int, committed: bool = True) -> list[int]:
        return [e.offset for e in self.delivered(committed) if start <= e.offset < until]

    def first_at(self, time: int, committed: bool = True) -> int:
        return next((e.offset for e in self.delivered(committed) if e.time >= time),
                    self.visible_end(committed))

    def offset_for(self, time: int, committed: bool = True) -> int:
        """Kafka's answer, if that delivers the same records."""
        first = self.first_at(time, committed)
        kafkas = min([first, *(e.offset for e in self.entries if e.time >= time)])
        return first if self.between(kafkas, first, committed) else kafkas


def backfill() -> Log:
    """300 records, one a millisecond, that were produced later in transactions of 30."""
    log = Log()
    for first in range(TIME, TIME + 300, 30):
        log.produce(list(range(first, first + 30)), producer=1)
        log.mark(1, TIME + 1000)
    return log


def random_log(seed: int) -> Log:
    draw, log = random.Random(seed), Log()
    delay = draw.choice([0, 20, 1000])  # of the broker's clock
    for step in range(30):
        now = TIME + 10 * step
        producer = draw.randrange(3)
        ahead = draw.choice([0, 0, 0, 0, 100]) if producer else 0
        log.produce([now + ahead + draw.randrange(-15, 15) for _ in range(draw.randint(1, 4))],
                    producer)
        if producer and (ahead or draw.random() < 0.6):
            log.mark(producer, now + delay, commits=not ahead and draw.random() < 0.7)
    return log
