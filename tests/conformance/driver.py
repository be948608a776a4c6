"""Runs one job of the conformance suite through the Python package, as the manual teaches it.

It has the arguments, the output and the exit statuses of driver.c.
"""

import signal
import sys
from datetime import UTC, datetime

import krc

PAIRS = [argument.split("=", 1) for argument in sys.argv[2:]]
PROPERTIES = {name: value for name, value in PAIRS if not name.startswith("--")}
OPTIONS = {name[2:]: value for name, value in PAIRS if name.startswith("--")}
TOPICS = [value for name, value in PAIRS if name == "--topic"]
FOLLOWS, JOINS = "follow" in OPTIONS, "join" in OPTIONS


def bounds():
    """The arguments `start` and `until`, as far as they are given."""
    found = {}
    for name in "start", "until":
        if name in OPTIONS:
            found[name] = int(OPTIONS[name])
        elif f"{name}-ms" in OPTIONS:
            found[name] = datetime.fromtimestamp(int(OPTIONS[f"{name}-ms"]) / 1000, UTC)
    return found


def on_sigterm(function):
    signal.signal(signal.SIGTERM, lambda *_: function())


def stop_function():
    signals = []
    on_sigterm(lambda: signals.append(True))
    return lambda: bool(signals)


def replay():
    krc.replay(
        PROPERTIES,
        *TOPICS,
        to=OPTIONS["to"],
        format="parquet" if "parquet" in OPTIONS else "jsonl",
        new_history="new-history" in OPTIONS,
        follow=FOLLOWS,
        join=JOINS,
        stop=stop_function(),
        **bounds(),
    )


def backup():
    stop = stop_function()
    krc.run_backup(
        PROPERTIES, to=OPTIONS["to"], topic=TOPICS, follow=FOLLOWS, join=JOINS, stop=stop
    )


def read():
    commits, loss = "group.id" in PROPERTIES, None
    with krc.Consumer(PROPERTIES | {"enable.auto.commit": commits}) as consumer:
        on_sigterm(consumer.stop)
        if JOINS:
            consumer.join(TOPICS)
        else:
            end = krc.NO_END if FOLLOWS else krc.PRESENT_END
            if "until-ms" in OPTIONS:
                end = krc.until_time(int(OPTIONS["until-ms"]))
            start = bounds().get("start")
            consumer.subscribe(TOPICS, start=start, until=int(OPTIONS.get("until", end)))
        while not consumer.ended:
            try:
                for batch in consumer:
                    print(*(value.decode() for value in batch.value_bytes()), sep="\n", flush=True)
                    consumer.ack(batch)
            except krc.errors.LostError as error:  # without an end, a poll raises it at once
                loss = error
        if commits:
            consumer.commit()
    if loss:
        raise loss


def table():
    import pyarrow

    try:
        values = pyarrow.table(krc.read(PROPERTIES, *TOPICS, **bounds()))["value"]
    except (pyarrow.ArrowException, OSError) as error:  # Arrow passes on only the text
        raise krc.Error(str(error)) from error
    print(*(value.decode() for value in values.to_pylist()), sep="\n")


def sql():
    import sqlite3

    from krc.sql import Consumer

    def connect():
        return sqlite3.connect(OPTIONS["to"].removeprefix("sqlite:"), timeout=60)

    def save(db, batches):
        rows = [(value,) for batch in batches for value in batch.value_bytes()]
        db.executemany("INSERT INTO records VALUES (?)", rows)

    def losses():
        """A run without an end only records them."""
        has_table = db.execute("SELECT 1 FROM sqlite_master WHERE name = 'krc_losses'").fetchall()
        return db.execute("SELECT id, message FROM krc_losses").fetchall() if has_table else []

    db = connect()
    db.execute("CREATE TABLE IF NOT EXISTS records (value BLOB)")
    known = losses()
    with Consumer(PROPERTIES, connect) as consumer:
        on_sigterm(consumer.stop)
        if JOINS:
            consumer.join(TOPICS)
        else:
            consumer.subscribe(TOPICS, until=krc.NO_END if FOLLOWS else krc.PRESENT_END)
        consumer.run(save)
    if new := [loss for loss in losses() if loss not in known]:
        raise krc.errors.LostError(f"krc_losses has {new}")


try:
    {job.__name__: job for job in (replay, backup, read, table, sql)}[sys.argv[1]]()
except krc.Error as error:
    print(f"{type(error).__name__}: {error}", file=sys.stderr)
    sys.exit(3 if isinstance(error, krc.errors.IncompleteError | krc.errors.LostError) else 1)
except Exception:
    sys.excepthook(*sys.exc_info())
    sys.exit(70)  # no row expects this status
