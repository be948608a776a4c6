"""Topic names that are legal in Kafka, but awkward as names of files."""

import pytest
from logs import contents
from scene import krc


@pytest.mark.parametrize("length", [203, 204, 249])
def test_a_long_name(s, length):
    s.cluster.create(name := "x" * length)
    for _ in range(2):
        s.cluster.produce((name, 0), "kl")
        s.back_up("--keep", "1d")
    krc("verify", "-d", s.archive)
    krc("restore", "-d", s.archive, "-b", s.target.address, "-t", name, "--execute", "--force")
    assert s.target.dump()[name][1] == s.source.dump()[name][1]


def test_what_a_crash_has_staged_under_a_long_name_is_removed(s):
    s.cluster.create(name := "x" * 249)
    s.cluster.produce((name, 0), "kl")
    s.back_up()
    (s.archive / f"_krc/staged/{name}-0/{2:020}.log.zst~{1:016}.tmp").write_text("half")
    s.cluster.produce((name, 0), "kl")
    s.back_up()
    assert not list(s.archive.rglob("*.tmp"))


def ignore_case(directory):
    """As far as krc looks, because tests cannot count on such a disk."""
    for name in "krc.lock", "_krc", "_krc/settings":
        if (path := directory / name).exists():
            path.with_name(path.name.upper()).symlink_to(path.name)


@pytest.mark.parametrize("command", ["replay", "backup"])
def test_names_that_differ_only_by_case(s, command):
    def write(to, *topics, status=0):
        return krc(command, "-b", s.source.address, "--to", to, *topics, status=status).stderr

    s.cluster.create("A")
    s.cluster.produce(("A", 0), "kl")
    write(s.folder / "keeps-case", "-ta", "-tA")
    write(s.archive, "-tb")
    ignore_case(s.archive)
    assert "ignores letter case" in write(s.archive, "-ta", "-tA", status=1)
    assert not [name for name in contents(s.archive) if name.lower().startswith("a-")]
    write(s.archive, "-ta")
    assert 'topics "a" and "A" would share' in write(s.archive, "-tA", status=1)
    assert not list(s.archive.rglob("A[-.]*"))


def test_a_follower_meets_such_a_name(s):
    words = "replay", "-b", s.source.address, "--to", s.archive, "-t", "^"
    krc(*words)
    ignore_case(s.archive)
    following = *words, "--follow", "-Xmetadata.max.age.ms=100"
    done = s.trapped(following, 20, lambda: s.cluster.create("A"))
    assert done.returncode == 1 and "ignores letter case" in done.stderr
