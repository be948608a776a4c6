"""Decides whether an exception of the handler can be the fault of a record."""

from .. import errors
from ._failures import TEMPORARY, Cause, WrongFunction, cause_of, members_of, walk, wrapped_by
from ._log import explain
from .stacks.base import is_named

OF_DATA = Cause.BAD_DATA, Cause.DUPLICATE, Cause.UNCLEAR
UNUSABLE_SCHEMA = "the record is not set aside: it may be sound, but krc cannot use its schema"
OTHER_KIND = (
    "on_bad sets no record aside for {}: if a record is the cause, catch this exception in the "
    "handler, and raise a ValueError"
)


def is_rejected_data(error: BaseException) -> bool:
    return any(cause_of(it) in OF_DATA for it in walk(wrapped_by, error))


def links_of(error: BaseException) -> list[object]:
    return [*wrapped_by(error), error.__context__, *members_of(error)]  # also after `from None`


def is_refusal(error: BaseException) -> bool:
    """Whether the database or its driver has a part in this error."""
    return any(map(cause_of, walk(links_of, error)))


def decode_error_in(error: BaseException) -> errors.DecodeError | None:
    return next((it for it in walk(wrapped_by, error) if isinstance(it, errors.DecodeError)), None)


def points_at_record(error: BaseException) -> bool:
    if members := members_of(error):  # after one task's error, the database fails the others, too
        others = [it for it in members if not points_at_record(it)]
        return others != members and all(any(map(cause_of, walk(wrapped_by, x))) for x in others)
    return (
        isinstance(error, ValueError | KeyError | TypeError)
        or isinstance(getattr(error, "orig", None), ValueError | LookupError | TypeError)
        or is_rejected_data(error)
        or decode_error_in(error) is not None
    )


def points_elsewhere(error: BaseException) -> bool:
    if isinstance(error, errors.Error):
        return not isinstance(error, errors.DecodeError)
    return (
        isinstance(error, WrongFunction)
        or is_named(error, "ConnectionError", "TimeoutError", "SSLError")
        or cause_of(error) in TEMPORARY
    )


def blames_record(error: Exception, ambient: BaseException | None = None) -> bool:
    """`ambient` is the exception that the caller of run() is handling, which proves nothing."""
    chain = [*walk(lambda one: [it for it in links_of(one) if it is not ambient], error)]
    for cause in chain:
        if isinstance(cause, errors.SchemaError):
            explain(error, UNUSABLE_SCHEMA if cause is error else f"{cause}; {UNUSABLE_SCHEMA}")
            return False
    of_database = {*map(cause_of, chain)} - {None, Cause.TRIGGER}
    if of_database and of_database.isdisjoint(OF_DATA):  # such as a missing table
        return False
    if any(map(points_elsewhere, chain)):
        return False
    if not (is_blamed := points_at_record(error)):
        explain(error, OTHER_KIND.format(type(error).__name__))
    return is_blamed
