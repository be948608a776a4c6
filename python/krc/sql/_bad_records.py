"""Saves the good records of a transaction, and passes the bad ones to on_bad.  It knows no stack.

The first call of the handler gets all records, unless the last transaction had bad ones.  So sound
records cost no further statement.  Bad records are counted and logged only when their transaction
has committed.

The database may refuse a sound record after a race with another member, or through an outdated
statement.  So the first refusal of a record only makes it a *suspect*, and turns the transaction
into a *rehearsal*: that looks for further suspects, and is then rolled back.  The next transaction
tries each suspect again.
"""

import functools
import sys
import time
from collections.abc import Callable, Mapping
from dataclasses import dataclass, field
from typing import Any, NamedTuple, NoReturn

from .. import Batch, Record, Stats, errors
from ._blame import blames_record, is_refusal, is_rejected_data
from ._database import Database
from ._deferred import deferred_check
from ._failures import Cause, first_line, has_cause
from ._handler import Calls, Savepoint
from ._log import explain, log
from ._search import Search
from ._sequences import has_run_out_of_ids
from ._share import Window
from ._tables import Place, Row, new_token

Handler = Callable[[Any, list[Batch]], object]
OnBad = Callable[[Any, Record, Exception], object]
# Runs a function in a transaction that gives the rows this token.
Transact = Callable[[Callable[[Database], None], str], object]

WARNINGS_MAX, WARNINGS_SECONDS = 20, 60.0
POSTPONED_RECORDS_MAX = 10_000
POSTPONED_SECONDS_MAX = 5.0  # without a further record
# After so many suspects in a row, the limit or a TryLater will probably end the next transaction.
FIRST_SUSPECTS_MAX = 20
MIXED_COLLATIONS = (
    "the record is not set aside, because the server does not say whether a value or a column is "
    "the cause: give these columns the same collation of utf8mb4"
)


class BeginAgain(Exception):
    """The whole transaction is rolled back.  The search continues in a new one."""


class Postponed(Exception):
    """The transaction must not commit before it has more records."""


class Position(NamedTuple):
    topic: str
    partition: int
    offset: int


@dataclass
class Outcome:
    """What one transaction has done."""

    place: Place  # one of those whose rows get the token
    window: Window
    token: str = field(default_factory=new_token)
    bad: list[tuple[Position, str]] = field(default_factory=list)
    has_good: bool = False
    in_a_row: list[Position] = field(default_factory=list)  # since its last good record
    is_rehearsal: bool = False
    suspects_in_a_row: int = 0
    last_straw: tuple[Exception, str] | None = None  # the error that has reached a limit, and why


