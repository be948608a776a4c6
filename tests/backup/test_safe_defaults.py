"""By default, a prune or a restore destroys no record, and a backup is its owner's alone."""

import stat
import subprocess
import tempfile
from pathlib import Path

import logs
import pytest
from model import NOW_MS
from processes import wait_until
from scene import Scene, finish, krc, start

A0, A1, B0 = ("a", 0), ("a", 1), ("b", 0)
COMPACTED = "pruning: it is compacted"  # and not "does not know whether it is compacted"


def replay(s: Scene, *more: object) -> None:
    krc("replay", "-b", s.source.address, "-t", "^", "--to", s.archive, *more, status=0)


def prune(archive: Path, *more: object, status: int = 0) -> str:
    return krc("prune", archive, "--before", "@now", "--execute", "-q", *more, status=status).stderr


def plan_for(archive: Path, topic: str) -> subprocess.CompletedProcess[str]:
    return krc("prune", archive, "-t", topic, "--before", "@now", "-J", status=None)


def count_records(archive: Path, topic: str) -> int:
    return len(krc("read", "-d", archive, "-t", topic, "-q", status=0).stdout.split())


def replay_log(folder: Path, keys: list[bytes | None]) -> Path:
    log = logs.write_log(folder / "log", [logs.Record(b"v", key) for key in keys], per_batch=1)
    krc("replay", "-d", log, "--to", folder / "out", "--rotate", 1, status=0)
    return folder / "out"


# ---- Prunes


def test_an_unknown_policy_spares_the_topic(tmp_path: Path) -> None:
    archive = replay_log(tmp_path, [b"%d" % i for i in range(5)])
    assert "--not-compacted" in prune(archive, status=3)
    assert count_records(archive, "t") == 5
    assert not prune(archive, "--not-compacted")
    assert count_records(archive, "t") <= 1


def test_records_without_keys_need_no_policy(tmp_path: Path) -> None:
    replay_log(tmp_path, [None] * 2)
    archive = replay_log(tmp_path, [None] * 5)
    assert not prune(archive)
    assert count_records(archive, "t") <= 1


@pytest.mark.parametrize("keys", [[b"k", b"l", None, None], [None, None, b"k", None]])
def test_a_key_in_any_run_needs_a_policy(tmp_path: Path, keys: list[bytes | None]) -> None:
    for count in range(2, 5):
        archive = replay_log(tmp_path, keys[:count])
    prune(archive, status=3)
    assert count_records(archive, "t") == 4


@pytest.mark.parametrize("has_journals", [False, True])
@pytest.mark.parametrize("flags", [[], ["--not-compacted"]])
def test_a_replay_stores_the_policy(s: Scene, flags: list[str], *, has_journals: bool) -> None:
    if has_journals:
        (s.archive / "_krc/commits").mkdir(parents=True)
    s.cluster.configure("a", "cleanup.policy", "delete")
    s.produce_everywhere("mn")
    replay(s, "--rotate", 1)
    assert not prune(s.archive, "-t", "a", *flags)
    assert count_records(s.archive, "a") <= 4
    assert COMPACTED in prune(s.archive, *flags)
    assert count_records(s.archive, "b") == 4


@pytest.mark.parametrize("more", ["", "--follow -c {count}", "--join -gg"])
def test_a_replay_waits_for_a_late_policy(s: Scene, more: str) -> None:
    def plan_after_replay(policy: str, count: int) -> subprocess.CompletedProcess[str]:
        s.cluster.configure("a", "cleanup.policy", policy)
        for _ in range(4):
            s.produce_everywhere()
        s.source.tell("delay-settings 2")
        how = "-ta", "--rotate", 1, *more.format(count=count).split()
        krc("replay", "-b", s.source.address, "--to", s.archive, *how, status=0)
        return plan_for(s.archive, "a")

    plan = plan_after_replay("delete", 4)
    assert plan.stdout and plan.returncode == 0
    assert COMPACTED in plan_after_replay("compact", 8).stderr


def test_a_policy_that_never_arrives_is_not_trusted(s: Scene) -> None:
    s.cluster.configure("a", "cleanup.policy", "delete")
    replay(s, "--rotate", 1)
    s.cluster.produce(A0, "mn")
    s.source.tell("delay-settings 100000")
    replay(s, "--rotate", 1, "-Xdefault.api.timeout.ms=1000")
    assert "--not-compacted" in prune(s.archive, "-ta", status=3)


def replay_until_it_awaits_the_policy(s: Scene, *more: object) -> subprocess.Popen[str]:
    def responses_once_fetched() -> int:
        responses, fetched = map(int, s.source.tell("count").split())
        return responses if fetched > 0 else 0

    s.cluster.produce(B0, "mn")
    s.source.tell("delay-settings 100000")
    how = "-tb", "--rotate", 1, "-Xretry.backoff.ms=10", "-Xretry.backoff.max.ms=10", *more
    running = start("replay", "-b", s.source.address, "--to", s.archive, *how)
    s.callback(lambda: (running.kill(), running.communicate()))
    responses = wait_until("the records", responses_once_fetched)
    wait_until("more retries", lambda: responses_once_fetched() > responses + 4)
    return running


