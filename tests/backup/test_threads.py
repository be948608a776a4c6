"""What threads and shared flushes must not change, and what they save."""

import os
import random

import pytest
from logs import BUILD, Record, write_log
from scene import Scene, krc


@pytest.mark.parametrize("format", [None, "segment", "jsonl", "parquet"])
def test_verify_reports_the_same_with_any_number_of_threads(tmp_path, format):
    rng, path = random.Random(1), tmp_path / "logs"
    for partition in range(12):
        records = [Record(rng.randbytes(50))] * rng.choice([10, 3000])
        write_log(path, records, f"t-{partition}")
    if format:
        krc("replay", "-d", path, "--to", path := tmp_path / "out", "--format", format)
    files = sorted(it for it in path.rglob("*") if it.suffix in (".log", ".jsonl", ".parquet"))
    for file in rng.sample(files, 5):
        data = bytearray(file.read_bytes())
        data[len(data) // 2] ^= 1
        file.write_bytes(data)
    alone, *others = (krc("verify", path, "--jobs", jobs, status=1) for jobs in (1, 2, 7))
    assert alone.stdout.count("fault: ") >= 5
    assert [(it.stdout, it.stderr) for it in others] == [(alone.stdout, alone.stderr)] * 2


def test_a_run_does_not_flush_the_directories_of_earlier_runs(s: Scene) -> None:
    s.produce_everywhere()
    s.back_up()
    s.produce_everywhere()
    tracing = {
        "LD_PRELOAD": str(BUILD / "tests/fault/shim.so"),
        "KRC_FAULT": "count:0",
        "KRC_FAULT_BELOW": str(s.archive),
        "KRC_FAULT_TRACE": str(s.folder / "trace"),
        "ASAN_OPTIONS": "verify_asan_link_order=0",
    }
    krc(*s.backup_words(), env=os.environ | tracing)
    lines = (s.folder / "trace").read_bytes().split(b"\n")
    flushed = {line.split()[1] for line in lines if line.startswith(b"flush ")}
    assert b"_krc/commits/a-0/999999999" in flushed
    assert not {b"_krc/commits", b"_krc/commits/a-0"} & flushed
