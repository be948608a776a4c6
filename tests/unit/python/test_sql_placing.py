"""How krc.sql gives partitions their rows, and keeps the group's offsets in step with them."""

import contextlib
import logging
from types import SimpleNamespace

import pytest
from sql_stage import A, B, Connection, Stage, U, error_in, of_kind

import krc
from krc import Kind, errors
from krc.sql._deletions import is_subscribed
from krc.sql._group import Group
from krc.sql._marks import Identity
from krc.sql._source import Source

DIRECTORY = {"log.dirs": "logs", "group.id": "g"}


@pytest.fixture
def stage(monkeypatch):
    with contextlib.closing((made := Stage(monkeypatch)).db):
        made.properties["auto.offset.reset"] = "latest"
        yield made


# ---- Properties


@pytest.mark.parametrize(("policy", "later"), [("latest", "nearest"), ("none", "none")])
def test_the_policy_chooses_only_the_first_start(stage, policy, later):
    stage.properties["auto.offset.reset"] = policy
    properties = stage.open().reader.properties
    assert (properties["auto.offset.reset"], properties["commit.manual"]) == (later, True)
    assert "default.api.timeout.ms" not in properties  # it says when the run gives up
    assert stage.reader.timeout_ms == 5000


def test_a_timeout_that_the_program_has_set_holds_for_its_calls(stage):
    stage.properties["default.api.timeout.ms"] = 70000
    assert not hasattr(stage.open().reader, "timeout_ms")


def test_a_scout_commits_nothing(stage):
    with Source(stage.properties, None, None).scout() as scout:
        assert scout.properties["commit.manual"] is True


def test_nothing_but_the_rows_of_one_group_may_keep_offsets(stage):
    for wrong in {"group.id": "g" * 256}, {"enable.auto.commit": True}, {"offset.store.file": "f"}:
        with pytest.raises(errors.InvalidError, match=min(wrong)):
            Source(stage.properties | {"group.id": "g" * 255} | wrong, None, None)
    del stage.properties["group.id"]
    with pytest.raises(errors.InvalidError, match="group.id"):
        stage.open()
    stage.properties = {"log.dirs": "logs"}
    assert stage.open().reader.properties["group.id"] == "default"


# ---- First starts


def test_a_first_start_is_at_the_group_or_else_by_the_policy(stage):
    stage.commit(A, 1)
    assert stage.run(None).saved() == {A: [1]} and stage.rows() == stage.ends
    assert stage.count("scout") == stage.count("INSERT") == 1


def test_a_start_at_the_group_needs_no_leader_and_no_poll(stage):
    for place in A, B:
        stage.commit(place, 1)
    stage.leaderless.add(B)
    assert stage.run().rows() == {A: 2, B: 1} and not stage.count("scout's poll")


def test_the_first_member_inserts_the_rows_of_all_partitions(stage):
    stage.open().events.pop()
    assert stage.run().rows() == {A: 2, B: 2} and stage.group() == {A: 2}


def test_the_rows_of_a_member_that_was_faster_count(stage):
    stage.at("scout's poll", lambda: stage.set_rows({A: 0, B: 0}))
    assert stage.run().is_complete()


def test_rows_are_not_lost_if_another_member_inserts_and_copies_them_meanwhile(stage):
    stage.at("committed", lambda: (stage.set_rows({A: 0, B: 0}), stage.commit(A, 0, "krc.sql")))
    assert stage.run().is_complete() and not stage.count("INSERT")


def test_a_new_partition_starts_at_0_and_a_new_topic_by_the_policy(stage):
    stage.set_rows({A: 0})
    stage.create("u", 2)
    stage.commit(B, 1)
    stage.log_start = 1
    assert stage.run().saved() == {A: [0, 1], B: [0, 1]} and stage.rows() == stage.ends


def test_placing_asks_once_for_the_offsets_of_its_topics(stage):
    stage.create("u", 0)
    stage.set_rows({A: 0, U: 0, ("v", 0): 0})
    assert stage.run().asked[:2] == [[A, B], [U]]


