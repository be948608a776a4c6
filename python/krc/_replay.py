"""Replays: each record exactly once into files or a SQLite table."""
from collections.abc import Callable, Mapping
from datetime import datetime
from typing import Any, Literal

from . import _native, errors
from ._calls import (Config, Path, Properties, address, borrowed, exception_of, integer, log,
                     logged_event, text, texts, values_of)
from ._findings import Findings
from ._missing import Missing
from ._native import lib
from ._stats import Stats
from ._types import EARLIEST, NO_END, STORED, Event, Progress, ReplayResult
from ._window import announce_future, bound, range_of

FORMATS = {"jsonl": _native.REPLAY_JSONL, "raw": _native.REPLAY_RAW,
           "segment": _native.REPLAY_SEGMENT, "parquet": _native.REPLAY_PARQUET}
COMPRESSIONS = {None: _native.REPLAY_PLAIN, "gzip": _native.REPLAY_GZIP,
                "zstd": _native.REPLAY_ZSTD, "lz4": _native.REPLAY_LZ4,
                "none": _native.REPLAY_UNCOMPRESSED}


def replay(properties: Properties, *topics: str, to: Path, config_file: Path | None = None,
           start: int | datetime | None = None, until: int | datetime = NO_END,
           format: Literal["jsonl", "raw", "segment", "parquet"] = "jsonl",
           compression: Literal["gzip", "zstd", "lz4", "none"] | None = None,
           compression_level: int = 0, partition_by: str | None = None,
           time_field: str | None = None, columns: str | None = None, drop: str | None = None,
           portable: bool = False,
           base64: bool = False, delimiter: bytes | None = None, rotate_bytes: int = 0,
           rotate_hours: int = 0, jobs: int = 1, max_records: int = 0, new_history: bool = False,
           new_schema: bool = False,
           follow: bool = False, join: bool = False, recover: bool = False,
           stop: Callable[[], bool] = lambda: False, stats: Stats | None = None,
           on_event: Callable[[Event], object] | None = None,
           on_progress: Callable[[Progress], object] = lambda _: None,
           findings: Findings | None = None) -> list[ReplayResult]:
    """Writes topics to a directory, "sqlite:FILE" or "s3://BUCKET/PREFIX", as `krc replay` does.

    A leading ^ makes a topic a regular expression.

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

    With `new_schema`, it continues although a schema file has changed.  `partition_by` names the
    levels of directories, such as "hour", "year,month,day" or "value.tenant,day".  `time_field`,
    such as "value.at,value.sent_at", gives them their time in place of the record's timestamp.
    `columns`, such as "value.*,at=offset", writes flat rows.  `drop`, such as "value.email,key",
    keeps fields out of the output.  With `jobs=-1`, krc chooses the number of threads.
    krc_replay_options in krc.h has the rest.
    """
    if start is None:
        start = STORED if join else default_start(properties)
    start, until = bound(start, "start"), bound(until, "until")
    if drop == "":
        raise errors.InvalidError("drop is empty: name a field, or pass None")
    if drop and properties.get("record.drop"):
        drop = f"{properties['record.drop']},{drop}"
    paths = {"partition.by": partition_by, "partition.time.field": time_field,
             "replay.columns": columns, "record.drop": drop}
    properties = {**properties, **{name: got for name, got in paths.items() if got is not None}}
    if portable:
        properties = {**properties, "columns.portable": True}
    if new_schema:
        properties = {**properties, "replay.new.schema": True}
    options = _native.ReplayOptions(
        to=text(to), format=choice(format, FORMATS), compression=choice(compression, COMPRESSIONS),
        compression_level=integer(compression_level, 32), base64=base64, jobs=integer(jobs, 32),
        rotate_bytes=integer(rotate_bytes), rotate_hours=integer(rotate_hours, 32),
        max_records=integer(max_records), new_history=new_history, follow=follow, join=join,
        recover=recover)
    if delimiter is not None:
        options.delimiter = _native.Bytes(address(delimiter), len(delimiter))
    options.topics, options.topic_count = texts(topics), len(topics)
    missing = Missing(takes_events=on_event is not None or findings is not None)
    run = Run(options, stop, on_event or missing.note, on_progress)
    config = Config(borrowed(properties, "replay"), config_file,
                    stats._pointer if stats else None, findings)
    if not follow:
        announce_future(config, until)
    try:
        results = run.run(config, range_of(start, until))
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


def choice(value: object, choices: Mapping[Any, int]) -> int:
    if value not in (names := tuple(choices)):
        raise errors.InvalidError(f"{value!r} is not one of {names}")
    return choices[value]


class Run:
    """One call of krc_replay_topics, with callbacks that may raise exceptions."""

    def __init__(self, options: _native.ReplayOptions,
                 stop: Callable[[], bool], on_event: Callable[[Event], object],
                 on_progress: Callable[[Progress], object]) -> None:
        self.options = options
        self.results: list[ReplayResult] = []
        self.raised: BaseException | None = None
        self.is_stopped = False
        self.on("stop", lambda: self.stops(stop))
        self.on("event", lambda event: on_event(logged_event(event.contents)))
        self.on("progress", lambda progress: on_progress(Progress(*values_of(progress.contents))))
        self.on("result", lambda got: self.results.append(ReplayResult(*values_of(got.contents))))
        self.on("failure", lambda error: log.error("%s", exception_of(error.contents)))

    def stops(self, stop: Callable[[], bool]) -> bool:
        self.is_stopped = self.is_stopped or self.raised is not None or bool(stop())
        return self.is_stopped

    def on(self, name: str, callback: Callable[..., object]) -> None:
        def guarded(_: object, *arguments: Any) -> object:
            try:
                return callback(*arguments)
            except BaseException as error:
                self.raised = self.raised or error
                return False
        setattr(self.options, name, type(getattr(self.options, name))(guarded))

    def run(self, config: Config, wanted: _native.ReplayRange) -> list[ReplayResult]:
        try:
            config.long_call(lib.krc_replay_topics, config.pointer, self.options, wanted)
        except errors.InterruptError:
            if not self.is_stopped:  # a stop before the cluster has responded is no failure
                raise
        if self.raised is not None:
            raise self.raised
        return sorted(self.results, key=lambda result: (result.topic, result.partition))
