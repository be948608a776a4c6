"""Readers whose broker is far away: behind a proxy that delays (delay.c)."""
import contextlib
import os
from collections.abc import Iterator

from kafka import listens
from loaded import Broker
from measure import BUILD, Runs, both, ratio, table
from processes import start, wait_until
from readers import KRC, NATIVE, SHOWN, Commands, Topic, measure, readers, same_records, warm_up
from results import say

FAR_TOPICS = [Topic(), Topic(partitions=12)]
ROUND_TRIPS_MS = (2, 20, 60)
TUNABLE = ("librdkafka, PyPI's", "franz-go")  # Debian's cannot shorten its pause at a full queue
FETCH_MB = () if os.environ.get("BENCH_TUNED") == "0" else (2, 4, 8, 16, 32)
MOST_MB = 72


@contextlib.contextmanager
def delayed(ports: tuple[int, int], round_trip_ms: int) -> Iterator[str]:
    """The address of a proxy; `ports` are the one that a listener advertises, and its own."""
    proxy = start(f"{BUILD}/bench/delay", str(round_trip_ms), *map(str, ports))
    try:
        wait_until("the proxy", lambda: listens(ports[0]))
        yield f"127.0.0.1:{ports[0]}"
    finally:
        proxy.kill()
        proxy.wait()


def tuned(name: str, command: list[str], work: str) -> Commands:
    """The reader with the size of fetches at which it is fastest within MOST_MB, if any."""
    tried = []
    for megabytes in FETCH_MB:
        runs, sized = Runs(), ["env", f"BENCH_FETCH_BYTES={megabytes << 20}", *command]
        runs.run(sized, work)
        if runs.peak[0] > MOST_MB:
            break
        tried.append((runs.wall[0], f"{name}, fetches of {megabytes} MB", sized))
    return {label: sized for _, label, sized in sorted(tried)[:1]}


def far_rows(broker: Broker, topic: Topic, round_trip_ms: int, work: str) -> list[list[object]]:
    with delayed(broker.far_ports["PLAINTEXT"], round_trip_ms) as server:
        commands = readers(server, topic, NATIVE)
        for name, command in readers(server, topic, TUNABLE).items():
            commands |= tuned(name, command, work)
        taken = SHOWN[topic, round_trip_ms] = measure(broker, commands, work)
    same_records(taken)
    return [[round_trip_ms, topic.partitions, name, len(runs.wall), both(runs.wall),
             ratio(runs.wall, taken[KRC].wall), both(runs.cpu), f"{max(runs.peak):.0f}"]
            for name, runs in taken.items()]


def measure_far(broker: Broker, work: str) -> None:
    warm_up(readers(broker.bootstrap, FAR_TOPICS[-1], NATIVE), work)
    rows = [row for round_trip_ms in ROUND_TRIPS_MS for topic in FAR_TOPICS
            for row in far_rows(broker, topic, round_trip_ms, work)]
    say(f"## A broker that is far away\n\n{FAR_TOPICS[0].records:,} records of about 107 bytes, "
        f"uncompressed, through a proxy that delays them. Rows with a size of fetches\nare tuned: "
        f"that size was the fastest at which the client stayed within {MOST_MB} MB in a trial.\n"
        f"The lower limit is five round trips (connecting, ApiVersions, Metadata, ListOffsets, "
        f"Fetch) plus the wall's time\nfor the same bytes. At 2 ms, the reader, the proxy and the "
        f"broker compete for the processors, so those rows vary most.\n")
    say(table(["round trip ms", "partitions", "reader", "runs", "wall s", "wall × krc", "CPU s",
               "largest peak MB"], rows))
