"""Calls into libkrc: checked arguments, results as Python values, and Ctrl-C."""
import contextlib
import ctypes
import functools
import logging
import os
import re
import threading
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from typing import Any

from . import _native, errors
from ._findings import Findings
from ._freeing import when_freed
from ._native import lib
from ._trace import Trace
from ._types import STORED, Account, Event, EventType, Kind, until_time

Path = str | os.PathLike[str]
# Settings by the names in docs/reference/properties.md.  A value is a str, an int, a bool or a path.
# The type says `object`, because type checkers infer that for a dict with several of these.
Properties = Mapping[str, object]
# Returns an OAuth token, alone or with the time at which it expires.
TokenSource = Callable[[], str | tuple[str, float]]

log = logging.getLogger("krc")
ERRORS = {kind.code: kind for kind in errors.Error.__subclasses__()}
LEVELS = {_native.LEVEL_FATAL: logging.CRITICAL, _native.LEVEL_ERROR: logging.ERROR,
          _native.LEVEL_WARNING: logging.WARNING, _native.LEVEL_INFO: logging.INFO,
          _native.LEVEL_DEBUG: logging.DEBUG}
ROUTINE = (EventType.CAUGHT_UP, EventType.ASSIGNED, EventType.REVOKED)
MAY_BE_SECRET = re.compile(r":.*@|password|pwd|secret|token|jaas|user\.info|private key", re.I)


def shown(value: object) -> str:
    """Quotes a wrong argument, unless it may be a misplaced URL or properties with a secret."""
    quoted = repr(value)
    return f"[hidden] ({type(value).__name__})" if MAY_BE_SECRET.search(quoted) else quoted


# ---- Arguments: ctypes would silently cut strings at a NUL, and numbers to their low bits

def text(value: Path | bytes) -> bytes:
    encoded = os.fsencode(value)
    if b"\0" in encoded:
        raise errors.InvalidError("names, paths and properties must not contain a NUL character")
    return encoded


def texts(values: Sequence[str]) -> Any:
    return (ctypes.c_char_p * len(values))(*map(text, values))


def setting(name: str, value: object) -> bytes:
    """The message does not quote the value, which may be a secret."""
    if isinstance(value, int):
        return text(str(value).lower())
    if isinstance(value, (str, bytes, os.PathLike)):
        return text(value)
    raise TypeError(f'the property "{name}" must be a str, an int, a bool or a path, '
                    f"not {type(value).__name__}")


def token_and_expiry(found: object) -> tuple[bytes, int]:
    match found:
        case str(token):
            return text(token), 0
        case str(token), (int() | float()) as expires:
            return text(token), integer(int(expires * 1000))
    raise TypeError("token() must return a str, or a str and the time.time() at which it expires")


def integer(value: int, bits: int = 64) -> int:
    if not -1 << bits - 1 <= value < 1 << bits - 1:
        raise errors.InvalidError(f"{value} is out of range for a number of {bits} bits")
    return value


def whole(value: Any, what: str) -> int:
    """Accepts the integers of NumPy, but no bool."""
    if isinstance(value, bool) or not hasattr(value, "__index__"):
        raise TypeError(f"{what} must be an int, not {shown(value)}")
    return int(value.__index__())


def start_or_end(value: int, name: str) -> int:
    """libkrc would take any other negative number for a time in the distant future."""
    if until_time(2**62) < value < STORED:
        raise errors.InvalidError(f"{name}={value} is not an offset: offsets do not count from the "
                                  "end, which Consumer.log_offsets() returns")
    return value


def partition_of(pair: object, expected: str) -> tuple[str, int]:
    match pair:
        case str(topic), partition:
            return topic, whole(partition, "a partition")
    raise TypeError(f"{shown(pair)} is not a pair of topic and partition: pass {expected}")


def topic_names(topics: Iterable[object]) -> tuple[str, ...]:
    names: list[str] = []
    for topic in topics:
        if isinstance(topic, (str, bytes, os.PathLike)):
            names.append(os.fsdecode(topic))
        elif isinstance(topic, Iterable):
            names += topic_names(topic)
        else:
            raise TypeError(f"a topic must be a str, not {shown(topic)}")
    return tuple(dict.fromkeys(names))


def address(data: bytes) -> int:
    return ctypes.cast(ctypes.c_char_p(data), ctypes.c_void_p).value or 0


# ---- Results

