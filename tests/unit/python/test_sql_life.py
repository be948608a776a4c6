"""Where a service continues after deploys, cutovers and restores.  Each advice is followed."""

import contextlib
import logging
import time

import logs
import pytest
from brokers import until
from sql_life import Life, command, commands_in, save

import krc.sql


@pytest.fixture
def life(tmp_path):
    """The service has saved half of the records."""
    with Life(tmp_path) as started:
        started.produce()
        started.run()
        started.produce()
        yield started


def completes(life, **options):
    life.run(**options)
    return life.is_complete() and not life.query("SELECT * FROM krc_losses")


def warnings(caplog):
    return [one.getMessage() for one in caplog.records if one.levelno >= logging.WARNING]


# ---- Other clients and commands


def test_a_member_follows_another_client_only_if_it_is_told_to(life):
    life.run_other_client()
    life.produce()
    life.refuses('group_offsets="follow"', life.join)
    life.join(group_offsets="follow")
    assert life.is_complete()


@pytest.mark.parametrize("run", [Life.run, lambda life: life.join(group_offsets="ignore")])
def test_a_client_that_has_only_read_is_ignored(life, run):
    with life.undoing_the_database():
        life.run_other_client()
    run(life)
    assert life.is_complete()


def test_follow_names_the_offsets_that_it_skips(life, caplog):
    life.look([1])
    life.run(group_offsets="follow")
    (warning,) = warnings(caplog)
    assert "sales-1: skipping offsets 4 to 7" in warning


def test_a_look_is_cured_without_a_change_of_the_code(life):
    life.look()
    life.obey(*life.refuses("another client has committed", life.join))
    life.join()
    assert life.is_complete()


def test_a_row_without_a_text_is_the_operators_choice(life):
    life.cluster.tell("commit sales 0 8")
    life.query("UPDATE krc_checkpoints SET checkpoint = NULL")
    assert completes(life, group_offsets="follow")


def test_a_rewind_outranks_another_client(life):
    life.run_other_client()
    life.query("DELETE FROM saved")
    life.query("UPDATE krc_checkpoints SET next_offset = 0")
    assert completes(life, group_offsets="follow")


def test_a_cutover_while_the_other_client_has_the_group(life):
    life.run_other_client()
    life.mirror("sales")
    life.migrate()
    life.produce()
    life.refuses("delete this topic's rows")
    life.query("DELETE FROM krc_checkpoints")
    assert completes(life)


def test_a_reset_warns_that_it_erases_a_move(life):
    life.back_up()
    life.restore(is_in_place=True)
    assert "translate" in life.offsets("reset", "-gg", "-tsales", "--to-latest", "--execute")
    life.translate()
    assert completes(life)


def test_a_reset_is_not_followed(life, caplog):
    for to in "--to-earliest", "--to-latest":
        assert "krc_checkpoints decides" in life.offsets("reset", "-gg", "-tsales", to, "--execute")
    assert completes(life, group_offsets="follow") and not warnings(caplog)


@pytest.mark.parametrize("has_store", [False, True])
def test_an_import_warns_that_the_table_decides(life, has_store):
    (file := life.folder / "offsets.csv").write_text("g,sales,0,8")
    more = ["--store", life.path, "--add-tables"] if has_store else ["--execute"]
    assert "update next_offset" in life.offsets("import", file, *more)
    assert completes(life, group_offsets="follow")


def test_only_follow_needs_the_group(life):
    life.cluster.tell("no-coordinators")
    properties = life.cluster.properties | {"default.api.timeout.ms": 1000}
    with krc.sql.Consumer(properties, life.connect, group_offsets="follow") as consumer:
        consumer.subscribe("sales")
        with pytest.raises(krc.errors.StoreError, match="retry_seconds"):
            consumer.run(save, retry_seconds=0)
    assert len(life.saved()) == 6 and completes(life, properties=properties)


def test_an_older_database_gets_one_warning(life, caplog):
    with life.undoing_the_database():
        life.run()
    assert completes(life)
    (warning,) = warnings(caplog)
    assert "was rewound or restored, or is a copy" in warning


