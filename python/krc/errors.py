"""One exception for each error code of krc.h.  docs/reference/errors.md has causes and fixes."""
import logging

from . import _native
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
    code = _native.E_NOMEM


class InvalidError(Error, ValueError):
    """Invalid argument or property value."""
    code = _native.E_INVALID


class StateError(Error):
    """Not allowed in the present state."""
    code = _native.E_STATE


class InputOutputError(Error):
    """Cannot read or write."""
    code = _native.E_IO


class CorruptError(Error):
    """Corrupt data."""
    code = _native.E_CORRUPT


class TooLargeError(Error):
    """Larger than a configured limit."""
    code = _native.E_TOO_LARGE


class UnsupportedError(Error):
    """Unsupported format, codec or property."""
    code = _native.E_UNSUPPORTED


class NotFoundError(Error):
    """No such topic, partition, group or file."""
    code = _native.E_NOT_FOUND


class OutOfRangeError(Error):
    """Offset out of range, and auto.offset.reset is none."""
    code = _native.E_OUT_OF_RANGE


class TruncatedError(Error):
    """The log was truncated below the position."""
    code = _native.E_TRUNCATED


class RecreatedError(Error):
    """The topic was recreated."""
    code = _native.E_RECREATED


class StoreError(Error):
    """The offset store cannot be used."""
    code = _native.E_STORE


class BusyError(Error):
    """In use by another process or handle."""
    code = _native.E_BUSY


class NoSpaceError(Error):
    """The disk is full."""
    code = _native.E_NO_SPACE


class MismatchError(Error):
    """Differs from the existing output or offset store."""
    code = _native.E_MISMATCH


class AmbiguousError(Error):
    """The same partition is in two folders."""
    code = _native.E_AMBIGUOUS


class RefusedError(Error):
    """Rejected by a broker; retrying would not help."""
    code = _native.E_REFUSED


class TimedOutError(Error, TimeoutError):
    """Timed out."""
    code = _native.E_TIMEOUT


class FencedError(Error):
    """Another member of the group owns the partition."""
    code = _native.E_FENCED


class InterruptError(Error):
    """Interrupted by the application."""
    code = _native.E_INTERRUPTED


class IncompleteError(Error):
    """Reading has ended, but has left records out."""
    code = _native.E_INCOMPLETE


class LostError(Error):
    """Records are missing or wrong."""
    code = _native.E_LOST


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
