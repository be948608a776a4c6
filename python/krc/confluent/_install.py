"""Puts krc under confluent-kafka's own classes, so that a program needs no changed line."""

import inspect
import multiprocessing.util
import re
import sys
import types
from collections.abc import Iterator, Sequence
from typing import TYPE_CHECKING, Any

import confluent_kafka
from confluent_kafka import cimpl

from .._calls import log
from ._consumer import Consumer

ORIGINAL = cimpl.Consumer
# The modules from which programs import the consumers.
SOURCES = (
    "confluent_kafka",
    "confluent_kafka.avro",
    "confluent_kafka.cimpl",
    "confluent_kafka.deserializing_consumer",
)
# These keep the old classes, but create no consumer.
MAKERS = (__name__, "ddtrace.contrib.internal.kafka.patch")

# The commands of a spawned worker and of the fork server, but not of the resource tracker.
WORKER_COMMAND = re.compile(r"from multiprocessing\.(spawn|forkserver) import ")

start_interpreter = multiprocessing.util.spawnv_passfds
Bridge = type("Bridge", (Consumer, ORIGINAL), {})
replacements: dict[type, type] = {ORIGINAL: Consumer}


def rewrapped(method: Any, name: str) -> Any:
    """Returns krc's method inside the same wrappers.  Those of the package wrapt, which ddtrace and
    other tracers use, can be made again; any other wrapper is lost."""
    if not hasattr(method, "__wrapped__"):
        return getattr(Consumer, name)
    inner = rewrapped(method.__wrapped__, name)
    if hasattr(method, "_self_wrapper"):
        return type(method)(inner, method._self_wrapper)
    advice = "a wrapper of Consumer.%s is left out: call krc.confluent.install() before it is made"
    log.warning(advice, name)
    return inner


def wrapped_methods(derived: type) -> dict[str, Any]:
    """A wrapper around a method of confluent-kafka's Consumer calls it without super()."""
    found = {name: inspect.getattr_static(derived, name) for name in vars(ORIGINAL)}
    return {
        name: rewrapped(method, name)
        for name, method in found.items()
        if hasattr(method, "__wrapped__") and inspect.unwrap(method) is vars(ORIGINAL)[name]
    }


def on_krc(derived: type) -> type:
    """Returns a class with the methods of a subclass of confluent-kafka's Consumer.  Bridge comes
    between those two classes in the method resolution order, so each super() leads to krc."""
    if derived not in replacements:
        generic: Any = derived
        base = generic[names] if (names := getattr(derived, "__parameters__", ())) else derived
        body = {"__module__": __package__, "__doc__": derived.__doc__, **wrapped_methods(derived)}
        replacements[derived] = types.new_class(
            derived.__name__, (base, Bridge), exec_body=lambda namespace: namespace.update(body)
        )
    return replacements[derived]


# The comment below is needed only where confluent-kafka is not installed.
# mypy: no-warn-unused-ignores
if TYPE_CHECKING:

    class DeserializingConsumer[Key = Any, Value = Any](
        confluent_kafka.DeserializingConsumer[Key, Value], Consumer  # type: ignore[misc]
    ): ...

else:
    DeserializingConsumer = on_krc(confluent_kafka.DeserializingConsumer)


def old_classes(module: object) -> Iterator[tuple[str, type]]:
    """It asks only for types, because a look at a lazy module or object could load it."""
    if issubclass(type(module), types.ModuleType):
        for name, value in list(object.__getattribute__(module, "__dict__").items()):
            if issubclass(type(value), type) and issubclass(value, ORIGINAL):
                if not issubclass(value, Consumer):
                    yield name, value


def replace_by_copy(module: types.ModuleType) -> types.ModuleType:
    """A class that calls super(ItsName, self) must still find itself in its own module."""
    copy = sys.modules[module.__name__] = types.ModuleType(module.__name__)
    vars(copy).update(vars(module))
    setattr(confluent_kafka, module.__name__.rpartition(".")[2], copy)
    return copy


def start_interpreter_on_krc(path: Any, args: Sequence[Any], passfds: Sequence[int]) -> int:
    """A new interpreter must call install() before it imports the program.  multiprocessing has no
    hook that early: the fork server imports the main module before the preloaded ones."""
    paths = [one for one in sys.path if isinstance(one, str)]
    first = f"import sys; sys.path[:] = {paths!a}; import {__package__}; {__package__}.install(); "
    command = list(args)
    if "-c" in command and WORKER_COMMAND.search(command[at := command.index("-c") + 1]):
        command[at] = first + command[at]
    return start_interpreter(path, command, passfds)


def install() -> None:
    """From now on, confluent_kafka.Consumer and the consumers that are built on it use krc.

    That includes the worker processes that multiprocessing or ProcessPoolExecutor starts.

    Call it before you import a framework or start a process.  A module that has imported the old
    class keeps that class, and a warning names the module.
    """
    multiprocessing.util.spawnv_passfds = start_interpreter_on_krc
    for module in filter(None, map(sys.modules.get, SOURCES)):
        found = dict(old_classes(module))
        if found and module not in (confluent_kafka, cimpl):
            module = replace_by_copy(module)
        vars(module).update({name: on_krc(old) for name, old in found.items()})
    modules = {name: module for name, module in [*sys.modules.items()] if name not in MAKERS}
    if late := [name for name in modules if any(old_classes(modules[name]))]:
        log.warning(
            "these modules have already imported confluent-kafka's consumer, and do not use krc: "
            "%s; call krc.confluent.install() earlier, or use python -m krc.confluent",
            ", ".join(sorted(late)),
        )