@dataclass
class BadRecords:
    handler: Handler
    on_bad: OnBad
    in_a_row_max: int | None
    part_max: int
    stats: Stats | None
    has_backlog: Callable[[], bool]
    share_max: float | None = None

    def __post_init__(self) -> None:
        self._is_bad = functools.partial(blames_record, ambient=sys.exc_info()[1])
        self._has_saved_good = False  # in this run
        self._in_a_row: list[Position] = []  # set aside since the last good record, and committed
        self._window = Window()  # of the committed records
        self._last_error: Exception | None = None  # only with `share_max`
        self._distance: int | None = None  # between the bad records of the last transaction
        self._unsettled: Outcome | None = None  # its transaction may have committed
        self._postponed_until: dict[int, float] = {}  # by the number of records
        self._warnings, self._warnings_until = 0, 0.0

    def save(self, batches: list[Batch], transact: Transact) -> bool:
        """Returns False if the transaction is postponed."""
        search, of_commit = Search(batches, self.part_max, self._distance), None
        while True:
            outcome = Outcome((batches[0].topic, batches[0].partition), self._window)
            try:
                transact(functools.partial(self._sort, search, outcome, of_commit), outcome.token)
                self._distance = search.distance_before(search.count)
                return True
            except BeginAgain:
                continue
            except Postponed:
                return False
            except Exception as error:
                if outcome.last_straw and error is outcome.last_straw[0]:  # and not Overtaken
                    explain(*outcome.last_straw)
                is_deferred = isinstance(error, errors.StoreError) and is_rejected_data(error)
                if of_commit or not is_deferred:
                    raise
                search, of_commit = Search(batches, self.part_max), error

    # ---- In the transaction

    def _sort(
        self, search: Search, outcome: Outcome, of_commit: Exception | None, database: Database
    ) -> None:
        """`of_commit` is the error of an earlier COMMIT, from a deferred constraint."""
        if is_repetition := bool(search.bad):
            database.stack.forget_statements()
        calls = Calls(database, deferred_check(database, of_commit) if of_commit else None)
        index = 0
        while index < search.count:
            if index in search.proven:
                self._set_aside(calls, search.record_at(index), search.proven[index], outcome)
                index += 1
            else:
                index = self._try(calls, search, search.part_at(index), outcome)
            if outcome.suspects_in_a_row >= FIRST_SUSPECTS_MAX and not is_repetition:
                break
        if outcome.is_rehearsal:
            raise BeginAgain
        if outcome.in_a_row and not outcome.has_good and self._must_wait(search.count):
            raise Postponed
        self._unsettled = outcome

    def _try(self, calls: Calls, search: Search, part: range, outcome: Outcome) -> int:
        """Returns the index at which to continue."""
        error = calls.call(lambda db: self.handler(db, search.batches_of(part)), self._is_bad)
        if error is None:
            self._count_good(search, part, outcome)
            return part.stop
        has_failed_before = part.start in search.bad
        search.note_failure(part, error)
        # In a rehearsal, a record may fail only because a suspect before it is missing.
        is_proven = len(part) == 1 and not outcome.is_rehearsal
        is_proven = is_proven and (has_failed_before or not is_refusal(error))
        if calls.savepoint is Savepoint.LOST:
            if is_proven:
                search.proven[part.start] = error
            raise BeginAgain
        if len(part) > 1:
            return part.start
        if is_proven:
            self._set_aside(calls, search.record_at(part.start), error, outcome)
        else:
            outcome.is_rehearsal = True
            outcome.suspects_in_a_row += 1
        return part.stop

    def _count_good(self, search: Search, part: range, outcome: Outcome) -> None:
        outcome.suspects_in_a_row = 0
        if any(search.record_at(index).value is not None for index in part):
            outcome.has_good, outcome.in_a_row = True, []
        outcome.window = outcome.window.with_good(len(part))
        self._check_share(outcome, len(part))

    def _set_aside(self, calls: Calls, record: Record, error: Exception, outcome: Outcome) -> None:
        if outcome.is_rehearsal:
            return
        if has_run_out_of_ids(calls.database, error):
            end_run(outcome, error, "the AUTO_INCREMENT column is exhausted: give it a larger type")
        if has_cause(error, Cause.UNCLEAR):
            end_run(outcome, error, MIXED_COLLATIONS)
        position = Position(record.topic, record.partition, record.offset)
        if self.in_a_row_max is not None and record.value is not None:
            outcome.in_a_row.append(position)
            if len(self._in_a_row_before(outcome)) + len(outcome.in_a_row) >= self.in_a_row_max:
                end_run(outcome, error, self._why_it_ends(outcome))
        calls.call(lambda db: self.on_bad(db, record, error))
        outcome.bad.append((position, f"{type(error).__name__}: {first_line(error):.300}"))
        if self.share_max is not None:
            outcome.window, self._last_error = outcome.window.with_bad(), error
            self._check_share(outcome, 1)

    def _check_share(self, outcome: Outcome, added: int) -> None:
        if self.share_max is None or self._last_error is None or outcome.is_rehearsal:
            return
        if excess := outcome.window.excess(self.share_max, added):
            why = (
                f"{excess}, which is more than max_bad_share={self.share_max:g}, so the program, "
                "its settings or a change to the database is the likely cause. The bad records of "
                "this transaction are not set aside. If they are really bad, raise that limit"
            )
            end_run(outcome, self._last_error, why)

    def _in_a_row_before(self, outcome: Outcome) -> list[Position]:
        return [] if outcome.has_good else self._in_a_row

    def _must_wait(self, count: int) -> bool:
        """With small transactions, each restart of a faulty program would set a few more records
        aside.  So in a backlog, a run commits its first bad records only with a good one."""
        if self._has_saved_good or count >= POSTPONED_RECORDS_MAX or not self.has_backlog():
            return False
        now = time.monotonic()
        return now < self._postponed_until.setdefault(count, now + POSTPONED_SECONDS_MAX)

    def _why_it_ends(self, outcome: Outcome) -> str:
        committed = describe(self._in_a_row_before(outcome))
        return (
            f"{self.in_a_row_max} records in a row have failed, so the program or its settings are "
            f"the likely cause. Not set aside: {describe(outcome.in_a_row)}. Already set aside: "
            f"{committed or 'none of them'}. If the records are really bad, max_bad_in_a_row=None "
            "lifts this limit"
        )

    # ---- Afterwards

    def settle(self, rows: Mapping[Place, Row]) -> None:
        """The token shows a commit, also if its response was lost."""
        outcome = self._unsettled
        if not outcome or not (row := rows.get(outcome.place)) or row.token != outcome.token:
            return
        self._unsettled, self._postponed_until = None, {}
        self._in_a_row = self._in_a_row_before(outcome) + outcome.in_a_row
        self._has_saved_good |= outcome.has_good
        self._window = outcome.window
        for position, why in outcome.bad:
            if self.stats is not None:
                self.stats.count_bad_record()
            self._warn(position, why)

    def _warn(self, position: Position, why: str) -> None:
        if (now := time.monotonic()) >= self._warnings_until:
            self._warnings, self._warnings_until = 0, now + WARNINGS_SECONDS
        self._warnings += 1
        if self._warnings <= WARNINGS_MAX:
            log.warning("%s-%d: the record at offset %d is set aside: %s", *position, why)
        elif self._warnings == WARNINGS_MAX + 1:
            log.warning(
                "more records are set aside, but only %d per minute are logged; the metric "
                "krc_bad_records_total counts all",
                WARNINGS_MAX,
            )


def end_run(outcome: Outcome, error: Exception, why: str) -> NoReturn:
    outcome.last_straw = error, why
    raise error


def describe(positions: list[Position]) -> str:
    offsets: dict[str, list[int]] = {}
    for topic, partition, offset in positions:
        offsets.setdefault(f"{topic}-{partition}", []).append(offset)
    return ", ".join(
        f"{name} at offsets {first} to {more[-1]}" if more else f"{name} at offset {first}"
        for name, (first, *more) in offsets.items()
    )
