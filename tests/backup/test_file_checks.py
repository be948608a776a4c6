"""How krc status learns of missing and damaged files."""

import json
import zlib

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