def test_a_stop_leaves_time_for_the_policy(s: Scene) -> None:
    running = replay_until_it_awaits_the_policy(s, "--follow")
    running.terminate()
    s.source.tell("delay-settings 25")
    finish(running)
    assert COMPACTED in plan_for(s.archive, "b").stderr


def test_a_late_policy_is_not_taken_from_a_recreated_topic(s: Scene) -> None:
    running = replay_until_it_awaits_the_policy(s)
    s.cluster.delete("b")
    s.cluster.create("b")
    s.cluster.configure("b", "cleanup.policy", "delete")
    s.source.tell("delay-settings 0")
    finish(running)
    plan = plan_for(s.archive, "b")
    assert not plan.stdout and "--not-compacted" in plan.stderr


def test_late_policies_are_not_trusted_without_later_metadata(s: Scene) -> None:
    for topic in "a", "b":
        s.cluster.configure(topic, "cleanup.policy", "delete")
    s.produce_everywhere("mn")
    running = replay_until_it_awaits_the_policy(s, "-ta", "-Xdefault.api.timeout.ms=2000")
    s.source.tell("spoil-metadata")
    s.source.tell("delay-settings 0")
    finish(running)
    assert not plan_for(s.archive, "a").stdout and not plan_for(s.archive, "b").stdout
    assert count_records(s.archive, "a") + count_records(s.archive, "b") > 0


def test_a_member_stores_the_policy_of_an_idle_partition(s: Scene) -> None:
    def plan_after_replay(status: int) -> str:
        replay(s, "--rotate", 1, "--join", "-gg")
        return krc("prune", s.archive, "-ta", "--before", "@now", "-q", status=status).stderr

    s.cluster.configure("a", "cleanup.policy", "delete")
    s.produce_everywhere()
    s.source.tell("deny DescribeConfigs a")
    assert "--not-compacted" in plan_after_replay(3)
    s.source.tell("grant")
    assert not plan_after_replay(0)
    s.cluster.configure("a", "cleanup.policy", "compact")
    assert COMPACTED in plan_after_replay(0)


@pytest.mark.parametrize("more", [[], ["--join", "-gg"]])
def test_a_follower_notices_that_a_topic_becomes_compacted(s: Scene, more: list[str]) -> None:
    s.cluster.configure("a", "cleanup.policy", "delete")
    how = "-ta", "--rotate", 1, "--follow", "-Xmetadata.max.age.ms=500", "-Xcommit.max.delay.ms=100"
    s.produce_everywhere()
    follower = start("replay", "-b", s.source.address, "--to", s.archive, *how, *more)
    s.callback(lambda: (follower.kill(), follower.communicate()))
    wait_until("files that would expire", lambda: plan_for(s.archive, "a").stdout)
    s.cluster.configure("a", "cleanup.policy", "compact")
    wait_until("the new policy", lambda: COMPACTED in plan_for(s.archive, "a").stderr)


def join_in_turn(s: Scene, archive: Path) -> None:
    """The first member keeps the topic b, and the second one gets c."""
    how = "-tb", "-tc", "--rotate", 1, "--follow", "--join", "-gg", "-Xgroup.protocol=classic"
    fast = "-Xmetadata.max.age.ms=500", "-Xheartbeat.interval.ms=100"
    turns = "-Xpartition.assignment.strategy=roundrobin"
    member = start("replay", "-b", s.source.address, "--to", archive, *how, *fast, turns)
    s.callback(lambda: (member.kill(), member.communicate()))


def test_a_member_watches_a_topic_that_it_has_given_up(s: Scene, tmp_path: Path) -> None:
    s.cluster.create("c", 1)
    s.cluster.configure("c", "cleanup.policy", "delete")
    s.produce_everywhere()
    s.produce_everywhere()
    join_in_turn(s, s.archive)
    wait_until("files that would expire", lambda: plan_for(s.archive, "c").stdout)
    join_in_turn(s, second := tmp_path / "second")
    wait_until("the handover", lambda: s.produce_everywhere() or any(second.glob("c-0.*")))
    s.cluster.configure("c", "cleanup.policy", "compact")
    wait_until("the new policy", lambda: COMPACTED in plan_for(s.archive, "c").stderr)


