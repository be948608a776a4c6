"""A proxy that delays (delay.c), for counting round trips.  Throughput needs wire.py."""
import contextlib
from collections.abc import Iterator

from kafka import listens
from measure import BUILD
from processes import start, wait_until

ROUND_TRIPS_MS = (2, 20, 60)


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