def test_no_row_is_added_to_those_of_another_cluster(stage):
    stage.set_rows({A: 0})
    stage.cluster = "there"
    with pytest.raises(errors.MismatchError):
        stage.run()
    assert stage.rows() == {A: 0}


def test_nor_by_a_member_that_gets_only_the_new_partition(stage, monkeypatch):
    stage.set_rows({A: 0})
    stage.cluster, announce = "there", stage.announce
    monkeypatch.setattr(stage, "announce", lambda kind, at: at == A or announce(kind, at))
    with pytest.raises(errors.MismatchError):
        stage.run()
    assert stage.rows() == {A: 0}


@pytest.mark.parametrize(
    ("how", "offset", "saved"),
    [("subscribe", None, [1, 2]), ("subscribe", 2, [2]), ("join", None, None)],
)
def test_a_subscription_reads_a_later_topic_from_its_start(stage, how, offset, saved):
    def appear():
        stage.create("u", 3, 3)
        stage.announce("ASSIGNED", U)
        if offset:
            stage.commit(U, offset)

    stage.log_start = 1
    assert stage.open(how).run(appear).saved() == ({U: saved} if saved else {})


@pytest.mark.parametrize("how", ["join", "subscribe"])
def test_a_directory_has_no_group(stage, how):
    stage.properties = DIRECTORY | {"auto.offset.reset": "latest"}
    assert stage.open(how).run().is_complete() == (how == "join")
    stage.moments.clear()
    assert not {"scout", "committed", "copy"} & {*stage.run().moments}


def test_only_a_cluster_is_asked_again_after_a_failure(stage):
    stage.at("partitions", errors.InputOutputError())
    assert stage.run().rows() == stage.ends
    stage.properties = DIRECTORY | {"group.id": "other"}
    stage.at("partitions", errors.InputOutputError())
    with pytest.raises(errors.InputOutputError):
        stage.open().run()


def test_a_topic_that_is_deleted_before_its_first_start_gets_no_row(stage):
    stage.open().delete("t")
    assert not stage.run().rows() and not stage.count("COMMIT")


def test_latest_does_not_move_on_while_a_start_waits_for_a_leader(stage, caplog):
    def elect():
        assert not stage.rows()
        stage.leaderless.clear()

    stage.leaderless.add(B)
    stage.at("sleep", stage.produce, elect)
    assert stage.open("subscribe").run().saved() == {A: [2]} and stage.sleeps == [0.1] * 2
    assert caplog.text.count("t-1: no leader") == 2


def test_other_topics_are_saved_while_a_start_waits(stage):
    def wait(seconds):
        assert stage.rows() == {U: 2} and stage.count("scout's poll") == 1 and not stage.sleeps
        stage.leaderless.clear()
        stage.now = seconds

    stage.create("u", 2)
    stage.set_rows({U: 0})
    stage.leaderless.add(B)
    assert stage.run(lambda: wait(14), lambda: wait(14.9)).rows() == stage.ends


def test_a_start_that_waits_is_tried_again_only_at_a_review(stage):
    stage.leaderless.add(B)
    assert stage.run(None, None, stage.later).count("scout's poll") == 3


@pytest.mark.parametrize(("until", "attempts"), [(krc.NO_END, 3), (krc.PRESENT_END, 1)])
def test_a_job_leaves_its_time_to_polls_while_a_start_waits(stage, until, attempts):
    """Only polls count the time after which the job gives up."""
    stage.leaderless.add(B)
    stage.service = krc.sql.Consumer(stage.properties, lambda: Connection(stage))
    stage.service.subscribe("t", until=until)
    assert stage.run(stage.later).count("scout's poll") == attempts


def test_a_job_whose_polls_have_ended_tries_a_start_again_at_once(stage):
    stage.leaderless.add(B)
    stage.at("sleep", stage.leaderless.clear)
    stage.service = krc.sql.Consumer(stage.properties, lambda: Connection(stage))
    stage.service.subscribe("t", until=krc.PRESENT_END)
    assert stage.run().rows() == stage.ends and stage.sleeps == [0.1]


