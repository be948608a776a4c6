"""Opens the consumers of Kafka: the one that reads, and scouts that look offsets up."""

import contextlib
import os
import threading
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor, wait
from typing import TypeVar

from .. import Consumer, Properties, TokenSource, errors, resolve_properties
from ._failures import Doubt
from ._tables import Place

Path = str | os.PathLike[str]
Result = TypeVar("Result")

MARK = "krc.sql"  # in the metadata of the offsets that the group gets
GROUP_LENGTH_MAX = 255
GROUP_TIMEOUT_MS = 5000  # saving pauses while a copy to the group waits
SETTINGS = (
    "auto.offset.reset",
    "bootstrap.servers",
    "default.api.timeout.ms",
    "enable.auto.commit",
    "group.id",
    "max.poll.records",
    "offset.store.file",
)


class Source:
    def __init__(
        self, properties: Properties, file: Path | None, token: TokenSource | None
    ) -> None:
        self._settings = settings = resolve_properties(properties, SETTINGS, config_file=file)
        self._file, self._token = file, token
        self.is_cluster = "bootstrap.servers" in settings
        self.group = settings.get("group.id", "" if self.is_cluster else "default")
        self.max_poll_records = int(settings["max.poll.records"])
        self._properties = dict(properties)
        self._properties["group.id"] = self.group
        if not 0 < len(self.group) <= GROUP_LENGTH_MAX:
            raise errors.InvalidError(
                f"set group.id, with at most {GROUP_LENGTH_MAX} characters: it names the "
                "application's rows in krc_checkpoints"
            )
        if "offset.store.file" in settings or settings["enable.auto.commit"].lower() == "true":
            raise errors.InvalidError(
                "krc.sql keeps the offsets in the application's database: set neither "
                "offset.store.file nor enable.auto.commit"
            )

    def properties_for_reading(self) -> Properties:
        """auto.offset.reset chooses only the first start.  Afterwards, "earliest" would repeat a
        truncated log, and "latest" would skip records that are still there."""
        stops = self._settings.get("auto.offset.reset", "").lower() in ("none", "error")
        timeout_ms = self._settings["default.api.timeout.ms"]
        return {
            **self._properties,
            "auto.offset.reset": "none" if stops else "nearest",
            "commit.manual": True,
            "default.api.timeout.ms": GROUP_TIMEOUT_MS if timeout_ms == "60000" else timeout_ms,
        }

    @contextlib.contextmanager
    def scout(self) -> Iterator[Consumer]:
        """A consumer that is no member, and so may look at all partitions."""
        with contextlib.ExitStack() as stack:
            properties = dict(self._properties)
            if not self.is_cluster:  # a start by auto.offset.reset needs a group or a store
                import tempfile

                folder = stack.enter_context(tempfile.TemporaryDirectory())
                properties["offset.store.file"] = f"{folder}/empty.db"
            with Consumer(properties, config_file=self._file, token=self._token) as scout:
                try:
                    yield scout
                except (errors.TimedOutError, errors.InputOutputError) as error:
                    if not self.is_cluster:
                        raise
                    raise Doubt(error) from error

    def count_partitions(self, topic: str) -> int:
        """Returns 0 if it is unknown: a log directory need not have all partitions."""
        if not self.is_cluster:
            return 0
        with self.scout() as scout:
            return len(partitions_of(scout, topic))


def in_one_thread(
    work: Callable[[], Result], interrupt: Callable[[], None] | None = None
) -> Result:
    """In the main thread, a consumer starts a thread for each call that Ctrl-C may have to
    interrupt.  One thread for the calls of all partitions is much faster."""
    main = threading.main_thread()
    if threading.current_thread() is not main or not main.is_alive():  # it is not, during the exit
        return work()
    with ThreadPoolExecutor(1, "krc") as pool:
        future = pool.submit(work)
        try:
            while not future.done():
                wait([future], 0.1)  # some libraries' signal handlers resume an endless wait
        except BaseException:
            if interrupt is not None:
                interrupt()
            raise
    return future.result()


def partitions_of(consumer: Consumer, topic: str) -> list[Place]:
    try:
        return consumer.partitions(topic)
    except errors.NotFoundError:  # it was deleted a moment ago
        return []
