"""How the manual's pools of workers behave when each record takes 20 ms.  Prints Markdown."""

import os
import tempfile

from kafka import Broker, Helper
from measure import BUILD, table
from members import Members, slow_workers
from pool import produce
from processes import NEWEST, end_all

RECORDS, PARTITIONS = 6000, 4


def measure(servers: str, folder: str, program: str) -> list[str]:
    group = os.urandom(8).hex()
    properties = {"bootstrap.servers": servers, "group.id": group}
    command = slow_workers(BUILD, "work", properties)[program]
    members = Members(f"{folder}/{group}", command)
    seconds, statuses = members.hand_over(RECORDS)
    if statuses != [0, 0]:
        raise SystemExit(f"{program} has failed: {members.text('*.err')[-1000:]}")
    return [f"{seconds:.1f}", f"{members.records().total() - RECORDS:,}"]


def main() -> None:
    with tempfile.TemporaryDirectory() as folder, Broker(folder) as broker:
        with Helper(broker.bootstrap, folder) as helper:
            helper("create", "work", PARTITIONS)
        produce(broker.bootstrap, "work", [(n % PARTITIONS, "sleep 0.02") for n in range(RECORDS)])
        programs = "worker_pool.c", "worker_service.py", "service.md"
        rows = [[f"`{name}`", *measure(broker.bootstrap, folder, name)] for name in programs]
    print(
        f"""## Workers whose records take time

Each program has four workers, and processes a backlog of {RECORDS:,} single records that take \
20 ms each, on Apache Kafka {NEWEST}
(`make bench-workers`). A second member joins the group, and then the first one gets SIGTERM.

{table(["program", "seconds to stop", "records repeated"], rows)}""",
        end="",
    )


if __name__ == "__main__":
    try:
        main()
    finally:
        end_all()
