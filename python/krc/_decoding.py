"""The slow parts of decoding: opening a decoder, waiting for the registry, and raising errors.

python/decoder.c has the usual case.  This module is imported when the first record is decoded.
"""

import ctypes
import datetime
import decimal
import json
import os
import struct
import threading
import uuid
from collections.abc import Callable
from typing import TYPE_CHECKING

from . import errors
from ._calls import ERRORS, Config, Worker, call, shown, text
from ._freeing import when_freed
from ._lists import DecoderBase, Record, prepare_decoding
from ._native import lib

if TYPE_CHECKING:
    from ._batch import Batch

# Programs set a record aside after a ValueError, so a failure that may pass must not raise one.
DECODING_ERRORS = ERRORS | {
    errors.CorruptError.code: errors.DecodeError,
    errors.NotFoundError.code: errors.UnknownSchemaError,
    errors.TimedOutError.code: errors.RegistryDownError,
    errors.InvalidError.code: errors.StateError,
}
REGISTRY_FAILURES = errors.RegistryDownError.code, errors.RefusedError.code
Outcome = tuple[int, int, object]  # an error's code or 0, its kind, and its reason


def duration_of(data: bytes) -> datetime.timedelta:
    """As in fastavro, a month has 30 days."""
    months, days, milliseconds = struct.unpack("<III", data)
    return datetime.timedelta(days=30 * months + days, milliseconds=milliseconds)


prepare_decoding(
    {
        "date": datetime.date,
        "time": datetime.time,
        "datetime": datetime.datetime,
        "utc": datetime.timezone.utc,
        "decimal": decimal.Decimal,
        "uuid": uuid.UUID,
        "unknown_safety": uuid.SafeUUID.unknown,
        "duration": duration_of,
        "parse_json": json.JSONDecoder().raw_decode,
    }
)


class Decoder(DecoderBase):
    """A krc_decoder for the keys or the values of one consumer, which it may outlive."""

    def __init__(self, config: Config, field: str, type: str) -> None:
        self.field, self.pid, self.on_failure = field, os.getpid(), config.on_registry_failure
        self.interrupt = ctypes.create_string_buffer(2)  # as Config.flag, which close() sets
        self.fetching = threading.Lock()
        self.last_fetch: Outcome = 0, 0, ""
        pointer = ctypes.c_void_p()
        when_freed(self, lib.krc_decoder_free, pointer, keeping=(config, self.interrupt))
        settings = {"decode.key": "bytes", "decode.value": "bytes", f"decode.{field}": type}
        if self.on_failure is not None:
            settings["default.api.timeout.ms"] = "0"
        own = self._copy_config(config.pointer)
        try:
            for name, value in settings.items():
                call(lib.krc_config_set, own, text(name), text(value))
            lib.krc_config_set_interrupt(own, lib.strlen, self.interrupt)
            self.wait_for(lambda: call(lib.krc_decoder_new, pointer, own))
        except errors.InvalidError as error:
            raise errors.StateError(str(error)) from None
        finally:
            lib.krc_config_free(own)
        self._bind(pointer.value, field == "key")

    def wait_for(self, work: Callable[[], None]) -> None:
        """Runs the work so that Ctrl-C interrupts it, as Config.long_call does."""
        self.interrupt.value = b""
        if threading.current_thread() is not threading.main_thread():
            return work()
        Worker(work).finish(lambda: setattr(self.interrupt, "value", b"!"))

    def fetch(self, topic: str, record: Record) -> Outcome:
        """Threads that wait during an outage share its error, so their waits do not add up."""

        def ask() -> None:
            self.last_fetch = self._fetch_schema(topic, record)

        if os.getpid() != self.pid:
            return errors.StateError.code, 0, "a forked process needs a consumer of its own"
        earlier = self.last_fetch
        with self.fetching:
            if self.last_fetch is earlier or self.last_fetch[0] != errors.TimedOutError.code:
                self.wait_for(ask)
            return self.last_fetch

    def recover(self, batch: "Batch", topic: str, index: int, outcome: Outcome) -> None:
        """python/decoder.c calls this after a failure, and tries again if it returns."""
        if outcome[0] == errors.BusyError.code:
            outcome = self.fetch(topic, batch[index])
        if outcome[0] in REGISTRY_FAILURES and self.on_failure is not None:
            # It gets an exception of its own, because a traceback would keep the batch alive.
            self.on_failure(self.error_for(batch[index], *outcome))
        if outcome[0] < 0:
            raise self.error_for(batch[index], *outcome)

    def error_for(self, record: Record, code: int, kind: int, why: object) -> errors.Error:
        is_of_schema = kind == errors.SchemaError.kind.value
        error = (errors.SchemaError if is_of_schema else DECODING_ERRORS[code])(
            f"{record.topic}-{record.partition}: cannot decode the {self.field} at offset "
            f"{record.offset}: {why}"
        )
        error.topic, error.partition, error.offset = record.topic, record.partition, record.offset
        return error


def open_decoder(config: Config | None, field: str, type: object) -> Decoder:
    """An unpickled batch has no `config`.  If `type` is None, the properties name it."""
    if config is None:
        if type in (None, "avro", "protobuf:registry"):
            raise errors.StateError(
                "an unpickled batch lacks its consumer's properties: decode it before you pickle "
                'it, or pass a type that needs no registry, such as "json" or "avro:FILE"'
            )
        config = Config({}, None, None)
    try:
        return Decoder(config, field, chosen_type(config, field, type))
    except errors.StateError as error:
        if config.on_registry_failure is not None:
            config.on_registry_failure(errors.StateError(str(error)))
        raise


def chosen_type(config: Config, field: str, type: object) -> str:
    if type is None:
        type = os.fsdecode(lib.krc_config_get(config.pointer, text(f"decode.{field}")))
    if not isinstance(type, str):
        raise TypeError(f'the type must be a str such as "avro" or "json", not {shown(type)}')
    if type == "bytes":
        raise errors.StateError(
            f'the {field}s have no type to decode: set the property "decode.{field}", or pass a '
            f'type such as "avro", "json" or "string"; for bytes, use {field}_bytes()'
        )
    return type