def test_a_job_that_has_given_up_does_not_wait_for_a_start(stage):
    stage.leaderless.add(B)
    stage.at("poll", None, of_kind(errors.IncompleteError("no leader"), Kind.END_INCOMPLETE))
    with pytest.raises(errors.IncompleteError, match="no leader"):
        stage.open("subscribe").run()
    assert len(stage.sleeps) <= 1 and not stage.rows()


def test_a_start_that_waits_does_not_get_the_rows_of_another_topic(stage):
    stage.create("u", 2)
    stage.leaderless.add(B)
    assert stage.run(None).rows() == {U: 2}


def test_a_start_that_has_been_revoked_waits_no_longer_and_is_chosen_anew(stage):
    def announce(name):
        stage.announce(name, A)
        stage.announce(name, B)
        stage.leaderless.clear()
        stage.produce()

    stage.create("u", 0)
    stage.leaderless.add(B)
    stage.run(lambda: announce("REVOKED"), stage.later, lambda: announce("ASSIGNED"))
    assert stage.rows() == stage.ends and not stage.saved()


# ---- A group that does not respond


def requests_at(stage, group, *times):
    """Asks the group at these times, and returns those at which a request was sent."""
    sent = []
    for stage.now in times:
        before = stage.count("committed")
        with contextlib.suppress(errors.TimedOutError):
            group.offsets([A])
        sent += [stage.now] * (stage.count("committed") - before)
    return sent


@pytest.mark.parametrize(("has_end", "sent"), [(True, [0, 2, 63]), (False, [0, 2, 4, 61, 63])])
def test_a_job_pauses_its_requests_after_the_second_failure(stage, has_end, sent):
    stage.at("committed", *[errors.TimedOutError()] * 9)
    assert requests_at(stage, Group(stage.open().reader, has_end), 0, 0.5, 2, 4, 61, 63) == sent


def test_only_failures_in_a_row_pause_the_requests(stage):
    stage.at("committed", errors.TimedOutError(), None, errors.TimedOutError())
    assert requests_at(stage, Group(stage.open().reader, True), 0, 2, 4, 6) == [0, 2, 4, 6]


@pytest.mark.parametrize(
    ("failures", "is_last", "is_copied"),
    [([0], True, False), ([0, 2], True, True), ([0, 2], False, False), ([], True, True)],
)
def test_the_last_copy_ends_only_a_long_pause(stage, failures, is_last, is_copied):
    stage.at("committed", *[errors.TimedOutError()] * len(failures))
    requests_at(stage, group := Group(stage.open().reader, True), *failures)
    assert group.copy({}, is_last) == is_copied


# ---- A group that is ahead


@pytest.mark.parametrize(
    ("how", "choice", "saved"),
    [("join", "follow", [1]), ("join", "ignore", [0, 1]), ("subscribe", None, [0, 1])],
)
def test_another_client_is_followed_only_on_request(stage, caplog, how, choice, saved):
    caplog.set_level(logging.INFO, "krc")
    stage.set_rows({A: 0, B: 0})
    stage.commit(A, 1)
    with pytest.raises(errors.MismatchError, match="group_offsets"):
        stage.run()
    assert stage.open(how, group_offsets=choice).run().saved() == {A: saved, B: [0, 1]}
    assert len(stage.sizes) == 1 and ("offsets 0 to 0" in caplog.text) == (choice == "follow")


@pytest.mark.parametrize(
    ("choice", "error", "waits"),
    [
        ("follow", errors.TimedOutError, True),
        ("follow", errors.RefusedError, False),
        (None, errors.TimedOutError, False),
    ],
)
def test_only_follow_waits_for_the_group(stage, choice, error, waits):
    stage.set_rows({A: 0, B: 0})
    stage.commit(A, 1)
    stage.at("committed", error())
    stage.at("poll", None, stage.later)
    assert stage.open(group_offsets=choice).run().saved()[A] == ([1] if waits else [0, 1])
    assert stage.count("COMMIT") == 1 + waits


