"""Replays: each record exactly once into files or a SQLite table."""
from collections.abc import Callable, Sequence
from datetime import datetime
from typing import Any, Literal

from . import _native, errors
from ._absent import absent_partitions
from ._calls import (Config, Path, Properties, Worker, address, borrowed, exception_of, integer,
                     log, logged_event, text, texts, values_of)
from ._consumer import Consumer
from ._findings import Findings
from ._lists import monotonic
from ._missing import Missing
from ._native import lib
from ._stats import Stats
from ._types import (EARLIEST, NO_END, STORED, Event, EventType, Kind, Progress, ReplayResult,
                     until_time)
from ._window import SHORT_RANGE, announce_future, bound, is_time, range_shortfalls, window_starts

FORMATS = ("jsonl", "raw", "segment", "parquet")
COMPRESSIONS = (None, "gzip", "zstd", "lz4", "none")
WAIT = "window.wait.ms"


def replay(properties: Properties, *topics: str, to: Path, config_file: Path | None = None,
           start: int | datetime | None = None, until: int | datetime = NO_END,
           format: Literal["jsonl", "raw", "segment", "parquet"] = "jsonl",
           compression: Literal["gzip", "zstd", "lz4", "none"] | None = None,
           compression_level: int = 0, partition_by: Literal["day", "hour"] | None = None,
           time_field: str | None = None, portable: bool = False,
           base64: bool = False, delimiter: bytes | None = None, rotate_bytes: int = 0,
           rotate_hours: int = 0, jobs: int = 1, max_records: int = 0, new_history: bool = False,
           new_schema: bool = False,
           follow: bool = False, join: bool = False, recover: bool = False,
           stop: Callable[[], bool] = lambda: False, stats: Stats | None = None,
           on_event: Callable[[Event], object] | None = None,
           on_progress: Callable[[Progress], object] = lambda _: None,
           findings: Findings | None = None) -> list[ReplayResult]:
    """Writes topics to a directory, "sqlite:FILE" or "s3://BUCKET/PREFIX", as `krc replay` does.

    After a crash, call it again.  It ends at the current end, or with `follow`, when `stop` returns
    true.  Callbacks run one at a time in any thread; an exception in one stops the replay, and is
    raised here.

    If a partition fails, the others continue, and the first Error is raised.  If records are left
    out, or values are null or wrong, it writes the rest, and raises IncompleteError.  Without
    `on_event` and `findings`, it raises LostError at its end for the losses that it has found; the
    next call continues after them.

    `start` and `until` are offsets or times, as in read().  Without `start`, a new output starts at
    the beginning.  MismatchError: the range contradicts the output.  A file's "isolation.level" and
    "auto.offset.reset" do not apply, and its "group.id" only names the output's offsets.

    With `new_schema`, it continues although a schema file has changed.  `time_field`, such as
    "value.at,value.sent_at", chooses the directory of `partition_by` in place of the record's
    timestamp.  krc_replay_options in krc.h has the rest.
    """
    if not topics:
        raise errors.InvalidError("replay() needs at least one topic")
    if start is None:
        start = EARLIEST if join else default_start(properties)
    start, until = bound(start, "start"), bound(until, "until")
    if is_time(start):
        if until < start:
            raise errors.InvalidError("start is after until")
        properties = {**properties, "replay.start.ms": start - until_time(0)}
    patience_ms, began = None, monotonic()
    if is_time(until):
        config = Config(properties, config_file, None)
        patience_ms = int(lib.krc_config_get(config.pointer, text(WAIT)))
        if not follow:
            announce_future(config, until)
    if join and (start, until) != (EARLIEST, NO_END):
        raise errors.InvalidError("join cannot be combined with start or until: "
                                  "a member continues at the group's offsets")
    if partition_by is not None:
        properties = {**properties, "partition.by": partition_by}
    if time_field is not None:
        properties = {**properties, "partition.time.field": time_field}
    if portable:
        properties = {**properties, "columns.portable": True}
    if new_schema:
        properties = {**properties, "replay.new.schema": True}
    options = _native.ReplayOptions(
        to=text(to), format=choice(format, FORMATS), compression=choice(compression, COMPRESSIONS),
        compression_level=integer(compression_level, 32), base64=base64, jobs=integer(jobs, 32),
        rotate_bytes=integer(rotate_bytes), rotate_hours=integer(rotate_hours, 32),
        max_records=integer(max_records), new_history=new_history, follow=follow, join=join,
        recover=recover, follow_until=0 if until == NO_END else integer(until))
    if delimiter is not None:
        options.delimiter = _native.Bytes(address(delimiter), len(delimiter))
    options.topics, options.topic_count = texts(topics), len(topics)
    missing = Missing(takes_events=on_event is not None or findings is not None)

    def take_absent(event: Event) -> None:
        if event.type is EventType.LOST or event.kind is Kind.WINDOW_UNPROVEN:
            missing.note_left_out(event)
        if on_event is not None:
            on_event(event)

    if not join and not name_partitions(options, properties, config_file, topics, start, until,
                                        stop, take_absent, findings):
        return []
    if patience_ms is not None:  # the start and the end of a range share one wait
        waited_ms = int((monotonic() - began) * 1000)
        properties = {**properties, WAIT: max(0, patience_ms - waited_ms)}
    run = Run(options, topics, stop, on_event or missing.note, on_progress)
    config = Config(borrowed(properties, "replay"), config_file,
                    stats._pointer if stats else None, findings)
    try:
        results = run.run(config)
    except BaseException as failure:
        missing.raise_all(failure)
        raise
    missing.raise_all(None)
    return results


