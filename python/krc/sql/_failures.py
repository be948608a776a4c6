"""Tells what a database's error means, whichever driver raised it and whoever has wrapped it."""

from collections.abc import Callable, Iterable, Iterator

from .. import Record
from ._log import SAFE as SAFE
from ._log import log as log
from .stacks.base import is_named
from .stacks.library import LIBRARIES, Library
from .stacks.library import Cause as Cause

TEMPORARY = Cause.CONNECTION, Cause.CONFLICT
OF_NO_DRIVER = ValueError, KeyError, TypeError


class Doubt(Exception):
    """A transaction has failed, or its outcome is unknown.  The rows say where to try again."""

    def __init__(self, why: object, cause: Cause = Cause.OTHER) -> None:
        super().__init__(first_line(why))
        self.cause = cause
        # A deadlock or a serialization failure, as opposed to a timeout.
        self.is_collision = isinstance(why, BaseException) and is_collision(why)


class Overtaken(Doubt):
    """Another member or an operator has changed the rows, which is no failure."""


class TryLater(Exception):
    """A handler or `on_bad` raises this if `record` cannot be saved yet, for example because its
    parent row comes from another topic.

    krc undoes the transaction, and saves the other partitions and the records before this one.
    The record's partition waits, and is tried again.  If the same record still cannot be saved
    after `retry_seconds`, run() raises StoreError.
    """

    # A TypeError for a missing argument would make the record a bad one, so run() checks it.
    def __init__(self, record: Record | None = None) -> None:
        super().__init__(record)
        self.record = record


class WrongFunction(TypeError):
    """The program has passed a generator, or mixed plain and asynchronous functions."""


def first_line(why: object) -> str:
    return str(why).strip().partition("\n")[0] or type(why).__name__


def members_of(error: BaseException) -> list[BaseException]:
    return [*error.exceptions] if isinstance(error, BaseExceptionGroup) else []


def wrapped_by(error: BaseException) -> list[object]:
    """Django replaces some errors of MySQL with an IntegrityError, and names no cause."""
    replaced = error.__context__ if is_named(error, "IntegrityError") else None
    is_same = replaced is not None and replaced.args == error.args
    return [getattr(error, "orig", None), error.__cause__, replaced if is_same else None]


def shown_with(error: BaseException) -> list[object]:
    """Returns the exceptions that a traceback would show with this one."""
    context = None if error.__suppress_context__ else error.__context__
    return [*wrapped_by(error), context, *members_of(error)]


def walk(
    links: Callable[[BaseException], Iterable[object]], *errors: BaseException
) -> Iterator[BaseException]:
    """Yields these exceptions, and all to which their links lead, each once."""
    left: list[object] = list(errors)
    seen = set()
    while left:
        if isinstance(error := left.pop(0), BaseException) and id(error) not in seen:
            seen.add(id(error))
            yield error
            left += links(error)


def try_later_in(error: BaseException) -> TryLater | None:
    return next((it for it in walk(members_of, error) if isinstance(it, TryLater)), None)


def driver_of(error: BaseException) -> Library | None:
    if type(error) in OF_NO_DRIVER:  # the search for bad records examines many of these
        return None
    modules = {kind.__module__.partition(".")[0] for kind in type(error).__mro__}
    for library in LIBRARIES.values():
        if library.cause_of and (library.module in modules or library.has_raised(error)):
            return library
    return None


def cause_of(error: BaseException) -> Cause | None:
    """Returns None unless a driver has raised this exception."""
    driver = driver_of(error)
    cause = driver.cause_of(error) if driver and driver.cause_of else None
    if cause in (None, Cause.EXHAUSTED):
        return cause
    if is_named(error, "IntegrityError"):
        return Cause.DUPLICATE
    return Cause.BAD_DATA if is_named(error, "DataError") else cause


def is_collision(error: BaseException) -> bool:
    return bool((driver := driver_of(error)) and driver.is_collision(error))


def driver_errors(*errors: BaseException) -> Iterator[BaseException]:
    """Yields the drivers' exceptions among these, and among all that have led to them."""
    return filter(cause_of, walk(shown_with, *errors))


def has_cause(error: BaseException, cause: Cause) -> bool:
    if isinstance(error, Doubt):
        return error.cause is cause
    return cause in map(cause_of, driver_errors(error))
