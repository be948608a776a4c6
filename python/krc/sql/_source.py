"""Opens the consumers of Kafka: the one that reads, and scouts that look offsets up."""

import contextlib
import os
import re
import threading
from collections.abc import Callable, Collection, Iterable, Iterator, Mapping
from concurrent.futures import ThreadPoolExecutor, wait
from typing import TypeVar

from .. import (
    STORED,
    Checkpoint,
    Consumer,
    Kind,
    Properties,
    TokenSource,
    errors,
    resolve_properties,
)
from ._failures import Doubt
from ._marks import Identity, identity_of
from ._tables import Place

Path = str | os.PathLike[str]
Result = TypeVar("Result")

TEMPORARY_ERRORS = errors.TimedOutError, errors.InputOutputError
GROUP_LENGTH_MAX = 255
MERGED_RECORDS = 500
GROUP_TIMEOUT_MS = 5000  # saving pauses while a copy to the group waits
SETTINGS = (
    "auto.offset.reset",
    "batch.merge.records",
    "bootstrap.servers",
    "default.api.timeout.ms",
    "enable.auto.commit",
    "fetch.max.wait.ms",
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
        self.names: list[str] = []  # the subscribed topics and patterns
        self.cluster_id: str | None = None  # as a checkpoint has shown it
        self.max_poll_records = int(settings["max.poll.records"])
        self.fetch_wait_seconds = int(settings["fetch.max.wait.ms"]) / 1000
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
        """auto.offset.reset chooses only the first start.  Afterwards, "latest" would skip
        records that are still there."""
        stops = self._settings.get("auto.offset.reset", "").lower() in ("none", "error")
        return {
            **({} if self._has_chosen_merging() else {"batch.merge.records": MERGED_RECORDS}),
            **self._properties,
            "auto.offset.reset": "none" if stops else "nearest",
            "commit.manual": True,
        }

    def shorten_calls(self, consumer: Consumer) -> None:
        """This does not change when the run gives up."""
        if self._settings["default.api.timeout.ms"] == "60000":
            consumer.swap_timeout(GROUP_TIMEOUT_MS)

    def _has_chosen_merging(self) -> bool:
        """A file's 0 looks like the default."""
        if self._file is None or self._settings["batch.merge.records"] != "0":
            return self._settings["batch.merge.records"] != "0"
        with open(self._file, "rb") as lines:
            return any(re.match(rb"\s*batch\.merge\.records\b", line) for line in lines)

    @contextlib.contextmanager
    def scout(self, more: Properties | None = None) -> Iterator[Consumer]:
        """A consumer that is no member, and so may look at all partitions."""
        with contextlib.ExitStack() as stack:
            properties = {**self._properties, "commit.manual": True, **(more or {})}
            if not self.is_cluster:  # a start by auto.offset.reset needs a group or a store
                import tempfile

                folder = stack.enter_context(tempfile.TemporaryDirectory())
                properties["offset.store.file"] = f"{folder}/empty.db"
            stack.enter_context(ignoring_the_end())
            with Consumer(
                properties, config_file=self._file, token=self._token, on_event=lambda _: None
            ) as scout:
                try:
                    yield scout
                except TEMPORARY_ERRORS as error:
                    if not self.is_cluster:
                        raise
                    raise Doubt(error) from error

    def find_denied(self, topics: Collection[str]) -> set[str]:
        """A consumer with a pattern asks for all topics, and Kafka omits denied topics from that
        list, like deleted ones.  Only a request by name tells them apart."""
        denied = set()
        with self.scout() as scout:
            for topic in topics:
                try:
                    partitions_of(scout, topic)
                except errors.RefusedError as error:
                    if error.kind is not Kind.TOPIC_DENIED:
                        raise
                    denied.add(topic)
        return denied

    def find_truncated(self, places: Iterable[Place]) -> set[Place]:
        """Returns the partitions whose logs were truncated below the group's offsets."""
        found: set[Place] = set()
        with self.scout({"auto.offset.reset": "none", "max.partition.fetch.bytes": 1}) as scout:
            for place in places:
                scout.assign(*place, start=STORED, until=0)
            while True:
                try:
                    scout.poll(GROUP_TIMEOUT_MS / 1000)
                    return found
                except errors.Error as error:
                    if error.topic is None or error.partition is None:
                        return found
                    end = scout.position(error.topic, error.partition).high_watermark
                    is_beyond = end is not None and (error.offset or 0) > end
                    if isinstance(error, errors.TruncatedError) or is_beyond:
                        found.add((error.topic, error.partition))

    def count_partitions(self, topic: str) -> int:
        """Returns 0 if it is unknown: a log directory need not have all partitions."""
        if not self.is_cluster:
            return 0
        with self.scout() as scout:
            return len(partitions_of(scout, topic))


@contextlib.contextmanager
def ignoring_the_end() -> Iterator[None]:
    """A scout wants no records, so it misses none."""
    try:
        yield
    except errors.IncompleteError as error:
        if error.kind is not Kind.END_INCOMPLETE:
            raise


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


def checkpoints_at(scout: Consumer, starts: Mapping[Place, int]) -> dict[Place, Checkpoint]:
    """No poll may check these offsets, because the losses that it found would go unrecorded."""

    def look_up() -> dict[Place, Checkpoint]:
        for place, start in starts.items():
            scout.assign(*place, start=start)
        found = {place: scout.checkpoint(*place) for place in starts}
        for place in starts:
            scout.unassign(*place)
        return found

    return in_one_thread(look_up, scout.close)


def identify(scout: Consumer, topic: str) -> Identity:
    """Both ids are unknown if the topic does not exist."""
    try:
        scout.assign(topic, 0, start=0)
        return identity_of(scout.checkpoint(topic, 0))
    except errors.NotFoundError:
        return Identity()
    finally:
        with contextlib.suppress(errors.NotFoundError):
            scout.unassign(topic, 0)