def converted(value: Any) -> Any:
    if isinstance(value, _native.Account):
        return Account(*(getattr(value, field[0]) for field in value._fields_))
    if isinstance(value, bytes):
        return value.decode(errors="replace")
    return None if value == -1 else value


def values_of(struct: ctypes.Structure) -> list[Any]:
    return [converted(getattr(struct, field[0])) for field in struct._fields_]


def exception_of(error: _native.Error) -> errors.Error:
    _, partition, offset, file_position, topic, message, kind = values_of(error)
    exception = ERRORS.get(error.code, errors.Error)(message)
    exception.topic, exception.partition = topic or None, partition
    exception.offset, exception.file_position = offset, file_position
    exception.kind = Kind(kind)
    exception.level = LEVELS[lib.krc_error_level(error)]
    return exception


def call(function: Callable[..., int], *arguments: object) -> None:
    """For a function whose last parameter is a krc_error."""
    error = _native.Error()
    if function(*arguments, error) < 0:
        raise exception_of(error)


def event_of(struct: _native.Event) -> Event:
    event_type, topic, partition, first, end, account, message, kind, _ = values_of(struct)
    return Event(EventType(event_type), topic, partition, first, end, account, message, Kind(kind),
                 LEVELS[lib.krc_event_level(struct)])


def logged_event(struct: _native.Event) -> Event:
    event = event_of(struct)
    # Other notes of the level INFO, such as those on values that cannot be decoded, must be seen.
    is_routine = event.kind in (Kind.OPEN_TRANSACTION, Kind.START_UNCHECKED)
    level = event.level if is_routine else logging.WARNING
    if event.type is not EventType.CAUGHT_UP:  # it follows almost every batch of a live topic
        log.log(logging.DEBUG if event.type in ROUTINE else level, "%s", event)
    return event


def take_note(findings: int | None, event: Any) -> None:
    if findings:
        lib.krc_findings_add_event(findings, event)
    logged_event(event.contents)


log_note = _native.NoteFn(take_note)


# ---- Configuration

def borrowed(properties: Properties, tool: str) -> Properties:
    """The properties for a tool, which takes from a file neither a group nor what to read."""
    if not hasattr(properties, "items"):  # Config explains any other type
        return properties
    return {**properties, "config.file.borrower": tool}  # last, because it acts on the loaded files