def test_a_member_watches_a_topic_of_its_earlier_run(s: Scene, tmp_path: Path) -> None:
    s.cluster.create("c", 1)
    s.cluster.configure("b", "cleanup.policy", "delete")
    s.produce_everywhere()
    s.produce_everywhere()
    how = "-tb", "-tc", "--rotate", 1, "--join", "-gg"
    krc("replay", "-b", s.source.address, "--to", s.archive, *how, status=0)
    assert plan_for(s.archive, "b").stdout
    join_in_turn(s, first := tmp_path / "first")
    wait_until("the first member", lambda: s.produce_everywhere() or any(first.glob("b-0.*")))
    s.cluster.configure("b", "cleanup.policy", "compact")
    join_in_turn(s, s.archive)
    wait_until("the new policy", lambda: COMPACTED in plan_for(s.archive, "b").stderr)


@pytest.mark.parametrize("has_journals", [False, True])
def test_an_unconfirmed_policy_is_not_trusted(s: Scene, *, has_journals: bool) -> None:
    if has_journals:
        (s.archive / "_krc/commits").mkdir(parents=True)
    s.cluster.configure("a", "cleanup.policy", "delete")
    replay(s, "--rotate", 1)
    s.source.tell("deny DescribeConfigs a")
    replay(s, "--rotate", 1)  # it writes nothing, so the policy still holds for all records
    assert not prune(s.archive, "-ta")
    s.cluster.produce(A0, "mn")
    s.cluster.produce(A0, "o")
    replay(s, "--rotate", 1)
    records = count_records(s.archive, "a")
    assert "--not-compacted" in prune(s.archive, "-ta", status=3)
    assert count_records(s.archive, "a") == records
    s.source.tell("grant")
    replay(s, "--rotate", 1)
    assert not prune(s.archive, "-ta")


def name_in_file(s: Scene, address: str) -> list[object]:
    path = s.archive.with_name("client.properties")
    path.write_text(f"bootstrap.servers={address}\n")
    return ["-F", path]


def test_a_prune_asks_the_cluster_of_a_file(s: Scene) -> None:
    s.cluster.configure("a", "cleanup.policy", "delete")
    s.produce_everywhere("mn")
    replay(s, "--rotate", 1)
    s.cluster.configure("a", "cleanup.policy", "compact")
    assert COMPACTED in prune(s.archive, "-t", "a", *name_in_file(s, s.source.address))
    gone = name_in_file(s, "127.0.0.1:1")
    assert "add -X bootstrap.servers=" in prune(s.archive, *gone, status=1)
    assert not prune(s.archive, "-t", "a", *gone, "-X", "bootstrap.servers=")


def test_a_repair_reads_from_the_cluster_of_a_file(s: Scene) -> None:
    s.back_up()
    count = count_records(s.archive, "a")
    next((s.archive / "a-0").glob("*.log*")).unlink()
    gone = name_in_file(s, "127.0.0.1:1")
    assert "add -X bootstrap.servers=" in krc("repair", s.archive, *gone, status=1).stderr
    krc("repair", s.archive, "--execute", *name_in_file(s, s.source.address), status=0)
    assert count_records(s.archive, "a") == count


# ---- Restores


@pytest.mark.parametrize("has_settings", [False, True])
def test_a_compacted_target_is_refused(s: Scene, *, has_settings: bool) -> None:
    s.cluster.configure("a", "cleanup.policy", "delete")
    s.back_up() if has_settings else replay(s, "--format", "segment")
    s.target.tell("create a 2")
    s.target.tell("set a cleanup.policy compact")
    assert "last record of each key" in krc(*s.restore_words(), status=1).stderr
    assert s.target.dump()["a"][1] == [([], None)] * 2 and "b" not in s.target.dump()
    krc(*s.restore_words("-t", "a:0", "--force"), status=0)
    krc(*s.restore_words(), status=3)  # it has begun, so it is finished
    assert s.target.dump()["a"][1] == s.source.dump()["a"][1]


def test_a_compacted_target_is_refused_if_the_policy_is_unknown(s: Scene) -> None:
    s.source.tell("deny DescribeConfigs a")
    replay(s, "--format", "segment")
    for topic, partitions in ("a", 2), ("b", 1):
        s.target.tell("create", topic, partitions)
        s.target.tell("set", topic, "cleanup.policy compact")
    assert "add --force" in krc(*s.restore_words("-ta"), status=1).stderr
    assert s.target.dump()["a"][1] == [([], None)] * 2
    assert "last record of each" not in krc(*s.restore_words("-tb"), status=0).stderr
    krc(*s.restore_words("-t", "a:0", "--force"), status=0)
    krc(*s.restore_words(), status=0)  # it has begun, so it is finished
    assert s.target.dump()["a"][1] == s.source.dump()["a"][1]


