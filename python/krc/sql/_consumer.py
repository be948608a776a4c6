"""The class that applications use."""

import threading
from collections.abc import Callable, Iterable
from typing import Generic, TypeVar

from .. import (
    LATEST,
    NO_END,
    Batch,
    Event,
    EventType,
    Findings,
    Properties,
    Stats,
    TokenSource,
    errors,
)
from .. import Consumer as KafkaConsumer
from ._progress import Progress
from ._run import Run
from ._source import Path, Source

Connection = TypeVar("Connection")


class Consumer(Generic[Connection]):
    """A consumer whose offsets are in the database that it writes to.

    `connect` returns a new connection of sqlite3, psycopg, psycopg2 or PyMySQL, or SQLAlchemy's
    Connection.  run() calls it, again after a failure, and closes the connection when it returns.
    The other arguments are those of krc.Consumer.
    """

    def __init__(
        self,
        properties: Properties,
        connect: Callable[[], Connection],
        *,
        config_file: Path | None = None,
        on_event: Callable[[Event], object] | None = None,
        stats: Stats | None = None,
        token: TokenSource | None = None,
        findings: Findings | None = None,
    ) -> None:
        if not callable(connect) or hasattr(connect, "commit"):
            raise TypeError(
                "connect must be a function that returns a new connection, such as "
                "lambda: psycopg.connect(DSN), or an SQLAlchemy engine's connect"
            )
        self.__connect, self.__on_event = connect, on_event
        self.__source = Source(properties, config_file, token)
        self.__is_member: bool | None = None  # None: there are no topics yet
        self.__is_stopped = self.__is_closed = False
        self.__running = threading.Lock()
        self.__consumer = KafkaConsumer(
            self.__source.properties_for_reading(),
            config_file=config_file,
            on_event=self.__take_event,
            stats=stats,
            token=token,
            findings=findings,
        )

    def __enter__(self) -> "Consumer[Connection]":
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def join(self, *names: str | Iterable[str]) -> None:
        """Shares these topics with the other members of "group.id".  A leading ^ makes a name a
        regular expression."""
        self.__consumer.join(*names)
        self.__is_member = True

    def subscribe(self, *names: str | Iterable[str], until: int = NO_END) -> None:
        """Reads all partitions without joining the group.  With until=krc.PRESENT_END, run() ends
        when it has caught up."""
        self.__consumer.subscribe(*names, start=LATEST, until=until)  # until it has read the rows
        self.__is_member = False

    def run(
        self,
        handler: Callable[[Connection, list[Batch]], object],
        records: int = 500,
        *,
        retry_seconds: float = 60,
    ) -> None:
        """Calls handler(db, batches) until stop() or the end, each time in a transaction that also
        moves the checkpoints.  The batches have about that many records, and never twice as many.

        If the handler raises an exception, run() rolls back and raises it; the next run delivers
        the records again.  After a lost connection, a deadlock or a serialization failure, it
        tries again for `retry_seconds`, and then raises StoreError.  So the handler may see a
        record several times, but only one of its transactions commits.
        """
        if not callable(handler):
            raise TypeError("the handler must be a function of a connection and a list of batches")
        if isinstance(records, bool) or not hasattr(records, "__index__"):
            raise TypeError(f"records must be an int, not {records!r}")
        if records < 1 or not retry_seconds >= 0:
            raise errors.InvalidError(
                "records must be 1 or greater, and retry_seconds 0 or greater"
            )
        if self.__is_member is None:
            raise errors.StateError("there is nothing to read: call join() or subscribe() first")
        if not self.__running.acquire(blocking=False):
            raise errors.StateError("run() is in progress: give each thread a consumer of its own")
        try:
            consumer, source = self.__consumer, self.__source
            consumer.set_max_poll_records(min(records, source.max_poll_records))
            self.__progress = Progress(consumer, source, self.__is_member)
            Run(
                consumer,
                self.__progress,
                self.__connect,
                source.group,
                handler,
                records,
                retry_seconds,
                is_stopped=lambda: self.__is_stopped,
            ).until_the_end()
        finally:
            self.__running.release()
            if self.__is_closed:
                self.close()

    def stop(self) -> None:
        """Makes run() return after the present transaction, and later calls at once.  The handler,
        another thread or a signal handler may call it."""
        self.__is_stopped = True

    def close(self) -> None:
        """Stops, and leaves the group.  During run(), the member leaves when that returns."""
        self.__is_stopped = self.__is_closed = True
        if not self.__running.locked():
            self.__consumer.close()

    def __take_event(self, event: Event) -> object:
        self.__progress.take_event(event)
        is_placed = (event.topic, event.partition) in self.__progress.rows
        if self.__on_event is None or (event.type is EventType.CAUGHT_UP and not is_placed):
            return None
        try:
            return self.__on_event(event)
        except BaseException:
            self.__progress.drop_all()  # the events after this one may report losses
            raise