@pytest.mark.parametrize("later", [0, 9])
def test_a_truncation_explains_a_group_that_is_ahead(life, caplog, later):
    with life.undoing_the_database():
        life.run()
    for partition, log in enumerate(life.logs):
        life.cluster.tell("truncate sales", partition, 4)
        del log[3:]
    life.produce(later, commits=None)
    assert completes(life) and not warnings(caplog)


def test_lost_rows_continue_at_the_group(life):
    life.query("DELETE FROM krc_checkpoints")
    life.offsets(*life.refuses("has lost the topic's rows")[0])
    assert completes(life)


# ---- Cutovers


@pytest.mark.parametrize("name", ["sales", "old.sales"])
def test_a_cutover_and_its_way_back_need_no_sql(life, name, caplog):
    old = life.cluster
    life.mirror(name)
    life.migrate()
    assert completes(life)
    life.origin, life.old_name = ("-b", life.cluster.address), name
    life.cluster, life.topic = old, "sales"
    life.refuses("cluster")
    life.migrate()
    life.produce()
    assert completes(life) and not warnings(caplog)
    assert life.query("SELECT DISTINCT topic FROM krc_checkpoints") == [("sales",)]


@pytest.mark.parametrize("is_synced", [False, True])
def test_a_copy_under_a_prefix_waits_for_its_migration(life, is_synced):
    life.mirror("old.sales")
    if is_synced:
        life.cluster.tell("commit old.sales 0 1 krc.sql")
    life.obey(life.refuses("for a cutover")[0])
    assert completes(life)


def test_a_topic_that_only_looks_like_a_copy(life):
    life.cluster, life.topic = life.new_cluster("eu.sales"), "eu.sales"
    life.logs = [log[:3] for log in life.logs]
    life.produce()
    life.offsets(*life.refuses("for a cutover")[1])
    assert completes(life)


@pytest.mark.parametrize("flaw", ["stale", "partial", "copied"])
def test_an_unproven_move_is_refused(life, flaw):
    if flaw == "stale":  # the service was killed before its last copy to the group
        life.cluster.tell("commit sales 1 2 krc.sql")
    life.mirror("old.sales")
    life.migrate(*["-tsales:0"] * (flaw == "partial"))
    if flaw == "copied":
        life.cluster.tell("commit old.sales 1 2", life.group()["old.sales", 1].metadata)
    life.refuses("the row of sales-1 .* krc offsets translate")
    life.translate()
    assert completes(life)


def test_a_copy_with_duplicates_is_refused(life):
    life.produce(partitions=[0])
    life.logs[0] += life.logs[0][:1]
    life.mirror("sales")
    assert "may refuse to start" in life.migrate()
    life.refuses("neither repeats nor skips")


def test_rows_stay_with_an_original_in_the_same_cluster(life):
    life.back_up()
    to = "-b", life.cluster.address, "--map-topic", "sales=again"
    command("restore", "-d", life.backup, *to, "--execute")
    life.topic = "again"
    life.refuses("rows")


def test_a_look_at_a_copy_gets_a_warning_that_leads_back(life, caplog):
    life.mirror("old.sales")
    life.look()
    life.run()
    life.obey(*commands_in(*warnings(caplog)))
    life.query("DELETE FROM krc_checkpoints WHERE topic = 'old.sales'")
    assert completes(life)


@pytest.mark.parametrize("offset", [1, 5])
def test_unmarked_offsets_of_a_copy_are_refused_in_a_marked_group(life, offset):
    life.mirror("old.sales")
    life.cluster.tell("commit t 0 0 krc.sql")
    life.cluster.tell("commit old.sales 0", offset)
    life.obey(life.refuses("for a cutover")[0])
    assert completes(life)


@pytest.mark.parametrize("verb", ["reset", "import"])
def test_an_operators_offsets_count_in_a_marked_group(life, caplog, verb):
    life.mirror("old.sales")
    life.cluster.tell("commit t 0 0 krc.sql")
    (file := life.folder / "offsets.csv").write_text("g,old.sales,0,3\ng,old.sales,1,3")
    words = [file] if verb == "import" else ["-gg", "-told.sales", "--to-offset", 3]
    life.offsets(verb, *words, "--execute")
    assert {at.metadata for at in life.group().values()} == {"krc-reset"}
    assert completes(life) and not warnings(caplog)


