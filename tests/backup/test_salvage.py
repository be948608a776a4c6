"""A repair keeps all that a damaged file still gives."""

import os
import shutil

import pytest
from scene import Scene, krc

A0 = "a", 0
PLACES = int(os.environ.get("PLACES", "4"))


def readable(s: Scene) -> list[str]:
    words = "read", "-d", s.archive, "-t", "a:0", "--skip-corrupt", "-f", "%s@%o\\n"
    return krc(*words, status=None).stdout.split()


@pytest.mark.parametrize("how", ["zstd", "none", "replay"])
def test_no_readable_record_is_lost(s: Scene, how: str) -> None:
    for i in range(8):
        s.cluster.produce(A0, "kl", producer=7 * (i % 3 == 0), padding=200 * (how == "zstd"))
        s.cluster.end_transaction(7, commits=i != 3)
    krc(*(s.replay_words() if how == "replay" else s.backup_words("--compress", how)), status=0)
    s.cluster.trim(A0, s.cluster.log(A0).end - 2)
    sound, records = s.archive, readable(s)
    for place in range(PLACES):
        s.archive = shutil.copytree(sound, s.folder / f"copy{place}")
        (path,) = s.files("a-0/*.log*")
        data = bytearray(path.read_bytes())
        data[at := len(data) * (2 * place + 1) // (2 * PLACES)] ^= 0x10
        path.write_bytes(data[:at] if place % 3 == 2 else data)
        before = set(readable(s)) & set(records)
        cluster = ("-b", s.source.address) * (place % 2)
        plan = krc("repair", s.archive, *cluster, status=None)
        krc("repair", s.archive, *cluster, "--execute", status=plan.returncode)
        assert before <= set(readable(s)), place
        assert s.repair("--execute").returncode in (0, 3)
        after = readable(s)
        assert after == [r for r in records if r in after] and before <= set(after), place
        s.restore("--point", "latest", status=0 if after == records else 3)
        s.back_up()
        s.check_restore("--point", "latest")
        krc("verify", "-d", s.archive, status=0)


def test_a_truncation_is_noticed_after_the_commits_were_rebuilt(s: Scene) -> None:
    s.produce_everywhere()
    s.back_up()
    shutil.rmtree(s.archive / "_krc/commits/a-0")
    s.repair("--execute", status=0)
    s.cluster.truncate(A0, 2)
    s.cluster.produce(A0, "klm")
    assert "truncated" in s.back_up(status=3).stderr
    s.check_restore()


def test_a_range_that_ends_inside_a_truncated_file_is_incomplete(s: Scene) -> None:
    for _ in range(2):
        s.cluster.produce(A0, "kl")
    s.back_up("--compress", "none")
    (path,) = s.files("a-0/*")
    os.truncate(path, path.stat().st_size // 2)
    for until, status in (2, 0), (4, 3):
        krc("read", "-d", s.archive, "-t", "a:0", "--until", until, status=status)


@pytest.mark.parametrize("batch", [0, 2])
def test_without_its_store_a_file_keeps_what_follows_the_damage(s: Scene, batch: int) -> None:
    for _ in range(4):
        s.cluster.produce(A0, "kl")
    krc(*s.replay_words(), status=0)
    s.cluster.trim(A0, 10)
    (path,) = s.files("a-0/*.log")
    data = bytearray(path.read_bytes())
    data[len(data) * batch // 5 + 50] ^= 0x10
    path.write_bytes(data)
    (s.archive / "krc.db").unlink()
    before = readable(s)
    s.repair("--execute", status=3)
    assert len(before) == 8 and readable(s) == before