def test_a_chosen_point_that_was_pruned_is_incomplete(s: Scene) -> None:
    s.cluster.create("c")
    s.cluster.produce(("c", 0), "kl", time=NOW_MS - 7_200_000)
    s.back_up()
    s.cluster.produce(("c", 0))
    s.back_up()
    older = s.points()[-1]["id"]
    s.cluster.trim(("c", 0), 2)
    s.cluster.produce(("c", 0))
    s.back_up()
    krc("prune", s.archive, "-tc", "--before", "@-1h", "--execute", status=0)
    assert "without its oldest records" in s.restore("--point", older, status=3).stderr
    s.restore("--point", s.points()[-1]["id"], status=0)


def test_a_target_that_expires_the_keys_of_a_compacted_topic_is_refused(s: Scene) -> None:
    s.back_up()
    s.target.tell("create b 1")
    s.target.tell("set b cleanup.policy delete")
    s.target.tell("set b retention.ms", 10**12)
    assert "only value of a key" in krc(*s.restore_words(), status=1).stderr
    s.target.tell("set b retention.ms -1")
    krc(*s.restore_words(), status=0)


@pytest.mark.parametrize("flags", ["--exclude bb", "--exclude ^bb", "-t a -t ^bb"])
def test_a_misspelt_selection_is_refused(s: Scene, flags: str) -> None:
    s.back_up()
    assert "bb" in s.restore(*flags.split(), status=1).stderr
    assert not s.target.dump()


def replay_behind_open_transaction(s: Scene) -> None:
    s.cluster.produce(A0, producer=7)
    s.cluster.produce(A0, "kl")
    s.cluster.produce(A0, "m", producer=8)
    s.cluster.produce(A1, "m", producer=8)
    s.cluster.end_transaction(8)
    krc(*s.replay_words(), status=0)


def replay_more_without_groups(s: Scene) -> None:
    s.cluster.produce(B0, "xy")
    krc("replay", *s.backup_words("-t", "b", "--format", "segment")[1:], status=0)


def test_a_replay_restores_the_records_of_its_point(s: Scene) -> None:
    replay_behind_open_transaction(s)
    s.check_restore()
    krc(*s.restore_words(), status=0)


def test_records_after_the_point_of_a_replay_are_not_left_out_silently(s: Scene) -> None:
    replay_behind_open_transaction(s)
    replay_more_without_groups(s)
    assert "newer than point" in s.restore(status=3).stderr
    s.restore("--point", "latest", status=0)


def test_a_restore_that_began_without_a_point_ends_so(s: Scene) -> None:
    replay_behind_open_transaction(s)
    replay_more_without_groups(s)
    s.restore("--point", "none")
    whole = s.target.dump()
    s.restore("--point", "none", "-t", "b", status=0)
    assert krc(*s.restore_words(), status=None).returncode in (0, 3)
    assert s.target.dump() == whole


# ---- Mistaken arguments


@pytest.mark.parametrize("to", ["gs://lake/a", "127.0.0.1:9092", "-"])
def test_a_backup_refuses_what_is_no_directory(s: Scene, to: str) -> None:
    said = krc("backup", "-b", s.source.address, f"--to={to}", status=2, cwd=s.folder).stderr
    assert "would be a local directory" in said


def test_a_repeated_choice_is_refused(s: Scene) -> None:
    s.back_up("-r", "http://127.0.0.1:1", "-r", "http://127.0.0.1:2", status=2)
    s.back_up()
    s.restore("-t", "a", "-p", 0, "-p", 1, status=2)


# ---- Modes


def mode_of(path: Path) -> int:
    return stat.S_IMODE(path.stat().st_mode)


@pytest.mark.parametrize("made", [None, ".", "lost+found"])
def test_a_new_backup_is_private(s: Scene, made: str | None) -> None:
    if made is not None:
        (s.archive / made).mkdir(parents=True)
        s.archive.chmod(0o755)
    s.back_up()
    assert mode_of(s.archive) == 0o700
    assert not krc("status", s.archive, "-q", status=0).stderr


def test_a_directory_with_other_files_keeps_its_mode(s: Scene) -> None:
    (s.archive / "other").mkdir(parents=True)
    (s.archive / "other/file").write_text("x")
    s.archive.chmod(0o755)
    s.back_up(status=1)
    assert mode_of(s.archive) == 0o755


def test_status_names_the_chmod(s: Scene) -> None:
    parent = Path(s.enter_context(tempfile.TemporaryDirectory(dir="/tmp")))  # pytest's is private
    s.archive = parent / "the team's $backup"
    s.back_up()
    s.archive.chmod(0o755)
    assert not krc("status", s.archive, "-q", status=0).stderr  # the parent keeps others out
    parent.chmod(0o755)
    assert not s.back_up("-q").stderr
    advice = krc("status", s.archive, "-q", status=0).stderr.partition("run: ")[2]
    subprocess.run(["sh", "-c", advice], check=True)
    assert mode_of(s.archive) == 0o750
    assert not krc("status", s.archive, "-q", status=0).stderr
