"""krc beside the best other client, on full batches, small batches and long links.  Prints
Markdown.

make bench-quick; BENCH_BEFORE=DIR adds another build of krc.
"""
import os
import sys
import tempfile
from statistics import median

sys.path.insert(0, f"{os.path.dirname(os.path.abspath(__file__))}/../tests/kafka")

import traffic  # noqa: E402
from distance import HEADLINE_LINKS, distance_section, measure_distance  # noqa: E402
from loaded import Broker  # noqa: E402
from measure import IN_MEMORY, Runs, table  # noqa: E402
from processes import end_all  # noqa: E402
from readers import (BEFORE, KRC, RECORDS, RIVALS, Topic, measure, readers,  # noqa: E402
                     same_records, warm_up)

FIGURES = {"CPU s": "cpu", "wall s": "wall", "peak MB": "peak"}
FULL_BATCHES = [("full batches", Topic(), ["CPU s", "peak MB"]),
                ("full batches, zstd", Topic(codec="zstd"), ["CPU s"]),
                ("records of 10 KB", Topic(RECORDS // 40, value_bytes=10_000), ["CPU s"]),
                ("2,000 partitions", Topic(RECORDS // 2, 2000), ["CPU s", "wall s"])]
SMALL_BATCHES = {"1 record": "1 record a batch", "5, lz4": "5 records a batch, lz4",
                 traffic.LIVE: f"live, {traffic.RATE} records a second"}
LANGUAGES = {"C": ([KRC, "krc before"], ["librdkafka", "franz-go"]),
             "Python": (["krc's Python", "Python before"], ["confluent-kafka"])}


def row(what: str, figure: str, values: dict[str, float], language: str = "C") -> list[str]:
    ours, others = LANGUAGES[language]
    best = min(others, key=values.__getitem__)
    return [what, figure, *(f"{values[name]:.3g}" for name in [*ours, best] if name in values),
            best, f"{values[best] / values[ours[0]]:.1f}"]


def medians(taken: dict[str, Runs], figure: str) -> dict[str, float]:
    return {name: median(getattr(runs, FIGURES[figure])) for name, runs in taken.items()}


def full_batch_rows(work: str) -> list[list[str]]:
    rows, logs = [], {topic.name: topic.folders(work) for _, topic, _ in FULL_BATCHES}
    with Broker(f"{work}/near", logs) as broker:
        for what, topic, figures in FULL_BATCHES:
            commands = readers(broker.bootstrap, topic, RIVALS)
            warm_up(commands, work)
            taken = measure(broker, commands, work)
            same_records(taken)
            rows += [row(what, figure, medians(taken, figure)) for figure in figures]
    return rows


def main(work: str) -> None:
    far = measure_distance()  # first, because it needs root
    rows, small = full_batch_rows(work), traffic.measure_traffic()
    rows += [row(f"{language}: {what}", "CPU µs a record", small[key], language)
             for language in LANGUAGES for key, what in SMALL_BATCHES.items()]
    rows += [row(f"{it.round_trip_ms} ms away, {it.partitions} partition{'s' * (it.partitions > 1)}"
                 f", {it.title}", "wall s", medians(far[it], "wall s")) for it in HEADLINE_LINKS]
    head = ["reading", "median of", KRC, *BEFORE, "best other", "which is", "× krc"]
    print(f"## At a glance\n\nAll clients at their defaults, in one run of `make bench-quick`.\n\n"
          f"{table(head, rows)}\n{traffic.traffic_section(small)}\n{distance_section(far)}", end="")


if __name__ == "__main__":
    with tempfile.TemporaryDirectory(dir=IN_MEMORY) as folder:
        try:
            main(folder)
        finally:
            end_all()
