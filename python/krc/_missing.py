"""The errors about missing records that a consumer has not raised yet."""

import collections
import weakref

from . import errors
from ._types import Event, EventType, Kind

LOSSES = (
    EventType.RESET,
    EventType.TRUNCATED,
    EventType.RECREATED,
    EventType.LOST,
    EventType.SKIPPED,
    EventType.MISJUDGED,
)
QUOTED_MAX = 5  # errors whose messages one exception repeats


def error_of(loss: Event) -> errors.LostError:
    error = errors.LostError(str(loss))
    error.topic, error.partition, error.offset = loss.topic, loss.partition, loss.from_offset
    error.kind = loss.kind
    return error


def is_incomplete_end(error: BaseException) -> bool:
    return isinstance(error, errors.IncompleteError) and error.kind is Kind.END_INCOMPLETE


def combined(found: list[errors.Error]) -> errors.Error:
    """One exception for several.  An incomplete end comes first, because it recurs in the next run,
    so a program that accepts losses must not miss it."""
    first, *others = sorted(found, key=lambda error: not is_incomplete_end(error))
    messages = [str(error) for error in (first, *others[: QUOTED_MAX - 1])]
    if more := len(found) - len(messages):
        messages.append(f"and {more} more")
    error = type(first)("; ".join(messages))
    vars(error).update(vars(first))
    return error


def is_failure(raised: BaseException | None) -> bool:
    """sys.exit(0) reports a success, which would be wrong.  Nobody sees a GeneratorExit."""
    if isinstance(raised, SystemExit):
        return bool(raised.code)
    return raised is not None and not isinstance(raised, GeneratorExit)


def raise_combined(found: collections.deque[errors.Error], raised: BaseException | None) -> None:
    """`raised` is an exception that is on its way.  It gets a note, and is never replaced."""
    if not found:
        return
    error = combined([*found])
    found.clear()
    if not is_failure(raised):
        raise error
    if raised is not None:
        raised.add_note(f"krc: {error}")


class Missing:
    """A poll raises these errors one by one.  But in a `with` block, a run with an end reads on, so
    that the program's last commit gets past them, and the end of the block raises them."""

    def __init__(self, takes_events: bool) -> None:
        self._takes_events = takes_events
        self._errors: collections.deque[errors.Error] = collections.deque()
        self._has_finalizer = False
        self.is_in_block = False
        # The partitions with a loss that have neither caught up nor been followed by a batch.
        # A program that commits each batch gets past the loss only if that batch comes before
        # the error.
        self.behind: set[tuple[str, int | None]] = set()
        # What is read without an end: partitions, and topics or a group, which have None for them.
        self.endless: set[tuple[str | None, int | None]] = set()

    def _add(self, error: errors.Error) -> None:
        """If the consumer is freed first, Python prints the error, whatever the program has done
        to its logging."""
        self._errors.append(error)
        if not self._has_finalizer:
            self._has_finalizer = True
            weakref.finalize(self, raise_combined, self._errors, None)

    def __len__(self) -> int:
        return len(self._errors)

    @property
    def due(self) -> int:
        """How many of the errors polls have to raise."""
        return 0 if self.is_in_block and not self.endless else len(self._errors)

    def note(self, event: Event) -> None:
        if event.type in LOSSES and not self._takes_events:
            self._add(error_of(event))
            if event.type is not EventType.RECREATED:
                self.behind.add((event.topic, event.partition))
        elif event.type is EventType.CAUGHT_UP:
            self.behind.discard((event.topic, event.partition))

    def defers(self, failure: errors.Error) -> bool:
        if is_deferred := self.is_in_block and is_incomplete_end(failure):
            self._add(failure)
        return is_deferred

    def take(self) -> errors.Error:
        return self._errors.popleft()

    def raise_all(self, raised: BaseException | None) -> None:
        raise_combined(self._errors, raised)

    def end_block(self, exception: tuple[object, ...]) -> None:
        """Takes the arguments of __exit__."""
        self.is_in_block = False
        self.raise_all(next((it for it in exception if isinstance(it, BaseException)), None))
