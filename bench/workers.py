"""A member with four workers, beside librdkafka; and what pausing costs.  Prints Markdown.

make bench-workers
"""

import os
import sys
import tempfile

sys.path.insert(0, f"{os.path.dirname(os.path.abspath(__file__))}/../tests/kafka")

from kafka import Broker, Helper  # noqa: E402
from measure import BUILD, Runs, both, ratio, table  # noqa: E402
from processes import NEWEST, end_all  # noqa: E402
from proxy import Switchable  # noqa: E402

PARTITIONS, RECORDS, ROUNDS = 8, 4_000_000, int(os.environ.get("ROUNDS", "5"))
PROGRAMS = {"krc": f"{BUILD}/bench/pool", "librdkafka": f"{BUILD}/peers/rdkafka-pool"}


class Counting(Switchable):
    fetched = 0

    def send(self, piece: bytes, source: object, to: object, direction: str) -> bool:
        self.fetched += len(piece) * (direction == "responses")
        return bool(super().send(piece, source, to, direction))


def main() -> None:
    runs, proxied, megabytes = {name: Runs() for name in PROGRAMS}, Runs(), []
    with (
        tempfile.TemporaryDirectory() as folder,
        Broker(folder) as broker,
        Helper(broker.bootstrap, folder) as helper,
        Counting(broker.proxy, broker.proxied) as proxy,
    ):
        helper("create", "t", PARTITIONS)
        for partition in range(PARTITIONS):
            helper("send", "t", partition, 0, RECORDS // PARTITIONS, 100)
        for more in (list[str](), ["pause"]):
            proxy.fetched = 0
            proxied.run(
                [
                    PROGRAMS["krc"],
                    f"127.0.0.1:{broker.proxy}",
                    "t",
                    f"proxied{len(more)}",
                    str(RECORDS),
                    *more,
                ],
                folder,
            )
            megabytes.append(proxy.fetched / 1e6)
        for turn in range(ROUNDS):
            for name, program in PROGRAMS.items():
                runs[name].run(
                    [program, broker.bootstrap, "t", f"{name}{turn}", str(RECORDS)], folder
                )
                if (
                    sum(
                        int(helper("committed", "t", p, f"{name}{turn}")) for p in range(PARTITIONS)
                    )
                    != RECORDS
                ):
                    raise SystemExit(f"{name} has not committed all records")
    if len({said for one in (proxied, *runs.values()) for said in one.said}) != 1:
        raise SystemExit("the programs have read different records")
    print(f"""
## A member with workers

A member hands {RECORDS:,} records of 100 bytes from {PARTITIONS} partitions of Kafka {NEWEST} to
four threads, and commits what they have finished (`make bench-workers`). librdkafka is that of the
wheel, with its batch call and without checking CRCs. Minimum / median of {ROUNDS} runs.
""")
    print(
        table(
            ["client", "CPU s", "of librdkafka's", "wall s", "peak MB"],
            [
                [
                    name,
                    both(r.cpu),
                    ratio(r.cpu, runs["librdkafka"].cpu),
                    both(r.wall),
                    both(r.peak, "{:.0f}"),
                ]
                for name, r in runs.items()
            ],
        )
    )
    print(
        f"With a pause for each batch, krc fetches {megabytes[1]:.1f} MB: "
        f"{megabytes[1] / megabytes[0]:.2f} times as much as without."
    )


try:
    main()
finally:
    end_all()
