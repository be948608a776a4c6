"""Metrics; docs/reference/metrics.md lists them."""
import ctypes

from . import _native, errors
from ._calls import call, integer, text, values_of
from ._findings import Findings
from ._freeing import when_freed
from ._native import lib
from ._types import Sample


class Stats:
    """Pass it as `stats` to consumers or replays of different partitions.  Any thread may read it
    at any time, without waiting for them.  text() also counts `findings` by kind."""

    def __init__(self, findings: Findings | None = None) -> None:
        self._pointer = ctypes.c_void_p(lib.krc_stats_new())
        if not self._pointer:
            raise errors.NoMemoryError("out of memory")
        when_freed(self._pointer, lib.krc_stats_free, self._pointer.value)
        self._findings = findings
        lib.krc_stats_set_findings(self._pointer, findings._pointer if findings else None)

    def set_saved(self, topic: str, partition: int, next_offset: int) -> None:
        """For checkpoints in your own database: the partition's lag counts from this offset instead
        of the position, until the partition is unassigned."""
        call(lib.krc_stats_set_saved, self._pointer, text(topic), integer(partition, 32),
             integer(next_offset))

    def count_commit(self, succeeded: bool) -> None:
        """Counts a transaction of your own database like a commit to an offset store."""
        lib.krc_stats_count_commit(self._pointer, succeeded)

    def count_bad_record(self) -> None:
        """Counts a record that your program has set aside, in krc_bad_records_total."""
        lib.krc_stats_count_bad_record(self._pointer)

    def samples(self) -> list[Sample]:
        """A value that is not known has no sample."""
        rows = (_native.Sample * 0)()
        while (count := lib.krc_stats_read(self._pointer, rows, len(rows))) > len(rows):
            rows = (_native.Sample * (2 * count))()
        return [Sample(*values_of(row)) for row in rows[:count]]

    def text(self, *, openmetrics: bool = False, reader: str = "") -> str:
        """In Prometheus' text format.  `reader` adds a label of that name."""
        format = _native.STATS_OPENMETRICS if openmetrics else _native.STATS_PROMETHEUS
        out, how = ctypes.create_string_buffer(1), (self._pointer, format, text(reader))
        while (length := lib.krc_stats_text(*how, out, len(out))) >= len(out):
            out = ctypes.create_string_buffer(2 * length)
        return out.value.decode()
