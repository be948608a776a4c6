"""Measures krc on generated log folders, and prints Markdown.

    BENCH_RECORDS=2000000 BENCH_RUNS=5 python3 bench/folders.py [SECTION...]
"""
import glob
import os
import shutil
import subprocess
import sys
import tempfile

sys.path.append("tests/kafka")
from measure import BUILD, Runs, both, ratio, table  # noqa: E402

RECORDS = int(os.environ.get("BENCH_RECORDS", 2_000_000))
RUNS = int(os.environ.get("BENCH_RUNS", 5))
SLOW_RUNS = min(RUNS, 3)
KRC = f"{BUILD}/krc"
FINE = "{:.3f}"


def generate(work, codec="none", records=RECORDS, size=86, partitions=1, values=()):
    log = f"{work}/log"
    shutil.rmtree(log, ignore_errors=True)
    subprocess.run([f"{BUILD}/bench/generate", log, codec, *map(str, (records, size, partitions)),
                    *values], check=True)
    os.sync()
    return log


def segments(log):
    return sorted(glob.glob(f"{log}/bench-0/*.log"))


def megabytes(folder):
    return sum(os.path.getsize(f"{parent}/{name}") for parent, _, names in os.walk(folder)
               for name in names) / 2**20


def in_turns(commands, work, count=RUNS, output=subprocess.DEVNULL):
    """Each run finds WORK/out empty; `written` is how many MB it left there."""
    runs = {name: Runs() for name in commands}
    for _ in range(count):
        for name, command in commands.items():
            os.mkdir(f"{work}/out")
            runs[name].run(command, work, output)
            runs[name].written = megabytes(f"{work}/out")
            shutil.rmtree(f"{work}/out")
            os.sync()
    return runs


def replay(source, work, flags):
    to = f"sqlite:{work}/out/db" if flags == "sqlite" else f"{work}/out {flags}"
    return [KRC, "replay", "-q", *source, "--to", *to.split()]


def section(title, text, head, rows):
    print(f"## {title}\n\n{text}\n\n{table(head, rows)}", flush=True)


def measure_reading(work):
    rows = []
    for codec in ("none", "lz4", "snappy", "zstd", "gzip"):
        log = generate(work, codec, size=93)
        bare, krc = in_turns({"bare": [f"{BUILD}/bench/bare", *segments(log)],
                              "krc": [f"{BUILD}/examples/checksum", log]},
                             work, output=subprocess.PIPE).values()
        if bare.said != krc.said:
            raise SystemExit(f"{codec}: the checksums differ: {bare.said[0]}, {krc.said[0]}")
        rows.append([codec, f"{megabytes(log):.0f}", both(bare.cpu, FINE), both(krc.cpu, FINE),
                     ratio(krc.cpu, bare.cpu), f"{max(krc.peak):.1f}"])
    section("Reading a folder", f"{RECORDS:,} records, {RUNS} runs each. The bare loop maps the "
            "file, and checks nothing but CRCs.",
            ["codec", "MB", "bare CPU s", "krc CPU s", "krc × bare", "peak MB"], rows)


def measure_formats(work):
    log = generate(work)
    read = [KRC, "read", "-q", "-d", log]
    runs = in_turns({"the library": [f"{BUILD}/examples/checksum", log], "krc read": read,
                     "krc read --digest": [*read, "--digest"], "krc read -J": [*read, "-J"],
                     "copy and escape": [f"{BUILD}/bench/escape", segments(log)[0]]},
                    work, 3 * RUNS)
    pairs = [("krc read --digest", "krc read"), ("krc read --digest", "the library"),
             ("krc read -J", "copy and escape")]
    section("Digests and JSON lines", f"To /dev/null, {3 * RUNS} runs each. The library reads one "
            "byte of each value. Copy and escape: `bench/escape.c`.",
            ["command", "CPU s", "beside", "CPU s", "ratio"],
            [[a, both(runs[a].cpu, FINE), b, both(runs[b].cpu, FINE),
              ratio(runs[a].cpu, runs[b].cpu)] for a, b in pairs])


