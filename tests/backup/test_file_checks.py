"""How krc status learns of missing and damaged files."""

import json
import zlib

import logs
import pytest
from scene import Scene, krc


def pretend_many_files(s: Scene) -> None:
    """Rewrites the last run's record, as if no run had checked the 250,000 files for long."""
    path = s.files("_krc/runs/*/*")[0]
    record = json.loads(path.read_text()) | {"files": 250_000, "checked": 1}
    del record["crc32"]
    head = json.dumps(record, separators=(",", ":"))[:-1]
    path.write_text(f'{head},"crc32":{zlib.crc32(head.encode())}}}\n')


@pytest.mark.parametrize("partition", ["a-0", "a-1", "b-0"])
def test_runs_check_a_large_backup_in_turn(s: Scene, partition: str) -> None:
    for _ in range(3):
        s.produce_everywhere()
        s.back_up("--compress", "none")
    pretend_many_files(s)
    s.files(f"{partition}/*")[0].unlink()
    s.back_up(status=None)
    assert "files checked 1970" in krc("status", s.archive, status=None).stdout
    s.back_up(status=None)
    assert partition in s.back_up(status=3).stderr
    assert s.status(status=3)["checked"] > 1


def test_status_knows_a_saved_result_until_the_repair(s: Scene) -> None:
    verify = "verify", "-d", s.archive
    s.back_up("--compress", "none")
    path, before = s.files("a-0/*")[0], s.files()
    path.write_bytes(path.read_bytes()[:-2] + b"XX")
    krc(*verify, status=1)
    assert s.status()["ok"] and s.files() == before
    krc(*verify, "--save-result", status=1)
    s.back_up()
    krc(*verify, "--save-result", "-tb", status=0)
    s.repair("--execute", "-tb", status=0)
    s.repair()
    assert path.name in krc("status", s.archive, status=3).stdout
    s.status("-tb")
    s.repair("--execute", status=0)
    s.status()


def test_a_damaged_result_is_reported_and_replaced(s: Scene) -> None:
    s.back_up()
    (s.archive / "_krc/verified").write_text("{")
    s.status(status=3)
    krc("verify", "-d", s.archive / "a-0", "--save-result", status=1)
    krc("verify", "-d", s.archive, "--save-result", status=0)
    s.status()


def test_status_notes_pruned_records_while_the_cluster_has_them(s: Scene) -> None:
    def said(*flags: str) -> str:
        return krc("status", s.archive, *flags, status=0).stderr

    s.back_up()
    krc("prune", s.archive, "--before", "@now", "--ignore-points", status=0)
    assert not said()
    krc("prune", s.archive, "--before", "@now", "--ignore-points", "--execute", status=0)
    assert "topic a without its oldest records" in said()
    assert not said("-tb") and not said("-q")
    s.produce_everywhere()
    s.back_up()
    krc("verify", "-d", s.archive, "--save-result", status=0)
    assert "topic a without its oldest records" in said()
    for partition in 0, 1:
        s.cluster.trim(("a", partition), 2)
    s.produce_everywhere()
    s.back_up()
    assert not said()


def test_verify_advises_truncating_only_a_file_that_this_restores(tmp_path):
    log, out = logs.write_log(tmp_path / "log", [logs.Record(b"x")]), tmp_path / "out"
    krc("replay", "-d", log, "--to", out, "--format", "parquet")
    (file,) = out.rglob("*.parquet")
    original = file.read_bytes()
    file.write_bytes(original + b"more")
    assert f"truncate the file to {len(original)} bytes" in krc("verify", out, status=1).stdout
    file.write_bytes(original[:4] + b"more" + original[4:])
    assert "truncate" not in krc("verify", out, status=1).stdout
