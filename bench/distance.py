"""Readers whose broker is far away, over the kernel's TCP (wire.py): make bench-distance."""
import tempfile
from statistics import median
from typing import NamedTuple

from loaded import Broker
from measure import IN_MEMORY, Runs, table
from processes import end_all
from readers import KRC, RIVALS, Topic, measure, readers, same_records, warm_up
from wire import FAR_SERVER, TUNED_BUFFERS, own_network, wire

TOPICS = {count: Topic(440_000, count) for count in (1, 12)}
LISTENERS = f"""\
listener.security.protocol.map=PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,FAR:PLAINTEXT
listeners=PLAINTEXT://127.0.0.1:{{port}},CONTROLLER://127.0.0.1:{{controller}},FAR://{FAR_SERVER}
"""
BUFFERS = {"default": "", "tuned": TUNED_BUFFERS}
LARGE_FETCH_MB = 16


class Link(NamedTuple):
    buffers: str
    round_trip_ms: int
    partitions: int
    congestion: str = "cubic"
    has_large_fetches: bool = False

    @property
    def title(self) -> str:
        return (f"{self.buffers} buffers" + ", BBR" * (self.congestion == "bbr") +
                ", large fetches" * self.has_large_fetches)


LINKS = [*(Link(buffers, 40, count) for buffers in BUFFERS for count in (12, 1)),
         Link("default", 40, 12, "bbr"), Link("tuned", 40, 1, has_large_fetches=True)]


def read_over(link: Link, broker: Broker, work: str) -> dict[str, Runs]:
    tuning = ["env", f"BENCH_FETCH_BYTES={LARGE_FETCH_MB << 20}"] * link.has_large_fetches
    with wire(link.round_trip_ms, congestion=link.congestion) as server:
        commands = readers(server, TOPICS[link.partitions], RIVALS)
        taken = measure(broker, {name: tuning + it for name, it in commands.items()}, work)
    same_records(taken)
    return taken


def measure_distance() -> dict[Link, dict[str, Runs]]:
    taken: dict[Link, dict[str, Runs]] = {}
    for buffers, properties in BUFFERS.items():
        with tempfile.TemporaryDirectory(dir=IN_MEMORY) as work, own_network(), \
                Broker(f"{work}/broker", {it.name: it.folders(work) for it in TOPICS.values()},
                       more=LISTENERS + properties) as broker:
            warm_up(readers(broker.bootstrap, TOPICS[12], [KRC]), work)
            taken |= {it: read_over(it, broker, work) for it in LINKS if it.buffers == buffers}
    return taken


def distance_section(taken: dict[Link, dict[str, Runs]]) -> str:
    rows = [[link.title, link.round_trip_ms, link.partitions,
             *(f"{median(it.wall):.2f}" for it in runs.values()), f"{max(runs[KRC].peak):.0f}"]
            for link, runs in taken.items()]
    return f"""## A broker that is far away

Wall seconds for 48 MB, over Linux's TCP with CUBIC, between two network namespaces
(`make bench-distance`). A tuned broker has `socket.send.buffer.bytes=-1`.
With *large fetches*, the other clients ask for \
{LARGE_FETCH_MB} MB at once.
What one connection carries can double from one run to the next, for every client.

{table(["broker", "round trip ms", "partitions", *taken[LINKS[0]], "krc's peak MB"], rows)}"""


if __name__ == "__main__":
    try:
        print(distance_section(measure_distance()), end="")
    finally:
        end_all()
