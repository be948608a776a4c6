"""A range of records as one table."""
import contextlib
from collections import Counter
from collections.abc import Iterable, Iterator, Mapping
from datetime import datetime

from . import _native, errors
from ._arrow import Builder, schema_error_of
from ._calls import ROUTINE, Config, Path, Properties, borrowed, topic_names
from ._consumer import Consumer
from ._findings import Findings
from ._missing import is_incomplete_end
from ._native import lib
from ._types import EARLIEST, NO_END, PRESENT_END, Account, EventType, Kind, until_time
from ._window import announce_future, bound, is_time, list_offsets, list_starts

Place = tuple[str, int]

SAMPLE = 1000  # records at each end of a partition, whose schemas choose the columns
FILL_MS = 100  # then Python handles signals
# Properties that a service shares must not make a read commit, or warn that it finishes no records.
NO_COMMITS = {"enable.auto.commit": False, "commit.manual": True}


def read(properties: Properties, *topics: str | Iterable[str], config_file: Path | None = None,
         start: int | datetime = EARLIEST, until: int | datetime = PRESENT_END,
         allow_loss: bool = False, findings: Findings | None = None) -> "Range":
    """The committed records of these topics, for pyarrow.table(), polars.DataFrame() or a query of
    DuckDB.  For pandas, pyarrow.table(...).to_pandas(types_mapper=pandas.ArrowDtype) keeps integers
    exact.  A leading ^ makes a topic a regular expression.

    `start` and `until` are per partition: an offset, or the first record at or after a datetime (a
    naive one is local time).

    The properties "decode.key", "decode.value", "columns.portable", "record.filter" and
    "record.drop" apply.  A file's "group.id", "isolation.level" and "auto.offset.reset" do not.  In
    a cluster, an `until` in the future waits for that time.

    Reading fails if offsets are lost or skipped, or if records are left out, as behind a stuck
    transaction; with `allow_loss`, that is only logged, and is in Range.accounts or in `findings`.
    Reading also fails if a record cannot be decoded, or does not fit the columns; with
    `allow_loss`, the table has null there, and the column "value_error" or "key_error" says why.
    """
    names, first, end = topic_names(topics), bound(start, "start"), bound(until, "until")
    if not names:
        raise errors.InvalidError("read() needs at least one topic")
    if end == NO_END:
        raise errors.InvalidError("read() needs an end: to follow a topic, use a Consumer")
    if end < first and (end >= 0 or is_time(first)):
        raise errors.InvalidError(f"start={start} is after until={until}")
    return Range(properties, config_file, names, first, end, allow_loss, findings)


def offsets_for_time(consumer: Consumer, places: list[Place], time: int) -> list[int]:
    return list_offsets(consumer, places, _native.OFFSET_FOR_TIME, time - until_time(0))


def ignore(_event: object) -> None:
    pass


@contextlib.contextmanager
def sampler(properties: Properties, config_file: Path | None) -> Iterator[Consumer]:
    """A consumer that may miss records, because each use of the range reports those."""
    try:
        with Consumer(properties, config_file=config_file, on_event=ignore) as consumer:
            yield consumer
    except errors.Error as error:
        if not is_incomplete_end(error):
            raise