@pytest.mark.parametrize("name", ["sales", "old.sales"])
def test_the_printed_migration_overrides_mirrormakers_offsets(life, name):
    life.mirror(name)
    life.cluster.tell("commit", name, "0 5 krc.sql")
    life.obey(life.refuses("krc offsets migrate")[0])
    assert completes(life)


def test_a_cluster_that_has_moved_with_its_offsets(life):
    life.cluster.tell("identify elsewhere")
    life.refuses("the checkpoint is from cluster")
    assert completes(
        life, properties=life.cluster.properties | {"offset.store.moved.cluster": True}
    )


@pytest.mark.parametrize("kind", ["aborted", "open", "retried"])
def test_copies_of_uncommitted_records_are_refused(life, kind):
    life.cluster.tell("produce sales 0 1", logs.TIME + 99, "k 99")
    if kind != "open":
        life.cluster.tell("mark sales 0 1 0")
    if kind == "retried":
        life.append(life.cluster, "sales", 0, [99], commits=True)
    life.mirror("sales", life.read("read_uncommitted"))
    for _ in range(2):  # the second run has only the report
        said = life.migrate("--report", life.folder / "report", status=3)
        assert "group g would get 1 record that the source has aborted" in said
    assert "catch up in the source" in life.obey(*life.refuses("aborted ones"), status=3).stderr


def test_no_offset_is_named_that_skips_an_open_transaction(life):
    life.run()
    life.cluster.tell("produce sales 0 1", logs.TIME + 99, "k 99")
    life.mirror("sales", life.read("read_uncommitted"))
    assert "use offset" not in life.obey(life.refuses("translate")[-1], status=3).stderr


def test_any_migration_fails_for_aborted_records(life):
    life.look()
    life.produce()
    life.produce(commits=False)
    life.mirror("sales", life.read("read_uncommitted"))
    assert "would get 6 records that the source has aborted" in life.migrate(status=3)


def test_a_group_that_has_caught_up_avoids_aborted_records(life):
    life.produce(commits=False)
    life.look()
    life.mirror("sales", life.read("read_uncommitted"))
    assert "aborted" not in life.migrate()
    assert [at.offset for at in life.group().values()] == [9, 9]


def test_a_row_at_0_gets_no_aborted_records(tmp_path):
    with Life(tmp_path) as life:
        life.run()
        for commits in True, False, True:
            life.produce(commits=commits)
        life.mirror("sales", life.read("read_uncommitted"))
        life.migrate(status=3)
        life.refuses("aborted ones")


def test_rows_at_0_follow_a_sound_copy(tmp_path):
    with Life(tmp_path) as life:
        life.run()
        life.produce(partitions=[0])
        life.mirror("sales")
        assert "takes the new offsets over" in life.migrate() and completes(life)


def test_a_moved_producer_is_not_taken_for_aborted_records(life):
    life.produce(commits=False)
    life.mirror("sales")
    life.produce()
    assert "aborted" not in life.migrate() and completes(life)


@pytest.mark.parametrize("flaw", ["expired", "copied twice", "aborted"])
def test_a_service_gets_the_offset_that_repeats_nothing(life, flaw):
    life.produce(commits=False, partitions=[0])
    if flaw != "copied twice":
        life.run()
    first, second = life.read("read_uncommitted" if flaw == "aborted" else "read_committed")
    if flaw == "expired":
        life.cluster.tell("trim sales 0", life.end_of(0))
    life.mirror("sales", [first * (2 if flaw == "copied twice" else 1), second])
    life.migrate(status=3 if flaw == "expired" else 0)
    if flaw == "expired":
        (translate,) = life.refuses("neither repeats nor skips")
        life.load_rows(life.obey(translate, status=3).stderr)
    life.produce()
    assert completes(life)