class Config:
    """A krc_config, and the flag that interrupts what was opened with it."""

    def __init__(self, properties: Properties, file: Path | None,
                 stats: ctypes.c_void_p | None, findings: Findings | None = None) -> None:
        self.pointer = lib.krc_config_new()
        if not self.pointer:
            raise errors.NoMemoryError("out of memory")
        when_freed(self, lib.krc_config_free, self.pointer)
        if not hasattr(properties, "items"):
            raise TypeError("properties are a mapping, such as {'bootstrap.servers': 'host:9092'}, "
                            f"not a {type(properties).__name__}")
        if file is not None:
            call(lib.krc_config_load, self.pointer, text(file), None, None)
        for name, value in properties.items():
            call(lib.krc_config_set, self.pointer, text(name), setting(name, value))
        warning = ctypes.create_string_buffer(1024)
        if lib.krc_config_warning(self.pointer, warning, len(warning)):
            log.warning("%s", converted(warning.value))
        # Python would run signal handlers in a callback of its own, and drop their exceptions.
        # So the flag is a string, "" or "!", and the callback is strlen.
        self.flag = ctypes.create_string_buffer(2)
        self.is_closing = False
        self.is_busy = ctypes.c_bool()  # its handle is in a call; python/reader.c sets it, too
        self.worker: Worker | None = None  # of the long call in progress
        self.on_registry_failure: Callable[[errors.Error], object] | None = None
        self.partner: Config | None = None  # of the other handle in a call that uses two
        lib.krc_config_set_interrupt(self.pointer, lib.strlen, self.flag)
        self.findings = findings._pointer if findings is not None else None  # must outlive it, too
        lib.krc_config_set_note(self.pointer, log_note, self.findings)
        lib.krc_config_set_findings(self.pointer, self.findings)
        lib.krc_config_set_stats(self.pointer, stats)
        self.stats = stats  # must outlive what is opened
        self.trace = Trace(self.pointer, log) if self.has("trace") else None
        if self.trace:
            when_freed(self, setattr, self.trace, "is_over", True)

    def set_token(self, source: TokenSource) -> None:
        if not callable(source):
            raise TypeError("token must be a function that returns a token")

        def supply(_: object, to: int, size: int, expires_ms: Any) -> bool:
            try:
                result, expires_ms[0] = token_and_expiry(source())
                has_one = True
                if len(result) >= size:
                    raise ValueError(f"a token must be shorter than {size} bytes")
            except BaseException as error:  # otherwise ctypes returns an undefined value
                result, has_one = ascii(error).encode()[:size - 1], False
            ctypes.memmove(to, result, len(result) + 1)
            return has_one
        self.token = _native.TokenFn(supply)  # must outlive what is opened
        lib.krc_config_set_token(self.pointer, self.token, None)

    def failure_of(self, error: _native.Error) -> errors.Error:
        """The exception for an error, which is also a finding."""
        if self.findings:
            lib.krc_findings_add_error(self.findings, error)
        return exception_of(error)

    def call(self, function: Callable[..., int], *arguments: object) -> None:
        error = _native.Error()
        code = function(*arguments, error)
        if self.trace:
            self.trace.flush()
        if code < 0:
            raise self.failure_of(error)

    def has(self, name: str) -> bool:
        return bool(lib.krc_config_get(self.pointer, text(name)))

    @contextlib.contextmanager
    def without(self, name: str) -> Iterator[None]:
        """Empties a property meanwhile."""
        if value := lib.krc_config_get(self.pointer, text(name)):
            call(lib.krc_config_set, self.pointer, text(name), b"")
        yield
        if value:
            call(lib.krc_config_set, self.pointer, text(name), value)

    @functools.cached_property
    def reads_bucket(self) -> bool:
        return b"s3://" in (lib.krc_config_get(self.pointer, b"log.dirs") or b"")

    def poll(self, function: Callable[..., int], *arguments: object) -> int:
        """For a function that polls.  It waits for a bucket whatever its timeout, and Ctrl-C must
        end that."""
        if not self.reads_bucket:
            return function(*arguments)
        codes: list[int] = []

        def keep_code(_error: object) -> int:
            codes.append(function(*arguments))
            return 0
        self.long_call(keep_code)
        return codes[0]

    def check_archives(self) -> None:
        """Warns of missing files at once, unless that would load a bucket's manifest again."""
        if self.reads_bucket:
            return
        try:
            call(lib.krc_check_archives, self.pointer, None, 0)
        except errors.Error as error:
            log.warning("%s", error)

    def interrupt(self) -> None:
        for config in (self, self.partner or self):
            config.flag.value = b"!"

    def end_interrupt(self) -> None:
        self.flag.value = b""
        if self.is_closing:
            self.flag.value = b"!"

    def long_call(self, function: Callable[..., int], *arguments: object) -> None:
        """call() that Ctrl-C interrupts.  Only the main thread gets signals, and only while it runs
        Python, so another thread calls."""
        if threading.current_thread() is not threading.main_thread():
            return self.call(function, *arguments)
        worker = Worker(lambda: self.call(function, *arguments))
        self.worker = (self.partner or self).worker = worker
        try:
            worker.finish(self.interrupt, self.end_interrupt)
        finally:
            self.worker = (self.partner or self).worker = None


class Worker(threading.Thread):
    def __init__(self, work: Callable[[], None]) -> None:
        super().__init__(name="krc")
        self.work: Callable[[], None] | None = work
        self.working = threading.Lock()
        self.errors: list[Exception] = []

    def run(self) -> None:
        with self.working:
            try:
                if self.work is not None:
                    self.work()
            except Exception as error:
                self.errors.append(error)

    def finish(self, interrupt: Callable[[], None],
               end_interrupt: Callable[[], None] = lambda: None) -> None:
        """Does the work, and raises its error.  A signal handler's exception interrupts it."""
        try:
            self.start_and_wait()
        except BaseException:
            interrupt()
            self.cancel()
            end_interrupt()
            raise
        if self.errors:
            raise self.errors.pop()  # a cycle through its traceback would keep batches out

    def start_and_wait(self) -> None:
        try:
            self.start()
        except RuntimeError as error:
            if "new thread" not in str(error):
                raise
            self.run()  # Python 3.12 starts no thread at exit
        else:
            while self.is_alive():
                self.join(0.1)  # with the signal handler of Polars, an endless wait would go on

    def cancel(self) -> None:
        """Returns when the work has ended, or will not begin: it uses the caller's memory."""
        while self.work is not None:
            try:
                with self.working:
                    self.work = None
            except BaseException:
                pass  # another signal; the exception of the first one is raised
