"""Measures the first sections of RESULTS.md and the table of the README, in one run on one broker.

    headlines.py prepare    writes the broker's logs, which all later runs reuse
    headlines.py production prints only the section on production traffic, and the README's table
    headlines.py all        prints Markdown

With BENCH_BEFORE=DIR, a comparison with that build of krc goes to standard error.
"""
import os
import subprocess
import sys
import tempfile
from statistics import median

sys.path.insert(0, f"{os.path.dirname(os.path.abspath(__file__))}/../tests/kafka")

import builds  # noqa: E402
import production  # noqa: E402
import traffic  # noqa: E402
from certificates import Certificates  # noqa: E402
from loaded import Broker  # noqa: E402
from measure import BUILD, IN_MEMORY, Runs, table  # noqa: E402
from processes import NEWEST, end_all  # noqa: E402
from readers import (BEFORE, KRC, NATIVE, READERS, RECORDS, RIVALS, Topic, in_turns,  # noqa: E402
                     readers, same_records, warm_up)

LOGS = os.path.abspath(f"{BUILD}/bench/logs")
ROUNDS = int(os.environ.get("BENCH_RUNS", 3))
PLAIN, TLS, JAVA = "uncompressed", "over TLS", "Java"
FULL_BATCHES = {PLAIN: Topic(), "lz4": Topic(codec="lz4"), "zstd": Topic(codec="zstd"),
                TLS: Topic(), "records of 1 KB": builds.TOPICS["1 KB", "none"],
                "records of 10 KB": builds.TOPICS["10 KB", "none"],
                "100 partitions": Topic(RECORDS // 2, 100)}

Full = dict[str, dict[str, Runs]]


def prepare(work: str) -> None:
    topics = {*FULL_BATCHES.values(), *builds.TOPICS.values()}
    broker = Broker(f"{work}/broker", {topic.name: topic.folders(work) for topic in topics})
    os.symlink(LOGS, broker.logs)
    with broker:
        traffic.fill(broker)
        production.fill(broker)


def measure_full_batches(broker: Broker, work: str) -> Full:
    taken = {}
    for what, topic in FULL_BATCHES.items():
        names = [*RIVALS, *[JAVA] * (what == PLAIN)]
        commands = readers(broker.secure if what == TLS else broker.bootstrap, topic, names)
        if what == TLS:
            trust = ["env", *production.tls_environment(work)]
            commands = {name: trust + command for name, command in commands.items()}
        warm_up({KRC: commands[KRC]}, work)
        taken[what] = in_turns(commands, work, ROUNDS)
        same_records(taken[what])
    return taken


def full_batch_section(taken: Full) -> str:
    versions = [subprocess.check_output(READERS[name], text=True).strip() for name in NATIVE[1:]]
    rows = [[what * (name == KRC), name, f"{median(runs.cpu):.2f}",
             f"{min(runs.cpu):.2f} to {max(runs.cpu):.2f}", f"{median(runs.wall):.2f}",
             f"{median(runs.peak):.0f}"]
            for what, it in taken.items() for name, runs in it.items() if name not in BEFORE]
    fewer = [topic.records for topic in FULL_BATCHES.values()][-3:]
    return f"""## Full batches

Each client reads {RECORDS:,} records of about 107 bytes from one partition of Apache Kafka \
{NEWEST} on the same machine
(`make bench-headlines`). The batches have 16 KB, and 6 % of the transactions are aborted. The \
last three topics have
{fewer[0]:,}, {fewer[1]:,} and {fewer[2]:,} records. \
The figures are medians of {ROUNDS} runs. krc is `libkrc.a` as `make` builds it, with ISA-L,
and it uses the OpenSSL from conda-forge.
The peers are {", ".join(versions)}, and Kafka's own Java consumer.

{table(["topic", "client", "CPU s", "its range", "wall s", "peak MB"], rows)}"""


def changes(full: Full, small: traffic.Costs) -> str:
    pairs = {f"{what}: CPU s": (median(it["krc before"].cpu), median(it[KRC].cpu))
             for what, it in full.items()}
    pairs |= {f"{name}, {what}: CPU µs": (it[f"{name} before"], it[name])
              for what, it in small.items() for name in it if f"{name} before" in it}
    rows = [[what, f"{old:.3g}", f"{new:.3g}", f"{new / old - 1:+.0%}"]
            for what, (old, new) in pairs.items()]
    return table(["job", "before", "now", "change"], rows)


def measure(work: str, scope: str) -> None:
    broker = Broker(f"{work}/broker", {}, Certificates(f"{work}/certificates").path("server.pem"))
    os.symlink(LOGS, broker.logs)
    broker.begin()
    broker.ready()
    for _ in range(3):  # a new broker is slow until its compiler has finished
        warm_up(readers(broker.bootstrap, FULL_BATCHES[PLAIN], [KRC]), work)
    served = production.measure(broker, work, ROUNDS)
    counted = production.instructions(broker, work)
    print(production.section(served, counted, ROUNDS), flush=True)
    print(production.readme_section(served), flush=True)
    if BEFORE:
        print(table(["reader", "instructions per batch"], counted.items()), file=sys.stderr)
    if scope == "production":
        if BEFORE:
            print(changes(served, {}), file=sys.stderr)
        broker.stop()
        return
    full = measure_full_batches(broker, work)
    print(full_batch_section(full), flush=True)
    small = traffic.measure_traffic(broker, list(traffic.READERS), ROUNDS)
    print(traffic.traffic_section(small, ROUNDS), flush=True)
    print(builds.core_section(broker.bootstrap, work, 2 * ROUNDS + 1), flush=True)
    print(builds.command_section(broker.bootstrap, work, ROUNDS))
    if BEFORE:
        print(changes(served | full, small), file=sys.stderr)
    broker.stop()


if __name__ == "__main__":
    with tempfile.TemporaryDirectory(dir=IN_MEMORY) as folder:
        try:
            prepare(folder) if sys.argv[1] == "prepare" else measure(folder, sys.argv[1])
        finally:
            end_all()