class Range:
    """Each use reads the records again, a few megabytes at a time, and commits nothing."""

    def __init__(self, properties: Properties, config_file: Path | None, topics: tuple[str, ...],
                 start: int, until: int, allow_loss: bool,
                 findings: Findings | None = None) -> None:
        self.accounts: dict[tuple[str, int], Account] = {}  # of the last use that reached the end
        self._start, self._until, self._allow_loss = start, until, allow_loss
        if isinstance(properties, Mapping):  # Consumer explains any other type
            properties = borrowed({**properties, **NO_COMMITS}, "read")
        with sampler(properties, config_file) as consumer:
            self._properties, self._config_file = dict(properties), config_file
            self._topics, self._findings = topics, findings
            partitions = [*list_starts(consumer, topics, EARLIEST, PRESENT_END)]
            strict = {"arrow.strict": not allow_loss}
            self._builder = Builder(Config({**properties, **strict}, config_file, None, findings))
            announce_future(self._builder.config, until)
            level = lib.krc_config_get(self._builder.config.pointer, b"isolation.level")
            self._reads_committed = level.lower() == b"read_committed"
            if lib.krc_arrow_needs_preview(self._builder.pointer):
                self._sample(consumer, partitions)

    def __arrow_c_stream__(self, requested_schema: object = None) -> object:
        return self._builder.stream(Reading(self).fill)

    def _assign(self, consumer: Consumer, starts: Mapping[Place, int],
                is_sample: bool = False) -> dict[Place, int]:
        """libkrc would wait for an offset beyond the end, and a sample must not judge its end.
        Returns the ends of the partitions that an open transaction keeps from reaching `until`."""
        needs_offset = self._until >= 0 or (is_sample and self._until == PRESENT_END)
        needs_offset &= consumer._config.has("bootstrap.servers")
        places = [*starts]
        judged = places if needs_offset and not is_sample else []
        highs = list_offsets(consumer, judged, _native.HIGH_WATERMARK)
        ends = self._ends(consumer, places) if needs_offset else [self._until] * len(places)
        for (place, start), end in zip(starts.items(), ends, strict=True):
            consumer.assign(*place, start=start, until=end)
        return {place: end for place, end, high in zip(judged, ends, highs, strict=False)
                if end < min(self._until, high)}

    def _open(self) -> Consumer:
        return Consumer(self._properties, config_file=self._config_file, findings=self._findings,
                        on_event=ignore, caught_up_events=False)

    def _judge(self, ends: Mapping[Place, int]) -> None:
        """Raises IncompleteError if one of the open transactions at these offsets is stuck."""
        with self._open() as consumer:
            for (topic, partition), end in ends.items():
                consumer.assign(topic, partition, start=end, until=PRESENT_END)
            for _ in consumer:
                pass

    def _ends(self, consumer: Consumer, places: list[Place]) -> list[int]:
        """Where the range ends now in each partition."""
        until = self._until
        if is_time(until):
            return offsets_for_time(consumer, places, until)
        kind = _native.LAST_STABLE_OFFSET if self._reads_committed else _native.HIGH_WATERMARK
        return [until if end < 0 or 0 <= until < end else end
                for end in list_offsets(consumer, places, kind)]

    def _sample(self, consumer: Consumer, partitions: list[Place]) -> None:
        """The newest version of a schema is at the end of a partition."""
        seen: Counter[tuple[str, int]] = Counter()
        starts = [self._start] * len(partitions)
        if is_time(self._start):
            starts = offsets_for_time(consumer, partitions, self._start)
        self._assign(consumer, dict(zip(partitions, starts, strict=True)), is_sample=True)
        for batch in consumer:
            place = batch.topic, batch.partition
            batch._pass_to(lib.krc_arrow_preview, self._builder)
            if seen[place] < SAMPLE <= seen[place] + len(batch):
                if (tail := self._ends(consumer, [place])[0] - SAMPLE) > batch.next_offset:
                    consumer.seek(*place, tail)
            seen[place] += len(batch)


class Reading:
    """One use of a Range.  It connects late, because some readers only want the columns."""

    def __init__(self, range: Range) -> None:
        self.range = range
        self.consumer: Consumer | None = None
        self.partitions: list[Place] = []

    def begin(self, consumer: Consumer) -> None:
        """Looks the partitions up again, because some may have been added since the last use."""
        range = self.range
        lib.krc_arrow_report(range._builder.pointer)  # of a use that ended early
        starts = list_starts(consumer, range._topics, range._start, range._until)
        self.partitions = [*starts]
        if early_ends := range._assign(consumer, starts):
            try:
                range._judge(early_ends)
            except errors.Error as failure:
                self.report_failure(failure)

    def fill(self) -> bool:
        if self.consumer is None:
            self.consumer = self.range._open()
            self.begin(self.consumer)
        while not self.consumer.ended:
            if self.poll(self.consumer):
                return True
        lib.krc_arrow_report(self.range._builder.pointer)
        with self.consumer:
            self.range.accounts = {place: self.consumer.position(*place).read
                                   for place in self.partitions}
        for (topic, partition), account in self.range.accounts.items():
            if missing := account.lost + account.skipped:
                self.report_loss(f"{topic}-{partition}: {missing} offsets were lost or skipped")
        return False

    def poll(self, consumer: Consumer) -> bool:
        """Whether an array is full."""
        error = _native.Error()
        code = consumer._config.poll(lib.krc_arrow_fill, self.range._builder.pointer,
                                     consumer._handle, FILL_MS, error)
        while (event := consumer._next_event()) is not None:
            if event.type not in (*ROUTINE, EventType.NOTE):
                self.report_loss(str(event))
        if code < 0:
            self.report_failure(consumer._config.failure_of(error))
        return code == 1

    def report_failure(self, failure: errors.Error) -> None:
        if failure.kind is Kind.UNUSABLE_SCHEMA:
            raise schema_error_of(failure)
        if failure.kind is Kind.NULL_ROWS:
            raise errors.IncompleteError(f"{failure}; to get null there, pass allow_loss=True")
        if not (is_incomplete_end(failure) or isinstance(failure, errors.LostError)):
            raise failure
        self.report_loss(str(failure))

    def report_loss(self, what: str) -> None:
        if not self.range._allow_loss:
            raise errors.IncompleteError(f"{what}; to read the rest, pass allow_loss=True")