def test_no_offset_is_named_that_skips_a_moved_producers_record(life):
    life.mirror("sales", [[*life.logs[0], 99, *life.logs[0]], life.logs[1]])
    said = life.obey(life.refuses("translate")[-1], status=3).stderr
    assert "may reprocess up to 6 records" in said and "use offset" not in said


# ---- Disasters


@pytest.mark.parametrize("more", [[], ["--force"], ["--no-groups"]])
def test_a_restore_does_not_write_to_a_running_service(life, more):
    life.back_up()
    restore = "restore", "-d", life.backup, "-b", life.cluster.address, *more
    with life.serving("join", "sales"), krc.Consumer(life.cluster.properties) as judge:
        until(life.is_complete)
        life.cluster.tell("delete sales")
        command(*restore)
        assert b"--allow-members" in logs.krc(*restore, "--execute", status=1).stderr
        assert judge.partitions() == [("t", 0)]
        logs.krc(*restore, "--execute", "--allow-members", status=None)
        assert life.read() == life.logs


def test_a_finished_restore_can_be_repeated_beside_the_service(life):
    life.back_up()
    life.restore(is_in_place=True)
    with life.serving("join", "sales"):
        until(life.is_complete)
        command("restore", *life.origin, "-b", life.cluster.address, "--execute")


def test_a_restore_beside_the_original_names_the_groups(life):
    life.back_up()
    restore = "restore", "-d", life.backup, "--map-topic", "sales=again", "-b"
    said = command(*restore, life.cluster.address)
    assert said.count("group g gets offsets in topic again") == said.count("--no-groups") == 1
    assert "--no-groups" not in command(*restore, life.new_cluster().address)


@pytest.mark.parametrize("start", [4, 6])
def test_a_topic_as_it_was_must_have_the_unread_records(life, start):
    life.back_up()
    life.cluster.tell("trim sales 0", start)
    life.continue_backup()
    life.restore(True, "--as-it-was")
    if start > 4:
        life.refuses("neither repeats nor skips")
        life.restore(is_in_place=True)
    assert completes(life)


@pytest.mark.parametrize("is_in_place", [False, True])
def test_a_restore_needs_no_sql(life, is_in_place):
    life.back_up()
    life.restore(is_in_place)
    assert completes(life)


def test_dry_runs_name_the_service(life):
    life.back_up()
    life.mirror("old.sales")
    restore = "restore", "-d", life.backup, "-b", life.cluster.address
    for words in ("offsets", "migrate", "-gg", *life.sides()), restore:
        assert command(*words).count("group g keeps its positions in a database") == 1
        assert "its metadata is dropped" in command(*words, "--drop-metadata")
    assert "krc.sql" not in command(*restore, "-q")


def switch_to(life, standby):
    life.back_up()
    for _ in range(2):
        life.run()
        life.produce(commits=False)  # only the original's offsets move
        command("backup", "-b", life.cluster.address, "-tsales", "--to", life.backup)
        store = "--standby", "--store", life.backup.with_suffix(".db")
        command("restore", "-d", life.backup, "-b", standby.address, *store, "--execute")
    life.cluster = standby
    life.produce()
    assert completes(life)


def test_to_a_standby_and_back(life):
    original = life.cluster
    switch_to(life, life.new_cluster())
    original.tell("delete sales")
    switch_to(life, original)


def test_a_restore_that_lacks_unread_records_is_refused(life):
    life.cluster.tell("trim sales 0 6")
    life.back_up()
    life.restore(is_in_place=True)
    life.refuses("neither repeats nor skips")


def test_a_database_behind_the_backup(life, caplog):
    with life.undoing_the_database():
        life.run()
    life.back_up()
    life.restore(is_in_place=True)
    life.refuses("krc offsets translate")
    life.translate()
    assert completes(life) and not warnings(caplog)


