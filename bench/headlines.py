"""The first table of the results: krc beside the best of the other clients."""
import statistics

from far import delayed
from loaded import Broker
from measure import table
from readers import (KRC, PEERS, RECORDS, SHOWN, Topic, measure, present, readers, same_records,
                     warm_up)
from results import say

FIGURES = {"CPU s": "cpu", "wall s": "wall", "peak MB": "peak"}
FAR_MS = 20
NEAR = [("one partition", Topic(), ["CPU s", "peak MB"]),
        ("one partition, zstd", Topic(codec="zstd"), ["CPU s"]),
        ("records of 10 KB", Topic(RECORDS // 40, value_bytes=10_000), ["CPU s"]),
        ("1,000 partitions", Topic(RECORDS // 2, 1000), ["CPU s"])]
FAR = [(f"one partition, {FAR_MS} ms away", Topic(), ["wall s"]),
       (f"12 partitions, {FAR_MS} ms away", Topic(partitions=12), ["wall s"])]
HEADLINE_TOPICS = [topic for _, topic, _ in NEAR + FAR]


def compare(broker: Broker, server: str, cases: list[tuple[str, Topic, list[str]]],
            round_trip_ms: int, work: str) -> list[list[str]]:
    rows = []
    for what, topic, figures in cases:
        taken = SHOWN.get((topic, round_trip_ms)) or \
            measure(broker, readers(server, topic, (KRC, *PEERS)), work)
        same_records(taken)
        for figure in figures:
            medians = {name: statistics.median(getattr(runs, FIGURES[figure]))
                       for name, runs in taken.items() if name in (KRC, *PEERS)}
            own = medians.pop(KRC)
            best = min(medians, key=medians.__getitem__)
            rows.append([what, figure, f"{own:.3g}", f"{medians[best]:.3g}", best,
                         f"{medians[best] / own:.1f}"])
    return rows


def measure_headlines(broker: Broker, work: str) -> None:
    if not present(PEERS):
        say("MISSING: no other client is built (`make bench-peers`).\n", is_first=True)
        return
    warm_up(readers(broker.bootstrap, Topic(), (KRC, *PEERS)), work)
    rows = compare(broker, broker.bootstrap, NEAR, 0, work)
    with delayed(broker.far_ports["PLAINTEXT"], FAR_MS) as server:
        rows += compare(broker, server, FAR, FAR_MS, work)
    head = ["reading", "median of", "krc", "best other", "which is", "× krc"]
    say(f"All clients at their defaults:\n\n{table(head, rows)}", is_first=True)
