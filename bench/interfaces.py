"""Measures conditions, columns, drops and directories through each interface.  Prints Markdown.

make bench-interfaces
"""

import json
import os
import random
import shutil
import sys
import tempfile
from pathlib import Path

HERE = os.path.dirname(os.path.abspath(__file__))
sys.path.insert(0, f"{HERE}/../tests/kafka")

from logs import TIME, Record, write_log  # noqa: E402
from measure import BUILD, IN_MEMORY, Runs, table  # noqa: E402
from processes import end_all  # noqa: E402

SIZES, RUNS = (1000, 100_000), 3
NONE = "none"
JOBS = {
    NONE: {},
    "`items[].price>90`": {"record.filter": "where=value.items[].price>90"},
    "`customer.name~ü.*n`": {"record.filter": "where=value.customer.name~ü.*n"},
    "drop two fields": {"record.drop": "value.customer.email,value.items[].sku"},
    "columns `value.*`": {"replay.columns": "value.*,offset", "decode.value": "json"},
    "20 countries by day": {"partition.by": "value.customer.country,day"},
}
IN_PYTHON = """import krc, sys
krc.replay(dict(zip(sys.argv[2::2], sys.argv[3::2])), "t", to=sys.argv[1])"""
TEXT = f"""
## Fields through each interface

`make bench-interfaces`. A replay writes JSON lines from a log directory. Its values are nested
JSON of about 600 bytes, with arrays, escapes and letters beyond ASCII, and have no schema. The
figures are the CPU milliseconds of whole processes, as the least of {RUNS} runs. The ratio is that
of the command, to the large replay without any of these options.
"""


def order(rng: random.Random) -> bytes:
    def words(count: int) -> str:
        choices = "Müller", "Jürgen", 'the "best"', "東京", "line\nbreak", "plain", "order", "gift"
        return " ".join(rng.choices(choices, k=count))

    items = [
        {"sku": rng.randbytes(6).hex(), "price": rng.randrange(10_000) / 100, "title": words(3)}
        for _ in range(rng.randrange(9))
    ]
    email, country = f"{rng.randbytes(5).hex()}@example.com", f"c{rng.randrange(20)}"
    customer = {"name": words(2), "email": email, "country": country}
    value = {"id": rng.getrandbits(60), "items": items, "note": words(12), "customer": customer}
    return json.dumps(value, ensure_ascii=False).encode()


def least_ms(work: Path, command: list[str]) -> float:
    runs = Runs()
    for _ in range(RUNS):
        runs.run(command, str(work))
        shutil.rmtree(work / "out")
    return 1000 * min(runs.cpu)


def measure(work: Path, logs: Path, job: dict[str, str]) -> list[float]:
    properties = {"log.dirs": str(logs)} | job
    out, pairs = str(work / "out"), [word for pair in properties.items() for word in pair]
    flags = [f"-X{name}={value}" for name, value in properties.items()]
    commands = (
        [f"{BUILD}/krc", "replay", "-q", "-t", "t", "--to", out, *flags],
        [f"{BUILD}/bench/replay", out, *pairs],
        [sys.executable, "-c", IN_PYTHON, out, *pairs],
    )
    return [least_ms(work, command) for command in commands]


def main() -> None:
    rng = random.Random(1)
    values = [order(rng) for _ in range(5000)]
    with tempfile.TemporaryDirectory(dir=IN_MEMORY) as name:
        work, taken = Path(name), {title: list[float]() for title in JOBS}
        for size in SIZES:
            records = [Record(values[i % 5000], timestamp=TIME + 2000 * i) for i in range(size)]
            logs = write_log(work / str(size), records, per_batch=25)
            for title, job in JOBS.items():
                taken[title] += measure(work, logs, job)
    head = [f"{it}, {size:,}" for size in SIZES for it in ("command", "C", "Python")]
    rows = [
        [title, *(f"{ms:.0f}" for ms in its), f"{its[3] / taken[NONE][3]:.2f}"]
        for title, its in taken.items()
    ]
    print(TEXT)
    print(table(["option", *head, "ratio"], rows), end="")


try:
    main()
finally:
    end_all()
