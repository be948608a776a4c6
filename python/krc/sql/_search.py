"""Chooses the parts of a transaction's records that the handler gets, to find the bad ones.

It does no I/O.  Records have indexes that run through all batches.  What it has learned stays valid
if the transaction is rolled back and begins again.
"""

import bisect
import itertools
import traceback

from .. import Batch, Record, errors
from ._blame import decode_error_in

NOWHERE = range(-1, -1)


def record_in_hand(error: Exception) -> Record | None:
    """Returns a record that the handler had in a variable when it failed."""
    frames = traceback.walk_tb(error.__traceback__)
    values = (value for frame, _ in frames for value in frame.f_locals.values())
    return next((value for value in values if type(value) is Record), None)


class Search:
    def __init__(self, batches: list[Batch], part_max: int, distance: int | None = None) -> None:
        """`distance` is the average distance between the bad records of the last transaction."""
        self._batches, self._part_max = batches, part_max
        self._starts = [0, *itertools.accumulate(map(len, batches))]
        self.count = self._starts[-1]
        self._earlier_distance = distance or self.count
        self.bad: set[int] = set()  # these records have failed alone
        # These are bad, but their failure ends the transaction, so they get no further attempt.
        self.proven: dict[int, Exception] = {}
        self._failed: dict[int, int] = {}  # the end of the shortest failed part at each start
        self._suspects = range(0)  # the latest failure comes from one of these
        self._guess: range | None = None  # the latest record that the handler had in hand

    def batches_of(self, part: range) -> list[Batch]:
        first = bisect.bisect_right(self._starts, part.start) - 1
        end = bisect.bisect_left(self._starts, part.stop)
        batches = self._batches[first:end]
        if excess := self._starts[end] - part.stop:
            batches[-1] = batches[-1][:-excess]
        if excess := part.start - self._starts[first]:
            batches[0] = batches[0][excess:]
        return batches

    def record_at(self, index: int) -> Record:
        number = bisect.bisect_right(self._starts, index) - 1
        return self._batches[number][index - self._starts[number]]

    def part_at(self, start: int) -> range:
        """Returns the part to try next.  It includes no part that has failed, so a search ends,
        unless it is a single record that gets another attempt."""
        stop = min(start + min(self._length_at(start), self._part_max), self.count)
        failed = self._failed.keys() & range(start, stop) if self._failed else ()
        stop = min([stop, *(self._failed[index] - 1 for index in failed)])
        return range(start, max(stop, start + 1))

    def _length_at(self, start: int) -> int:
        suspects = self._suspects
        if start < suspects.start:
            return suspects.start - start
        if start in suspects:
            return max(1, (suspects.stop - start) // 2)
        # A failed call wastes its work, so expect the next bad record at the average distance.
        return max(self.distance_before(start) or self._earlier_distance, start - suspects.start)

    def distance_before(self, index: int) -> int | None:
        """Returns the average distance between bad records, if there are any."""
        return index // len(self.bad) if self.bad else None

    def note_failure(self, part: range, error: Exception) -> None:
        if part.start in self.bad:  # another attempt says nothing new about the other records
            return
        self._failed[part.start] = part.stop
        self._suspects = self._named_by(error, part) or part
        if len(part) == 1:
            self.bad.add(part.start)

    def _named_by(self, error: Exception, part: range) -> range:
        """A hint saves the halving, but its record must still fail alone.  A handler that writes
        after its loop has the wrong record in hand, so one failed guess ends the guessing."""
        if named := decode_error_in(error):
            return self._find(named, part)
        if self._guess is not None and self._guess.start not in self.bad:
            return NOWHERE
        self._guess = self._find(record, part) if (record := record_in_hand(error)) else NOWHERE
        return self._guess

    def _find(self, named: Record | errors.Error, part: range) -> range:
        start = part.start
        for batch in self.batches_of(part):
            is_there = (batch.topic, batch.partition) == (named.topic, named.partition)
            for index, offset in enumerate(batch.offsets() if is_there else (), start):
                if offset == named.offset:
                    return range(index, index + 1)
            start += len(batch)
        return NOWHERE
