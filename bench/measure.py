"""Times and memory of commands, and tables of them."""
import os
import statistics
import subprocess
import time

from processes import start

BUILD = os.environ.get("BUILD", "build/release")
IN_MEMORY = "/dev/shm" if os.path.isdir("/dev/shm") else None
RUN_SECONDS = 600  # one that lasts longer has hung


class Runs:
    """The runs of one command, and the CPU time that a broker used meanwhile."""

    def __init__(self, broker=None):
        self.broker, self.broker_cpu, self.began = broker, [], []
        self.cpu, self.wall, self.peak, self.said = [], [], [], []

    def run(self, command, work, output=subprocess.PIPE):
        """Runs the command again; a failure ends the benchmark."""
        took = f"{work}/took"
        before = self.broker.cpu() if self.broker else 0
        self.began.append(time.time())
        process = start(f"{BUILD}/bench/measure", took, *command, stdin=subprocess.DEVNULL,
                        stdout=output, stderr=subprocess.PIPE)
        said, errors = process.communicate(timeout=RUN_SECONDS)
        if self.broker:
            self.broker_cpu.append(self.broker.cpu() - before)
        if process.returncode != 0:
            raise SystemExit(f"{' '.join(command)}: exit status {process.returncode}: "
                             f"{errors.decode()[-1000:]}")
        with open(took) as file:
            cpu, wall, kilobytes = file.read().split()
        os.unlink(took)
        self.cpu.append(float(cpu))
        self.wall.append(float(wall))
        self.peak.append(int(kilobytes) / 1024)
        self.said.append((said or b"").decode().strip())


def both(values, form="{:.2f}"):
    """Minimum and median."""
    return " / ".join(form.format(v) for v in (min(values), statistics.median(values)))


def ratio(values, base):
    """The ratio of the medians."""
    return f"{statistics.median(values) / max(statistics.median(base), 1e-9):.2f}"


def table(head, rows):
    """A Markdown table with aligned columns."""
    rows = [head, *[[str(cell) for cell in row] for row in rows]]
    widths = [max(len(row[i]) for row in rows) for i in range(len(head))]
    rows.insert(1, ["-" * width for width in widths])
    return "".join("| " + " | ".join(cell.ljust(width) for cell, width in zip(row, widths))
                   + " |\n" for row in rows)