@pytest.mark.parametrize(
    ("error", "warnings"),
    [
        (None, 1),
        (error_in(("t", None)), 1),
        (error_in(A), 1),
        (error_in(A, errors.OutOfRangeError, 2), 1),
        (error_in(A, errors.OutOfRangeError, 3), 0),
        (error_in(A, errors.TruncatedError), 0),
    ],
)
def test_a_rewound_database_gets_a_warning_unless_the_log_was_cut(stage, caplog, error, warnings):
    stage.set_rows({A: 0, B: 0})
    stage.commit(A, 3, "krc.sql")
    stage.at("scout's poll", error)
    assert stage.run().is_complete()
    assert caplog.text.count("(offset 3, and 0 in the row)") == warnings


def test_an_error_without_an_offset_shows_no_truncation(stage):
    stage.create("t", 0)
    stage.at("scout's poll", error_in(A))
    assert not Source(stage.properties, None, None).find_truncated([A])


def test_the_warning_of_a_rewind_comes_once(stage, caplog):
    stage.set_rows({A: 0, B: 0})
    stage.commit(A, 1, "krc.sql")
    stage.leaderless.add(B)
    stage.commit(B, 1, "krc.sql")
    stage.at("scout's poll", error_in(B, errors.OutOfRangeError, 1))
    stage.run(stage.later, lambda: stage.set_rows({A: 0}), stage.later)
    assert caplog.text.count("t-0, t-1: group") == len(caplog.records) == 1
    assert stage.count("scout") == 2


# ---- Takeovers


def cut_over(stage, name, cluster="there"):
    """The row of A is at 5, which krc has moved to 1."""
    stage.set_rows({A: 5, B: 0, ("t", 2): 0})
    stage.delete("t")
    stage.cluster = cluster
    stage.create(name, 2, 2, topic_id="copy")
    stage.commit((name, 0), 1, "krc.sql moved topic=t from=t1@5 to=copy@1 exact=1")


@pytest.mark.parametrize("name", ["t", "u"])
@pytest.mark.parametrize("cluster", ["here", "there"])
def test_a_takeover_moves_all_rows_of_its_topic(stage, caplog, name, cluster):
    caplog.set_level(logging.INFO, "krc")
    stage.set_rows({("v", 0): 9})
    cut_over(stage, name, cluster)
    assert stage.run().saved() == {(name, 0): [1], (name, 1): [0, 1]}
    assert stage.rows() == stage.ends | {(name, 2): 0, ("v", 0): 9}
    assert len(caplog.records) == 1 and stage.count("UPDATE") == 2 + (name != "t")


def test_the_member_of_one_partition_takes_all_rows_over(stage):
    cut_over(stage, "t", "here")
    stage.open().events.pop(0)
    assert stage.run().rows() == {A: 1, B: 2, ("t", 2): 0} and stage.count("look up") == 1 + 2


def test_a_copy_without_offsets_is_not_read_again(stage):
    cut_over(stage, "old.t")
    stage.offsets.clear()
    with pytest.raises(errors.MismatchError, match="for a cutover"):
        stage.open(topics="old.t").run()


@pytest.mark.parametrize("metadata", ["", "krc.sql"])
def test_another_clients_offsets_in_a_copy_are_never_taken_silently(stage, caplog, metadata):
    cut_over(stage, "old.t")
    stage.commit(("old.t", 0), 1)
    stage.create("u", 0, 0)
    stage.commit(U, 0, metadata)
    with pytest.raises(errors.MismatchError) if metadata else contextlib.nullcontext():
        stage.open(topics="old.t").run()
    assert ("at another client's offsets" in caplog.text) == (not metadata)


@pytest.mark.parametrize(
    ("story", "warns"),
    [("deleted", True), ("unsubscribed", True), ("still read", False), ("reset", False)]
    + [("grown", False)],
)
def test_a_look_at_a_topic_that_was_restored_under_a_new_name(stage, caplog, story, warns):
    stage.set_rows({A: 2, B: 2})
    stage.create("u", 2, 0)
    stage.commit(U, 1, "krc-reset" if story == "reset" else "")
    stage.commit(("u", 1), 0, "krc-reset")
    if story == "grown":
        stage.set_rows({U: 1})
    if story in ("deleted", "reset", "grown"):
        stage.delete("t")
    stage.open(topics="u" if story == "unsubscribed" else ("t", "u")).run()
    assert stage.saved() == {U: [1]} and ('no longer reads, such as "t"' in caplog.text) == warns