def test_a_refusal_of_one_topic_leaves_the_rows_of_the_others(life):
    def run():
        with krc.sql.Consumer(life.cluster.properties, life.connect) as consumer:
            consumer.subscribe("sales", "tips", until=krc.PRESENT_END)
            consumer.run(save)

    life.cluster.tell("create tips 1")
    life.append(life.cluster, "tips", 0, [98, 99])
    run()
    life.cluster.tell("commit tips 0 1 krc.sql")
    backup = life.folder / "backup"
    command("backup", "-b", life.cluster.address, "-tsales", "-ttips", "--to", backup)
    life.cluster = life.new_cluster()
    command("restore", "-d", backup, "-b", life.cluster.address, "--no-transactions", "--execute")
    life.refuses('only the rows of "tips"', run)


def test_a_database_ahead_of_the_backup(life):
    life.back_up()
    life.produce(partitions=[0])
    life.run()
    only_saved = life.logs[0][-3:]
    life.restore(is_in_place=False)
    life.logs[0] += only_saved
    life.produce()
    life.refuses("krc offsets translate")
    assert life.translate("--allow-beyond-end", "-q").count("the records at offsets 8 to 11") == 1
    assert completes(life)


def test_a_table_that_was_rebuilt_from_a_backup(tmp_path):
    with Life(tmp_path) as life:
        life.produce()
        life.back_up()
        life.run({"log.dirs": life.backup, "group.id": "g"})
        life.restore(is_in_place=False)
        life.produce()
        life.refuses("name no cluster")
        life.translate()
        assert completes(life)


# ---- Topics that come and go


@pytest.mark.parametrize("how", ["join", "subscribe"])
@pytest.mark.parametrize("is_running", [False, True])
def test_a_deleted_topic_is_recorded_once(life, monkeypatch, caplog, how, is_running):
    monkeypatch.setattr("krc.sql._run.REVIEW_SECONDS", 0.05)
    monkeypatch.setattr("krc.sql._fetching.ABSENCE_SECONDS", 30)  # the machine may be busy
    query = "SELECT topic, partition_id, from_offset, to_offset, reason FROM krc_losses"
    if not is_running:
        life.cluster.tell("delete sales")
    with life.serving(how, "sales", "t"):
        if is_running:
            until(lambda: {at.offset for at in life.group().values()} == {8})
            life.cluster.tell("delete sales")
        until(lambda: life.query("SELECT * FROM krc_checkpoints WHERE token LIKE 'deleted-%'"))
    with life.serving(how, "sales", "t"), krc.Consumer(life.cluster.properties) as judge:
        for end in range(1, 5):
            life.append(life.cluster, "t", 0, [end])
            until(lambda e=end: getattr(judge.committed([("t", 0)])["t", 0], "offset", 0) == e)
    lost = () if is_running else (0, 1)  # a running service knows that it has saved everything
    assert sorted(life.query(query)) == [("sales", p, 4, None, "deleted") for p in lost]
    assert "do not follow" not in "".join(warnings(caplog))


@pytest.mark.parametrize("how", ["join", "subscribe"])
def test_records_that_come_and_go_while_the_handler_is_busy(life, monkeypatch, how):
    def busy(db, batches):
        save(db, batches)
        if len(db.execute("SELECT * FROM saved").fetchall()) == 12:
            time.sleep(0.6)
            life.produce()
            life.cluster.tell("delete sales")

    monkeypatch.setattr("krc.sql._run.REVIEW_SECONDS", 0.05)
    monkeypatch.setattr("sql_life.save", busy)
    with life.serving(how, "sales", "t"):
        marked = "SELECT * FROM krc_checkpoints WHERE token LIKE 'deleted-%'"
        until(lambda: len(life.query(marked)) == 2)
    assert sorted(life.query("SELECT partition_id, reason FROM krc_losses")) == [
        (partition, "deleted") for partition in (0, 1)
    ]


def test_latest_reads_a_topic_that_appears_later(life):
    life.cluster.tell("delete t")
    more = {"auto.offset.reset": "latest", "metadata.max.age.ms": 50}
    with life.serving("subscribe", "^.*sales", more=more):
        until(life.is_complete)
        with contextlib.closing(life.connect()) as lock:
            lock.execute("BEGIN EXCLUSIVE")  # the records come before the first row
            life.cluster.tell("create presales 2")
            life.topic = "presales"
            life.produce()
        until(life.is_complete)
