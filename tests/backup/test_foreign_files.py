"""What is not krc's, or is damaged in one topic, stops nothing else."""


import pytest
from scene import Scene, krc, without_root


@pytest.mark.parametrize("is_replay", [False, True])
def test_files_of_the_system(s: Scene, is_replay: bool) -> None:
    s.archive.mkdir()
    for private in ".snapshots", "@eaDir":
        (s.archive / private).mkdir(mode=0)

    def run(*words: object) -> None:
        for directory in [s.archive, *s.archive.glob("[a-z_]*/**/")]:
            for name in ".DS_Store", "._998", "Thumbs.db":
                (directory / name).write_text("x")
        done = without_root(*words)
        assert done.returncode == 0, done

    run(*(s.replay_words() if is_replay else s.backup_words()))
    (s.archive / "_krc/expired").mkdir()
    s.produce_everywhere()
    run(*s.backup_words("--keep", "1s"))
    for words in ["status"], ["verify", "--strict", "-d"], ["read", "-d"], ["repair"]:
        run(*words, s.archive)
    s.check_restore("--point", "latest")


def test_a_topic_with_a_leading_dot_is_not_the_systems(s: Scene) -> None:
    (s.archive / ".t-0").mkdir(parents=True)
    (s.archive / f".t-0/{0:020}.log").write_text("x")
    s.back_up(status=1)
    krc(*s.replay_words(), status=1)


@pytest.mark.parametrize("age", [0, 2])
def test_an_emptied_commit_fails_only_the_readers_of_its_partition(s: Scene, age: int) -> None:
    for _ in range(2):
        s.back_up()
        s.produce_everywhere()
    for path in s.files("_krc/commits/a-0/*/*")[age:]:
        path.write_bytes(b"")
    assert len(krc("read", "-d", s.archive, "-t", "b", "-t", "a:1", status=0).stdout.split()) == 8
    copies = ["replay", "--to", s.folder / "copy"], ["compare", "--to-log-dir", s.archive]
    for words in ["read"], ["read", "-t", "a"], ["verify"], ["topics"], *copies:
        done = krc(*words, "-d", s.archive, status=1)
        assert "commits/a-0" in done.stdout + done.stderr