def test_a_faster_members_mark_does_not_turn_the_warning_into_a_refusal(stage):
    cut_over(stage, "old.t")
    stage.commit(("old.t", 0), 1)
    stage.at("committed", None, lambda: stage.commit(("old.t", 0), 1, "krc.sql"))
    assert stage.open(topics="old.t").run().saved() == {("old.t", 0): [1]}


def test_the_way_back_without_offsets_gets_a_warning(stage, caplog):
    stage.set_rows({("old.t", 0): 1})
    stage.cluster = "there"
    assert stage.run() and 'starts "t" by auto.offset.reset' in caplog.text


def test_libkrc_decides_about_the_rows_of_another_cluster(stage, monkeypatch):
    stage.set_rows({A: 0, B: 0})
    stage.cluster = "there"
    with pytest.raises(errors.MismatchError, match="krc offsets migrate -g g -t t --force"):
        stage.run()
    monkeypatch.setattr("sql_stage.identity_of", lambda _: Identity())
    assert stage.open().run().is_complete()


def test_a_takeover_frees_the_old_name_for_a_local_topic(stage):
    cut_over(stage, "u")
    stage.create("t", 2)  # even with the same id, it is another topic in another cluster
    stage.commit(A, 1)
    assert stage.run(None).saved() == {A: [1], U: [1], ("u", 1): [0, 1]}


def test_the_old_name_is_not_refused_for_rows_that_move_away(stage):
    cut_over(stage, "u")
    stage.create("t", 2, topic_id="local")
    stage.commit(A, 1)
    assert stage.run().saved()[A] == [1]


def test_rows_stay_with_an_original_that_is_still_there(stage):
    cut_over(stage, "u", "here")
    stage.create("t", 5)
    with pytest.raises(errors.MismatchError, match="has lost"):
        stage.run()
    assert stage.rows()[A] == 5


def test_a_refusal_comes_before_any_takeover(stage):
    cut_over(stage, "t")
    stage.create("u", 1)
    stage.commit(U, 1, "krc.sql")
    with pytest.raises(errors.MismatchError, match="has lost"):
        stage.run()
    assert stage.rows()[A] == 5


def test_stranded_rows_wait_for_the_group(stage):
    stage.create("u", 0)
    stage.set_rows({U: 0})
    cut_over(stage, "t", "here")
    stage.at("committed", errors.TimedOutError())
    stage.at("poll", None, stage.later)
    assert stage.run().saved()[A] == [1]


def test_no_row_moves_to_a_copy_that_has_just_been_replaced(stage):
    cut_over(stage, "t")
    stage.at("partitions", lambda: stage.create("t", 2, 2, topic_id="third"))
    with pytest.raises(errors.MismatchError):
        stage.run()
    assert stage.rows()[A] == 5


def test_a_running_member_notices_a_restore_in_place(stage):
    def restore():
        cut_over(stage, "t", "here")
        stage.announce("ASSIGNED", A)

    assert stage.run(restore).saved() == {A: [1], B: [0, 1]}


def test_rows_that_another_member_has_taken_to_a_new_topic_are_not_stranded(stage):
    def recreate():
        stage.create("t", 2, 2, topic_id="t2")
        stage.set_rows({A: 0, B: 0})
        stage.commit(A, 1)
        stage.announce("ASSIGNED", A)

    assert stage.open(group_offsets="follow").run(recreate).saved()[A] == [1]


# ---- The copy in the group


def test_the_group_gets_the_mark_and_then_only_changes(stage):
    stage.set_rows({A: 2, B: 2})
    stage.commit(A, 2)
    assert stage.run(stage.later).count("copy") == 1
    assert [at.metadata for at in stage.offsets.values()] == ["krc.sql"] * 2


