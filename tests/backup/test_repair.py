"""Single damages, and what krc repair makes of them."""

import re
import shutil
import time

import pytest
from scene import krc

A0, B0 = ("a", 0), ("b", 0)


def two_runs(s, *more, is_replay=False):
    """Returns the first point and its state."""
    first = None
    for _ in range(2):
        s.produce_everywhere()
        s.cluster.produce(A0, producer=7)
        s.cluster.end_transaction(7)
        krc(*(s.replay_words(*more) if is_replay else s.backup_words()), status=0)
        first = first or (s.points()[-1]["id"], s.cluster.snapshot())
    return first


def flip(path):
    data = bytearray(path.read_bytes())
    data[len(data) // 2] ^= 0x10
    path.write_bytes(data)
    return bytes(data)


def contents(s):
    return {path: path.read_bytes() for path in s.files()}


def check_goes_on(s):
    s.produce_everywhere()
    s.back_up()
    krc("verify", "-d", s.archive, status=0)
    s.check_restore("--point", "latest")
    assert "needs no repair" in s.repair(status=0).stderr


@pytest.mark.parametrize("how", ["zstd", "none", "replay"])
def test_a_damaged_file_gets_its_bytes_back_and_is_kept(s, how):
    for _ in range(40):
        s.cluster.produce(A0, padding=6000)
    krc(*(s.replay_words() if how == "replay" else s.backup_words("--compress", how)), status=0)
    path = s.files("a-0/*")[0]
    sound, damaged, before = path.read_bytes(), flip(path), contents(s)
    assert "would read offsets 0 to 41 of a-0" in s.repair(status=0).stderr
    assert contents(s) == before
    s.repair("--execute", status=0)
    assert path.read_bytes() == sound
    assert [file.read_bytes() for file in s.files("_krc/damaged/**/*")] == [damaged]
    check_goes_on(s)


def test_without_a_cluster_a_hole_stays_open_for_one(s):
    two_runs(s)
    flip(s.files("a-0/*")[0])
    done = krc("repair", s.archive, "--execute", status=3)
    assert "-b" in done.stderr and "is not complete" in done.stderr
    assert "repair again" in s.status(status=3)["failure"]
    s.restore(status=3)
    s.repair("--execute", status=0)
    s.check_restore()


def test_what_the_cluster_has_deleted_is_recorded_once(s):
    first, _ = two_runs(s)
    s.files("a-0/*")[0].unlink()
    s.cluster.trim(A0, 2)
    assert "offsets 0 to 1 of a-0 are gone" in s.repair("--execute", status=3).stderr
    assert not any(point["consistent"] for point in s.points())
    s.restore("--point", first, status=3)
    s.check_restore(only=["b"])
    check_goes_on(s)


def test_a_point_with_an_empty_log_needs_no_lost_record(s):
    s.back_up()
    s.cluster.trim(A0, 2)
    s.back_up()
    empty, state = s.points()[-1]["id"], s.cluster.snapshot()
    s.cluster.produce(A0)
    s.back_up()
    s.cluster.trim(A0, 3)
    for path in s.files("a-0/*"):
        path.unlink()
    s.repair("--execute", status=3)
    check_goes_on(s)
    s.check_restore("--point", empty, state=state)


def test_a_copy_of_a_segment_with_another_extension_is_no_file_of_the_backup(s):
    s.back_up()
    (path,) = s.files("a-0/*")
    path.rename(f"{path}.bak")
    s.cluster.trim(A0, 2)
    s.repair("--execute", status=3)
    s.back_up()
    krc("verify", "-d", s.archive, status=0)


@pytest.mark.parametrize("has_point", [False, True])
def test_a_plan_does_not_take_a_lost_file_for_one_that_is_not_published_yet(s, has_point):
    s.back_up()
    s.files("_krc/commits/a-0/*/*")[0].unlink()
    s.files("a-0/*")[0].unlink()
    if not has_point:
        shutil.rmtree(s.archive / "_krc/points")
    s.cluster.trim(A0, 2)
    for execute in (), ("--execute",):
        assert "offsets 0 to 1 of a-0 are gone" in s.repair(*execute, status=3).stderr


def leave_unpublished(s):
    published, uploaded = s.files("_krc/commits/a-0/*/*")
    published.unlink()
    (path,) = s.files("a-0/*")
    upload = re.search(r'"upload":"(\w+)"', uploaded.read_text())[1]
    return path, path.rename(s.archive / f"a-0+{path.name}~{upload}.tmp")


def test_a_damaged_file_that_is_not_published_yet_is_salvaged(s):
    s.cluster.produce(A0, "m")
    s.back_up("--compress", "none")
    _, upload = leave_unpublished(s)
    upload.write_bytes(upload.read_bytes()[:-1])
    s.cluster.trim(A0, 3)
    for execute in (), ("--execute",):
        assert "offsets 2 to 2 of a-0 are gone" in s.repair(*execute, status=3).stderr


def test_a_file_that_is_not_published_yet_needs_no_repair(s):
    s.back_up()
    path, _ = leave_unpublished(s)
    s.cluster.trim(A0, 2)
    for execute in (), ("--execute",):
        assert "needs no repair" in s.repair(*execute, status=0).stderr
    assert path.exists()


def test_verify_reports_an_unpublished_file_that_a_point_needs(s):
    s.back_up()
    path, _ = leave_unpublished(s)
    done = krc("verify", "-d", s.archive, status=3)
    assert path.name in done.stdout + done.stderr
    s.back_up()
    krc("verify", "-d", s.archive, status=0)


def test_the_commit_of_an_earlier_repair_is_lost(s):
    s.cluster.produce(A0)
    s.back_up()
    s.cluster.trim(A0, 2)
    flip(s.files("a-0/*")[0])
    s.repair("--execute", status=3)
    s.files("_krc/commits/a-0/*/*")[0].unlink()
    assert "read offsets 2 to 2 of a-0" in s.repair("--execute", status=3).stderr
    check_goes_on(s)


def test_a_commit_that_a_repair_has_replaced_hides_no_file(s):
    for _ in range(4):
        s.back_up()
        s.produce_everywhere()
    s.files("a-0/*")[0].unlink()
    s.cluster.trim(A0, 2)
    s.repair("--execute", status=3)
    of_repair = s.files("_krc/commits/a-0/*/*")[0]
    s.back_up()
    of_repair.unlink()
    files = s.files("a-0/*")
    krc("verify", "-d", s.archive, status=3)
    s.restore(status=3)
    krc("repair", s.archive, "--execute", status=0)
    assert s.files("a-0/*") == files
    check_goes_on(s)


def test_a_log_that_compaction_has_changed_is_saved_anew(s):
    first, _ = two_runs(s)
    s.cluster.compact(B0)
    flip(s.files("b-0/*")[0])
    assert "as a new history" in s.repair("--execute", status=3).stderr
    s.restore("--point", first, status=3)
    for _ in range(3):  # the old history expires, and the new one still needs the repair's commit
        time.sleep(1.05)
        check_goes_on(s)
        krc("prune", s.archive, "--keep", "1s", "--execute", status=0)
    assert not s.files("b-0/*")
    s.check_restore()


def test_missed_tombstones_fail_until_a_repair(s):
    s.cluster.configure("b", "delete.retention.ms", 1)
    s.back_up()
    s.produce_everywhere()
    s.produce_everywhere()
    s.cluster.compact(B0)
    assert "krc repair" in s.back_up(status=3).stderr
    s.restore(status=3)
    s.repair("--execute", status=0)
    check_goes_on(s)


@pytest.mark.parametrize(
    "pattern",
    ["_krc/settings", "_krc/commits/a-0/*/*", "_krc/commits", "krc-topics", "_krc/runs/*/*"],
)
@pytest.mark.parametrize("how", ["empty", "delete"])
def test_metadata_is_rebuilt_without_a_cluster(s, pattern, how):
    s.cluster.commit(A0, 1)
    first, state = two_runs(s)
    for path in s.files(pattern) + s.files(pattern + "/**/*"):
        path.write_bytes(b"") if how == "empty" else path.unlink()
    krc("repair", s.archive, "--execute", status=0)
    s.check_restore("--point", first, state=state)
    s.check_restore()
    check_goes_on(s)


@pytest.mark.parametrize("how", ["delete", "damage", "outdate"])
def test_a_store_is_replaced_by_journals(s, how):
    s.produce_everywhere()
    s.cluster.compact(B0)
    krc(*s.replay_words(), status=0)
    store, old = s.archive / "krc.db", (s.archive / "krc.db").read_bytes()
    first, state = two_runs(s, is_replay=True)
    store.unlink() if how == "delete" else store.write_bytes(
        old if how == "outdate" else old[:5000]
    )
    krc("repair", s.archive, "--execute", status=0)
    assert not store.exists()
    s.check_restore("--point", first, state=state)
    check_goes_on(s)


def test_compressed_segments_without_any_metadata_are_not_taken_for_empty_logs(s):
    s.back_up()
    shutil.rmtree(s.archive / "_krc")
    for done in (
        s.restore(status=1),
        *(krc(v, "-d", s.archive, status=1) for v in ("read", "verify")),
    ):
        assert "krc repair" in done.stdout + done.stderr
    krc("repair", s.archive, "--execute", status=0)
    check_goes_on(s)


def test_a_file_that_is_gone_with_its_commits_is_missed(s):
    two_runs(s)
    shutil.rmtree(s.archive / "_krc/commits/a-0")
    s.files("a-0/*")[0].unlink()
    krc("repair", s.archive, "--execute", status=3)
    s.restore(status=3)
    s.repair("--execute", status=0)
    s.check_restore()


def test_a_file_that_is_gone_after_the_last_point_is_missed(s):
    for _ in range(4):
        s.produce_everywhere()
        s.back_up()
    for path in [*s.files("_krc/points/*/*")[:3], s.files("a-0/*")[2]]:
        path.unlink()
    shutil.rmtree(s.archive / "_krc/commits/a-0")
    assert "offsets 6 to 7 of a-0" in s.repair(status=3).stderr
    done = krc("repair", s.archive, "--execute", status=3)
    assert "offsets 6 to 7" in done.stderr


def test_one_emptied_commit_blocks_no_other_topic(s):
    two_runs(s)
    s.files("_krc/commits/a-0/*/*")[0].write_bytes(b"")
    s.check_restore(only=["b"])
    krc("verify", "-d", s.archive, "-t", "b", status=0)
    s.produce_everywhere()
    assert "krc repair" in s.back_up(status=1).stderr
    s.check_restore(only=["b"])
    assert "needs no repair" in s.repair("-t", "b", "--execute", status=0).stderr
    s.repair("--execute", status=0)
    check_goes_on(s)


def test_latest_does_not_silently_mean_an_earlier_point(s):
    first, state = two_runs(s)
    flip(s.files("_krc/points/*/*")[0])
    s.repair("--execute", status=3)
    s.restore(status=3)
    s.check_restore("--point", first, state=state)
    check_goes_on(s)


def test_verify_names_the_repair_for_a_file_that_is_too_long(s):
    two_runs(s)
    path = s.files("a-0/*")[0]
    sound = path.read_bytes()
    path.write_bytes(sound + b"no batch")
    assert "8 bytes too many: run krc repair" in krc("verify", "-d", s.archive, status=1).stdout
    assert "backups can run again" in s.repair("--execute", status=0).stderr
    assert path.read_bytes() == sound
    check_goes_on(s)


def test_what_is_no_backup_stays_untouched(s):
    krc("replay", "-b", s.source.address, "-t", "a", "--to", s.archive, status=0)
    assert "only backups" in s.repair("--execute", status=1).stderr
    s.archive = s.folder / "broker"
    krc(*s.replay_words(), status=0)
    for name in ("_krc", "krc-topics"):
        shutil.rmtree(s.archive / name)
    for path in s.files("krc.*"):
        path.unlink()
    before = contents(s)
    assert "no backup" in s.repair("--execute", status=1).stderr
    assert contents(s) == before


def test_a_repair_removes_what_a_killed_one_has_left(s, monkeypatch):
    temporary = s.folder / "tmp"
    (temporary / "krc-repair-backup").mkdir(mode=0o700, parents=True)
    monkeypatch.setenv("TMPDIR", str(temporary))
    s.back_up()
    flip(s.files("a-0/*")[0])
    responses, plan = 0, ("repair", s.archive, "-b", s.source.address)
    while not list(temporary.glob("*/*")):
        responses += 1
        assert s.trapped(plan, responses).returncode < 0
    assert s.trapped(plan, responses, lambda: s.repair(status=0)).returncode == 0
    assert not list(temporary.glob("*/*")) and (temporary / "krc-repair-backup").exists()


def test_a_log_is_saved_anew_if_it_lacks_a_file_from_before_its_truncation(s):
    s.cluster.produce(("a", 0), "klm")
    s.back_up("--compress", "none")
    s.cluster.truncate(("a", 0), 2)
    s.back_up(status=3)
    s.files("a-0/*")[0].unlink()
    s.repair("--execute", status=3)
    s.back_up()
    s.check_restore()


@pytest.mark.parametrize("lost, new_keys", [("b-0/*.log", "klmnop"), ("krc.db*", "k")])
def test_a_log_that_ended_with_an_abort_is_replaced_after_a_repair(s, lost, new_keys):
    """Only the store knows its leader epoch. Without that, only a shorter log shows the change."""
    s.cluster.create("c")
    s.cluster.produce(("c", 0), producer=7)
    s.cluster.end_transaction(7, commits=False)
    krc(*s.replay_words(), status=0)
    for path in s.files(lost):
        path.unlink()
    s.cluster.produce(B0, "kl")
    s.cluster.compact(B0)  # so a lost file cannot simply be put back
    s.repair("--execute", status=3 if "b-0" in lost else 0)
    s.cluster.truncate(("c", 0), 0)
    s.cluster.produce(("c", 0), new_keys)
    s.back_up(status=3)
    s.back_up()
    s.check_restore()


def test_a_replay_with_groups_saves_the_whole_log_if_it_is_beyond_the_end(s):
    s.cluster.create("c")
    s.cluster.produce(("c", 0), producer=7)
    s.cluster.end_transaction(7, commits=False)
    krc(*s.replay_words(), status=0)
    for path in s.files("krc.db*"):
        path.unlink()
    s.repair("--execute", status=0)
    s.cluster.truncate(("c", 0), 0)
    s.cluster.produce(("c", 0), "k")
    krc(*s.replay_words("--strict"), status=3)
    krc(*s.replay_words(), status=0)
    s.check_restore()


def test_verify_reads_the_settings_of_a_topic_without_partitions(s):
    """A point needs nothing else of an empty topic."""
    s.back_up()
    [saved] = s.files("krc-topics/a.json")
    saved.with_name("c.json").write_bytes(saved.read_bytes()[:50])
    krc("verify", "-d", s.archive, status=1)


def test_the_markers_at_the_end_of_a_history_need_no_repair(s):
    s.cluster.produce(("a", 0), producer=7)
    s.cluster.produce(("a", 0), producer=8)
    s.cluster.end_transaction(7)
    krc(*s.replay_words(), status=0)
    s.cluster.delete("a")
    s.cluster.create("a")
    s.produce_everywhere()
    s.back_up()
    assert "needs no repair" in s.repair(status=0).stderr


@pytest.mark.parametrize("lost", ["b-0/*.log", "krc.db*"])
def test_a_marker_behind_an_open_transaction_is_no_end_without_the_lock(s, lost):
    for producer in 7, 8:
        s.cluster.produce(A0, producer=producer)
    s.cluster.end_transaction(7)
    krc(*s.replay_words(), status=0)
    s.cluster.trim(("b", 0), 2)
    for path in *s.files(lost), s.archive / "krc.lock":
        path.unlink()
    s.repair("--execute")
    s.cluster.end_transaction(8)
    s.back_up()
    s.check_restore("--point", "latest")


def test_a_replay_with_a_damaged_store_and_no_lock_still_restores_beyond_its_point(s):
    krc(*s.replay_words(), status=0)
    s.produce_everywhere()
    krc(*(word for word in s.replay_words() if word != "--with-groups"), status=0)
    for path in *s.files("krc.db*"), s.archive / "krc.lock":
        path.unlink()
    (s.archive / "krc.db").write_text("damaged " * 100)
    s.repair("--execute", status=0)
    s.check_restore()


def test_markers_do_not_count_as_compacted_after_a_lost_commit(s):
    s.cluster.configure("b", "delete.retention.ms", 0)
    s.cluster.produce(("b", 0), producer=7)
    s.cluster.end_transaction(7)
    s.back_up()
    for path in s.files("_krc/commits/b-0/*/*"):
        path.unlink()
    s.repair("--execute", status=0)
    s.back_up()


def test_status_does_not_call_a_failed_run_a_success_after_a_repair(s):
    s.back_up()
    s.files("a-0/*")[0].unlink()
    s.back_up(status=3)
    assert krc("status", s.archive, status=3).stderr.count("-b BROKERS --execute") == 1
    s.repair("--execute", status=0)
    assert "failed; a repair has mended" in krc("status", s.archive, status=0).stdout
    s.back_up()
    assert "succeeded" in krc("status", s.archive, status=0).stdout


@pytest.mark.parametrize("is_lost", [False, True])
def test_status_knows_what_a_killed_repair_has_found(s, is_lost):
    two_runs(s)
    flip(s.files("a-0/*")[0])
    if is_lost:
        s.cluster.trim(A0, s.cluster.log(A0).end)
    assert s.status()["ok"]
    assert s.trapped(("repair", s.archive, "-b", s.source.address, "--execute"), 1).returncode < 0
    assert "is missing or damaged" in krc("status", s.archive, status=3).stdout
    s.repair("-tb", "--execute", status=0)
    s.status(status=3)
    s.repair("--execute", status=3 if is_lost else 0)
    assert s.status(status=3 if is_lost else 0)["failure"] is None
    s.back_up()


def test_a_repair_says_if_status_waits_for_a_run(s):
    s.back_up()
    assert "back up next" not in s.repair("--execute", status=0).stderr
    s.back_up("-t", "typo", status=1)
    assert "back up next" in s.repair("--execute", status=0).stderr