def measure_sinks(work):
    source, rows = ["-d", generate(work)], []
    for flags in ("--format jsonl", "--format raw", "--format segment", "--compress zstd",
                  "--compress gzip", "sqlite"):
        command = {"krc": replay(source, work, flags)}
        size = round(in_turns(command, work, 1)["krc"].written)
        command["dd"] = ["dd", "if=/dev/zero", f"of={work}/out/dd", "bs=1M", f"count={size}",
                         "conv=fdatasync"]
        krc, dd = in_turns(command, work, SLOW_RUNS).values()
        rows.append([flags, size, both(krc.cpu), both(dd.cpu), both(krc.wall), both(dd.wall),
                     f"{max(krc.peak):.1f}"])
    section("Sinks", f"Replays of {RECORDS:,} records to the disk, with a durable commit every "
            f"4 MiB; dd writes as many bytes\nand flushes once. {SLOW_RUNS} runs each.",
            ["sink", "MB", "CPU s", "dd CPU s", "wall s", "dd wall s", "peak MB"], rows)


def measure_levels(work):
    subprocess.run(f"cat docs/*/*.md */*.c */*/*.c */*/*/*.c >{work}/text", shell=True, check=True)
    kinds = {"events": (86, []), "text": (1000, [f"{work}/text"]), "random": (200, ["/dev/urandom"])}
    rows = {level: [level] for level in ("zstd:1", "zstd:3", "zstd:9", "gzip:1", "gzip:6")}
    for size, values in kinds.values():
        source = ["-d", generate(work, records=40_000_000 // (size + 150), size=size, values=values)]
        plain = in_turns({"": replay(source, work, "")}, work, 1)[""].written
        runs = in_turns({level: replay(source, work, f"--compress {level}") for level in rows},
                        work, SLOW_RUNS)
        for level, r in runs.items():
            rows[level] += [f"{plain / min(r.cpu):.0f}", f"{100 * r.written / plain:.1f}"]
    section("Compression levels", "MB of JSON lines per CPU second of the whole replay (the best "
            f"of {SLOW_RUNS} runs), and the size that is left. The values are\ngenerated JSON "
            "events, krc's own documents and sources, or random bytes. Level 1 is the default.",
            ["level", *[f"{kind} {unit}" for kind in kinds for unit in ("MB/s", "%")]],
            rows.values())


def compare_jobs(source, work, flags):
    one, two = in_turns({jobs: replay(source, work, f"{flags} --jobs {jobs}") for jobs in (1, 2)},
                        work).values()
    return [both(one.wall), both(two.wall), ratio(one.wall, two.wall)]


def measure_jobs(work):
    rows = []
    with tempfile.TemporaryDirectory(dir="/dev/shm") as memory:
        for codec in ("zstd", "gzip"):
            source = ["-d", generate(work, codec)]
            for flags in ("--format jsonl", "--format raw", f"--compress {codec}"):
                rows.append([codec, flags, *compare_jobs(source, memory, flags),
                             *compare_jobs(source, work, flags)])
    section("Two threads for one partition of a folder", f"Wall seconds of a replay with `--jobs 1` and `2`, "
            f"to memory (tmpfs) and to the disk; {RUNS} runs each.",
            ["log", "output", "memory 1", "memory 2", "faster", "disk 1", "disk 2", "faster"], rows)


def measure_small(work):
    source = ["-d", generate(work, records=100_000, partitions=5000)]
    runs = in_turns({flags: replay(source, work, flags)
                     for flags in ("--format jsonl", "--format segment", "sqlite")}, work, SLOW_RUNS)
    section("Replays of small partitions",
            f"5,000 partitions of 20 records, to the disk; {SLOW_RUNS} runs each.",
            ["sink", "CPU s", "wall s", "peak MB"],
            [[flags, both(r.cpu), both(r.wall), f"{max(r.peak):.1f}"] for flags, r in runs.items()])


SECTIONS = {"reading": measure_reading, "formats": measure_formats, "sinks": measure_sinks,
            "levels": measure_levels, "jobs": measure_jobs, "small": measure_small}

for chosen in sys.argv[1:] or SECTIONS:
    with tempfile.TemporaryDirectory(dir=os.environ.get("BENCH_DIR")) as folder:
        SECTIONS[chosen](folder)