def test_an_unread_row_takes_the_group_back(stage):
    stage.create("t", 0)
    stage.set_rows({A: 0})
    stage.query("UPDATE krc_checkpoints SET checkpoint = NULL")
    stage.commit(A, 2)
    assert stage.run().group() == {A: 0}


def test_failed_copies_are_a_warning_when_they_last(stage, caplog):
    caplog.set_level(logging.DEBUG, "krc")
    stage.at("copy", *[errors.RefusedError()] * 23, stage.produce, *[errors.RefusedError()] * 4)
    assert stage.run(*[stage.later] * 26).saved() == {A: [2]}
    warnings = [n for n, it in enumerate(caplog.records, 1) if it.levelname == "WARNING"]
    assert warnings == [3, 23, 23 + 3, 23 + 4]


def test_a_failed_copy_is_made_up_for_at_a_revocation(stage, caplog):
    stage.at("copy", None, errors.RefusedError(), errors.RefusedError())
    revocations = (lambda place=place: stage.announce("REVOKED", place) for place in (B, A))
    assert stage.run(stage.produce, stage.later, *revocations).group()[A] == 3 and not caplog.text


def test_a_silent_coordinator_is_asked_once_in_a_review(stage, caplog):
    stage.set_rows({A: 0, B: 0})
    stage.at("committed", errors.TimedOutError())
    assert stage.run().is_complete() and stage.count("committed") == 1
    assert caplog.text.count("do not follow") == 1


# ---- Deleted topics


def delete_unread(stage):
    stage.produce(A)
    stage.produce(B)
    stage.delete("t")


def test_a_deleted_topic_is_recorded_once_when_its_rows_rest(stage, caplog):
    def save_elsewhere():
        assert not stage.losses()
        stage.set_rows({B: 3})
        stage.later()

    stage.create("u", 1)
    stage.set_rows({A: 2, B: 2, ("t", 2): 0, ("v", 0): 1})
    stage.query("UPDATE krc_checkpoints SET checkpoint = NULL WHERE partition_id = 2")
    stage.open().events.pop(1)
    stage.run(lambda: delete_unread(stage), stage.later, save_elsewhere, *[stage.later] * 4)
    assert stage.losses() == [(*A, 2, None, "deleted"), (*B, 3, None, "deleted")]
    assert stage.group() == {U: 1} and caplog.text.count('"t" was deleted') == 2
    assert stage.count("seek") == 2


@pytest.mark.parametrize("how", ["join", "subscribe"])
@pytest.mark.parametrize("cluster", ["here", "there"])
def test_only_a_topic_of_this_cluster_counts_as_deleted(stage, how, cluster):
    stage.set_rows({U: 1})
    stage.cluster = cluster
    stage.open(how, "u").run(*[stage.later] * 3)
    assert len(stage.losses()) == (cluster == "here") and stage.count("look up") == 1


def test_the_last_topic_of_a_cluster_can_be_deleted_too(stage):
    steps = lambda: stage.announce("ASSIGNED", U), lambda: stage.announce("REVOKED", U)
    assert len(stage.run(*steps, lambda: delete_unread(stage), *[stage.later] * 2).losses()) == 2


@pytest.mark.parametrize(
    ("story", "lost"),
    [
        ("delete", []),
        ("delete revoke", []),
        ("produce delete", [A]),
        ("produce delete revoke", [A]),
        ("delete fence", [A]),
        ("revoke, later, delete", [A]),  # the next owner may have seen more records
    ],
)
def test_a_deleted_topic_is_no_loss_if_its_owner_has_saved_everything(stage, story, lost):
    acts = {"delete": lambda: stage.delete("t"), "produce": stage.produce, "later": stage.later}
    acts["revoke"] = lambda: stage.announce("REVOKED", A)
    acts["fence"] = lambda: stage.announce("FENCED", A)
    steps = [lambda it=it: [acts[word]() for word in it.split()] for it in story.split(",")]
    steps += [stage.later] * 3
    stage.set_rows({A: 0, B: 0})
    assert [loss[:2] for loss in stage.run(stage.later, *steps).losses()] == lost
    assert not stage.query("SELECT * FROM krc_checkpoints WHERE token NOT LIKE 'deleted-%'")


