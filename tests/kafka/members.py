"""Runs programs that print a line "PARTITION OFFSET" per record, as members of one group."""

import re
import sys
import time
from collections import Counter
from pathlib import Path

from processes import PATIENCE, start, wait_until


class Members:
    def __init__(self, folder, command, **options):
        self.folder, self.command, self.options = Path(folder), command, options
        self.folder.mkdir()
        self.count = 0

    def start(self):
        self.count += 1
        with (
            open(self.folder / f"{self.count}.out", "w") as out,
            open(self.folder / f"{self.count}.err", "w") as err,
        ):
            return start(*self.command, stdout=out, stderr=err, cwd=self.folder, **self.options)

    def text(self, pattern):
        return "".join(path.read_text() for path in sorted(self.folder.glob(pattern)))

    def records(self, member="*"):
        """Counts how often each record was processed."""
        return Counter(re.findall(r"^(\d+) (\d+)\b.*\n", self.text(f"{member}.out"), re.M))

    def wait_for(self, count, member="*"):
        wait_until(f"{count} records in {self.folder}", lambda: len(self.records(member)) >= count)

    def hand_over(self, total, head_start=1):
        """A second member joins, and then the first one stops.  Returns how long that stop takes,
        and the exit statuses."""
        first = self.start()
        self.wait_for(head_start)
        second = self.start()
        self.wait_for(1, member=2)
        began = time.monotonic()
        first.terminate()
        first.wait(PATIENCE)
        seconds = time.monotonic() - began
        self.wait_for(total)
        second.terminate()
        return seconds, [first.returncode, second.wait(PATIENCE)]


SLEEP_AND_PRINT = """
    __import__("time").sleep(0.02)
    print(f"{record.partition} {record.offset}\\n", end="", flush=True)
    return ""
"""


def slow_workers(build, topic, properties):
    """Returns the commands of the manual's pools of workers, which take 20 ms per record if the
    values are "sleep 0.02".  They are those of the checkout around `build`."""
    root = Path(build).absolute().parents[1]
    settings = [f"{name}={value}" for name, value in properties.items()]
    page = (root / "docs/consume/service.md").read_text().split("```python\n")[1].split("```")[0]
    page = page.replace('"payments"', repr(topic)).replace("Consumer(properties", "Consumer(ours")
    page = re.sub(r"(?m)^with krc", f"ours = properties | {properties!r}\n\\g<0>", page)
    example = (root / "examples/worker_service.py").read_text()

    def slowly(source):
        source = re.sub(r"def process\(.*:\n", lambda head: head[0] + SLEEP_AND_PRINT, source)
        return "env", f"PYTHONPATH={Path(build).absolute()}/python", sys.executable, "-c", source

    return {
        "worker_pool.c": [Path(build, "examples/worker_pool").absolute(), topic, *settings],
        "worker_service.py": [*slowly(example), topic, "dead", *settings],
        "service.md": [*slowly(page), properties["bootstrap.servers"]],
    }