def default_start(properties: Properties) -> int:
    """STORED continues any output, but lets "auto.offset.reset" choose where a new one starts."""
    config = Config(borrowed(properties, "read"), None, None)
    policy = lib.krc_config_get(config.pointer, b"auto.offset.reset").lower()
    return STORED if policy in (b"nearest", b"earliest") else EARLIEST


def name_partitions(options: _native.ReplayOptions, properties: Properties, file: Path | None,
                    topics: Sequence[str], start: int, until: int,
                    stop: Callable[[], bool], on_event: Callable[[Event], object],
                    findings: Findings | None) -> bool:
    """False if it was stopped."""
    without_offsets = {**properties, "offset.store.file": "", "enable.auto.commit": False,
                       "commit.to.group": False}
    own = Findings() if findings is None else findings
    known = own.count(SHORT_RANGE)
    with Consumer(borrowed(without_offsets, "read"), config_file=file, findings=own) as source:
        rows = [_native.ReplayPartition(text(topic), partition, integer(first), until)
                for (topic, partition), first in starts_of(source, topics, start, until, stop)]
        if rows and (absent := absent_partitions(source, topics, until, findings)) is not None:
            on_event(absent)
        for shortfall in range_shortfalls(own, known):
            on_event(shortfall)
    options.partitions = (_native.ReplayPartition * len(rows))(*rows)
    options.partition_count = len(rows)
    return bool(rows)


def starts_of(source: Consumer, topics: Sequence[str], start: int, until: int,
              stop: Callable[[], bool]) -> list[tuple[tuple[str, int], int]]:
    """Each partition with its start.  Empty if it was stopped; closing `source` then ends the
    worker."""
    found: list[tuple[tuple[str, int], int]] = []

    def find() -> None:
        places = source.partitions(*topics)
        found.extend(zip(places, window_starts(source, places, start, until), strict=True))
    worker = Worker(find)
    worker.start()
    worker.join(0.1)
    while worker.is_alive():
        if stop():
            return []
        worker.join(0.1)
    if worker.errors:
        raise worker.errors.pop()
    return found


def choice(value: object, choices: Sequence[object]) -> int:
    if value not in choices:
        raise errors.InvalidError(f"{value!r} is not one of {choices}")
    return choices.index(value)


class Run:
    """One call of krc_replay, with callbacks that may raise exceptions."""

    def __init__(self, options: _native.ReplayOptions, topics: Sequence[str],
                 stop: Callable[[], bool], on_event: Callable[[Event], object],
                 on_progress: Callable[[Progress], object]) -> None:
        self.options = options
        self.results: list[ReplayResult] = []
        self.raised: BaseException | None = None
        self.on("stop", lambda: self.raised is not None or bool(stop()))
        self.on("wants", lambda partition: partition.contents.topic.decode() in topics)
        self.on("event", lambda event: on_event(logged_event(event.contents)))
        self.on("progress", lambda progress: on_progress(Progress(*values_of(progress.contents))))
        self.on("result", lambda got: self.results.append(ReplayResult(*values_of(got.contents))))
        self.on("failure", lambda error: log.error("%s", exception_of(error.contents)))

    def on(self, name: str, callback: Callable[..., object]) -> None:
        def guarded(_: object, *arguments: Any) -> object:
            try:
                return callback(*arguments)
            except BaseException as error:
                self.raised = self.raised or error
                return False
        setattr(self.options, name, type(getattr(self.options, name))(guarded))

    def run(self, config: Config) -> list[ReplayResult]:
        config.long_call(lib.krc_replay, config.pointer, self.options)
        if self.raised is not None:
            raise self.raised
        return sorted(self.results, key=lambda result: (result.topic, result.partition))