def with_fetch_ages(stage, age_of):
    def samples():
        stage.moment("samples")
        name = "krc_partition_fetch_age_seconds"
        return [krc.Sample(name, *it, age_of(it)) for it in (A, B)] + [krc.Sample("x", *A, 0)]

    counters = dict.fromkeys(("count_commit", "set_saved"), lambda *_: None)
    stage.set_rows({A: 0, B: 0})
    return stage.open(stats=SimpleNamespace(samples=samples, **counters))


@pytest.mark.parametrize(("age", "lost"), [(6.5, []), (6.6, [A])])
def test_an_old_high_watermark_proves_nothing(stage, age, lost):
    with_fetch_ages(stage, lambda place: age if place == A else 0)
    stage.run(lambda: stage.delete("t"), *[stage.later] * 4)
    assert [loss[:2] for loss in stage.losses()] == lost


@pytest.mark.parametrize(
    ("busy", "last_fetch", "is_lost"),
    [(0.4, 0, False), (0.6, -0.6, True), (0.6, 0.2, True), (0.6, 0.3, False), (3, -3, True)],
)
@pytest.mark.parametrize("is_revoked", [False, True])
def test_a_fetch_must_have_followed_a_slow_handler(stage, busy, last_fetch, is_lost, is_revoked):
    """`last_fetch` counts from the end of the handler."""

    def work():
        stage.later(busy)
        stage.delete("t")
        fetched_at.append(stage.now + last_fetch)

    def revoke():
        for place in (A, B) if is_revoked else ():
            stage.announce("REVOKED", place)

    def wait():
        stage.offsets.clear()  # unlike Kafka, the stage accepts offsets for a deleted topic
        stage.later(2.5)

    fetched_at = []
    with_fetch_ages(stage, lambda _: stage.now - fetched_at[0]).at("handler", None, work)
    stage.produce(B, -2)
    stage.at("batch", None, None, stage.later if busy == 3 else None)  # a review follows `work`
    stage.run(None, stage.produce, revoke, wait, *[stage.later] * 3)
    assert len(stage.losses()) == 2 * is_lost


def test_a_slow_start_does_not_outdate_the_fetches_after_it(stage):
    with_fetch_ages(stage, lambda _: stage.now - 1).at("seek", lambda: stage.later(1))
    assert not stage.run(lambda: stage.delete("t"), *[stage.later] * 4).losses()
    assert stage.count("samples") == 1


def test_a_member_leaves_the_owner_two_reviews_to_declare_a_partition_complete(stage):
    def review():
        marked = stage.query("SELECT * FROM krc_checkpoints WHERE token LIKE 'deleted-%'")
        seen.append((len(marked), len(stage.losses())))
        stage.later()

    seen = []
    stage.run(lambda: (stage.produce(), stage.delete("t")), *[review] * 4)
    assert seen == [(0, 0), (1, 0), (1, 0), (2, 1)]


def test_a_partition_that_becomes_complete_at_the_last_review_is_no_loss(stage):
    steps = lambda: (stage.leaderless.add(A), stage.delete("t")), stage.later, stage.later
    assert not stage.run(*steps, stage.leaderless.clear, stage.later).losses()


def test_a_batch_that_no_poll_has_returned_is_lost_with_its_topic(stage):
    def delete():
        stage.reader.at[A] = stage.ends[A] = 3
        stage.reader.checkpoint = lambda *_: stage.checkpoint("t", 2)
        stage.delete("t")

    assert stage.run(delete, *[stage.later] * 3).losses() == [(*A, 2, None, "deleted")]


def test_records_that_a_revocation_has_dropped_are_lost_with_their_topic(stage):
    stage.set_rows({A: 0, B: 2})
    stage.at("batch", None, lambda: (stage.delete("t"), stage.announce("REVOKED", A)))
    assert stage.run(*[stage.later] * 3).losses() == [(*A, 0, None, "deleted")]


