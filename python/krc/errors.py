"""One exception for each error code of krc.h.  docs/reference/errors.md has causes and fixes."""
import logging

from ._types import Kind


class Error(Exception):
    """str() is one sentence: what failed, why, and what to do.  None: does not apply."""

    code = 0
    kind = Kind.OTHER
    level = logging.ERROR  # WARNING: it may pass; CRITICAL: the consumer cannot continue
    topic: str | None = None
    partition: int | None = None
    offset: int | None = None
    file_position: int | None = None


class NoMemoryError(Error, MemoryError):
    """Out of memory."""
    code = -1


class InvalidError(Error, ValueError):
    """Invalid argument or property value."""
    code = -2


class StateError(Error):
    """Not allowed in the present state."""
    code = -3


class InputOutputError(Error):
    """Cannot read or write."""
    code = -4


class CorruptError(Error):
    """Corrupt data."""
    code = -5


class TooLargeError(Error):
    """Larger than a configured limit."""
    code = -6


class UnsupportedError(Error):
    """Unsupported format, codec or property."""
    code = -7


class NotFoundError(Error):
    """No such topic, partition, group or file."""
    code = -8


class OutOfRangeError(Error):
    """Offset out of range, and auto.offset.reset is none."""
    code = -9


class TruncatedError(Error):
    """The log was truncated below the position."""
    code = -10


class RecreatedError(Error):
    """The topic was recreated."""
    code = -11


class StoreError(Error):
    """The offset store cannot be used."""
    code = -12


class BusyError(Error):
    """In use by another process or handle."""
    code = -13


class NoSpaceError(Error):
    """The disk is full."""
    code = -14


class MismatchError(Error):
    """Differs from the existing output or offset store."""
    code = -15


class AmbiguousError(Error):
    """The same partition is in two folders."""
    code = -16


class RefusedError(Error):
    """Rejected by a broker; retrying would not help."""
    code = -17


class TimedOutError(Error, TimeoutError):
    """Timed out."""
    code = -18


class FencedError(Error):
    """Another member of the group owns the partition."""
    code = -19


class InterruptError(Error):
    """Interrupted by the application."""
    code = -20


class IncompleteError(Error):
    """Reading has ended, but has left records out."""
    code = -21


class LostError(Error):
    """Records are missing or wrong."""
    code = -22


class DecodeError(CorruptError, ValueError):
    """This key or value cannot be decoded.  Trying again would not help."""


class SchemaError(CorruptError):
    """krc cannot use a record's schema.  The record may be sound, so do not set it aside."""
    kind = Kind.UNUSABLE_SCHEMA


class UnknownSchemaError(NotFoundError):
    """The registry does not know a record's schema.  The record may be sound."""


class RegistryDownError(TimedOutError):
    """The schema registry cannot be reached, or is failing.  The record may be sound."""
    level = logging.WARNING