def test_a_deleted_topic_that_comes_back_continues_at_its_row(stage):
    def come_back():
        assert stage.losses()
        stage.create("u", 3)
        stage.reader.at[U] = 2

    stage.set_rows({U: 1})
    assert stage.open("subscribe", "u").run(stage.later, come_back).saved() == {U: [1, 2]}


def test_a_topic_is_looked_up_only_without_offsets_and_is_not_deleted_then(stage):
    stage.set_rows({A: 2, B: 2, U: 0})
    stage.query("UPDATE krc_checkpoints SET checkpoint = NULL WHERE topic = 'u'")  # it is unread
    stage.run(stage.later, *[stage.offsets.clear, stage.later] * 2)
    assert not stage.losses() and stage.count("partitions") == 2


def test_the_names_of_a_subscription():
    names = "a.c", "^x"
    assert [it for it in ("a.c", "abc", "xy", "yx") if is_subscribed(it, names)] == ["a.c", "xy"]
    assert [it for it in ("a.c", "abc") if is_subscribed(it, [r"^\Qa.\E(?<rest>c)"])] == ["a.c"]


# ---- Denied topics


@pytest.fixture
def denying(stage):
    """The topic "u" has a row, but the cluster denies it."""
    stage.set_rows({A: 0, B: 0, U: 1})
    stage.refusals["u"] = Kind.TOPIC_DENIED
    return stage


def subscribe_with_end(stage, *names):
    stage.service = krc.sql.Consumer(stage.properties, lambda: Connection(stage))
    stage.service.subscribe(*names, until=krc.PRESENT_END)
    return stage


@pytest.mark.parametrize("how", ["join", "subscribe"])
def test_a_service_waits_for_a_denied_topic_with_one_warning(denying, caplog, how):
    denying.open(how, ["t", "^u"]).run(*[denying.later] * 4)
    assert denying.count("refusal") > 2 and not denying.losses()
    assert caplog.text.count('waiting for the topic "u"') == 1


def test_a_run_with_an_end_saves_the_rest_and_fails_for_a_denied_match(denying, caplog):
    with pytest.raises(errors.IncompleteError, match='"u" was not read') as raised:
        subscribe_with_end(denying, "t", "^u").run()
    assert raised.value.kind is Kind.END_INCOMPLETE and "waiting" not in caplog.text
    assert denying.saved() == {A: [0, 1], B: [0, 1]} and not denying.losses()


@pytest.mark.parametrize("why", ["no match", "deleted", "recorded", "readable", "a directory"])
def test_what_is_no_denied_match(denying, why):
    names = ["t", "^v" if why == "no match" else "^u"]
    if why == "deleted":
        denying.refusals.clear()
    elif why == "recorded":
        denying.query("UPDATE krc_checkpoints SET token = 'deleted-1' WHERE topic = 'u'")
    elif why == "readable":
        denying.create("u", 1)
        names.append("u")  # the stage knows no patterns
    elif why == "a directory":
        denying.properties = DIRECTORY
    denying.at("handler", denying.moments.clear)  # placing needs a scout too
    subscribe_with_end(denying, *names).run()
    assert ("scout" in denying.moments) == (why == "deleted")


def test_a_run_that_is_stopped_does_not_judge_its_patterns(denying):
    subscribe_with_end(denying, "t", "^u").run(denying.later)
    assert denying.saved() == {A: [0, 1], B: [0, 1]}


def test_another_refusal_is_not_taken_for_a_denied_topic(denying):
    denying.refusals["u"] = Kind.OTHER
    with pytest.raises(errors.RefusedError):
        subscribe_with_end(denying, "t", "^u").run()


def test_a_scout_misses_no_records_at_its_end(stage):
    source = Source(stage.properties, None, None)
    at_end = of_kind(errors.IncompleteError(), Kind.END_INCOMPLETE)
    stage.at("scout's end", at_end, errors.IncompleteError())
    assert source.count_partitions("t") == 2
    with pytest.raises(errors.IncompleteError):
        source.count_partitions("t")
