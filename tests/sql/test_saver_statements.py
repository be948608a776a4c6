"""The saver's statements and bad records in real databases.  It reads a log directory."""

import contextlib
import os
import random
import subprocess
import time
from concurrent.futures import ThreadPoolExecutor

import pytest
from logs import BUILD, Record, write_log
from pages import with_pkg_config
from processes import PATIENCE, wait_until
from stacks import url_of

INSERT = "INSERT INTO saved VALUES ($1, $2)"
CUT_ONCE = "SELECT cut_once()"


def on(*servers):
    return pytest.mark.parametrize("saver", servers, indirect=True)


everywhere = on("postgresql", "pgbouncer", "sqlite")


def record(*script, value=b"sound"):
    return Record(value, "\n".join(script or [INSERT]).encode())


class Saver:
    def __init__(self, server, folder):
        self.query, self.url, self.folder = server.query, url_of(server), folder
        self.is_sqlite = server.dialect == "sqlite"
        self.query(
            "CREATE TABLE saved (at integer PRIMARY KEY, value text CHECK (value <> 'refused'))",
            "CREATE TABLE other (at integer, why text)",
        )

    def run(self, records, status=0, per_batch=50, form="--scripts", **variables):
        program = BUILD / "tests/sql" / ("SQLITE" if self.is_sqlite else "POSTGRES")
        if records:
            write_log(self.folder, records, per_batch=per_batch)
        done = subprocess.run(
            [program, form, self.url, "t", f"log.dirs={self.folder}"],
            env=os.environ | {name: str(value) for name, value in variables.items()},
            capture_output=True,
            text=True,
            timeout=3 * PATIENCE,
        )
        assert done.returncode == status, done.stderr
        assert "Sanitizer" not in done.stderr and "runtime error" not in done.stderr
        return done

    def offsets(self, table="saved"):
        return [at for (at,) in self.query(f"SELECT at FROM {table} ORDER BY at")]


@pytest.fixture
def saver(request, empty, tmp_path):
    yield (it := Saver(empty(request.param), tmp_path))
    it.query("DROP TABLE IF EXISTS children", "DROP TABLE IF EXISTS counters")


def add_cut_once(saver):
    saver.query(
        "CREATE SEQUENCE cuts OWNED BY saved.at",
        "CREATE OR REPLACE FUNCTION cut_once() RETURNS bool SECURITY DEFINER LANGUAGE sql AS "
        "$$SELECT pg_terminate_backend(pg_backend_pid()) WHERE nextval('cuts') = 1$$",
    )


def add_first_refusals(saver):
    """Like a race, a late parent or an outdated statement, the function refuses a record throughout
    the first transaction that tries it.  Only a sequence remembers that after the rollback."""
    saver.query(
        *(f"CREATE SEQUENCE first_{at} OWNED BY saved.at" for at in range(200)),
        """CREATE OR REPLACE FUNCTION refuse_at_first(at integer) RETURNS void LANGUAGE plpgsql
        AS $$ DECLARE name text := 'public.first_' || at; BEGIN
            IF coalesce(pg_sequence_last_value(name), setval(name, txid_current())) = txid_current()
            THEN RAISE USING ERRCODE = (ARRAY['23505', '22003', '23503'])[at % 3 + 1]; END IF;
        END $$""",
    )


@everywhere
@pytest.mark.parametrize("seed", range(4))
def test_each_record_is_either_saved_or_set_aside(saver, seed):
    saver.query("CREATE TABLE children (at integer REFERENCES saved DEFERRABLE INITIALLY DEFERRED)")
    child = "INSERT INTO children VALUES ($1)"
    good = [record(), record(value=None), record(child, INSERT), record(f"?{INSERT}")]
    good += [record("SAVEPOINT own", INSERT, "ROLLBACK TO own", INSERT)]
    bad = [record(value=b"refused"), record(INSERT, INSERT), record(INSERT, "bad"), record(child)]
    bad += [record("bad", INSERT), record(INSERT, f"?{INSERT}")]
    if saver.is_sqlite:
        bad += [record(INSERT, "SELECT json('{')"), record("INSERT INTO saved VALUES ('x', '')")]
    else:
        add_cut_once(saver)
        add_first_refusals(saver)
        good += [record(INSERT, CUT_ONCE), record(INSERT, "SELECT refuse_at_first($1)")]
        bad += [record(value=b"caf\xe9"), record(value=b"a\0b")]
        bad += [record("SELECT $1::int, $2::int", value=("x" * seed + "€" * 900).encode())]
    chance = random.Random(seed)
    records = [chance.choice(bad if chance.random() < 0.2 else good) for _ in range(200)]
    connected = "PRAGMA foreign_keys = ON" if saver.is_sqlite else ""
    size, per_batch = [(500, 1), (7, 50), (500, 200), (60, 3)][seed]
    said = saver.run(records, per_batch=per_batch, RECORDS=size, CONNECTED=connected).stderr
    assert saver.offsets() == [at for at, it in enumerate(records) if it in good]
    assert saver.offsets("other") == [at for at, it in enumerate(records) if it in bad]
    assert ("the caf? is closed",) in saver.query("SELECT why FROM other") and "set aside" in said


@on("postgresql", "pgbouncer")
def test_bad_records_do_not_repeat_the_deferred_checks_of_others(saver):
    saver.query(
        "CREATE SEQUENCE checks OWNED BY saved.at",
        "CREATE OR REPLACE FUNCTION count_check() RETURNS trigger LANGUAGE plpgsql AS "
        "$$BEGIN PERFORM nextval('public.checks'); RETURN NULL; END$$",
        "CREATE CONSTRAINT TRIGGER counted AFTER INSERT ON saved INITIALLY DEFERRED "
        "FOR EACH ROW EXECUTE FUNCTION count_check()",
    )
    saver.run(([record()] * 9 + [record(value=b"refused")]) * 10)
    assert saver.query("SELECT last_value FROM checks") == [(2 * 90,)]  # also in the rehearsal


@on("postgresql")
@pytest.mark.parametrize(("mode", "refused"), [("IMMEDIATE", [1, 3]), ("DEFERRED", [1])])
def test_a_constraint_keeps_its_mode_after_a_bad_record(saver, mode, refused):
    saver.query(f"CREATE TABLE children (at integer REFERENCES saved DEFERRABLE INITIALLY {mode})")
    child_first = record("INSERT INTO children VALUES ($1)", INSERT)
    saver.run([record(), record("bad"), record(), child_first])
    assert saver.offsets("other") == refused


@on("postgresql")
def test_a_transaction_that_outlasts_the_statement_timeout_shrinks(saver):
    saver.query(
        "CREATE OR REPLACE FUNCTION time_out() RETURNS void LANGUAGE plpgsql AS $$ BEGIN "
        "IF (SELECT count(*) FROM saved WHERE xmin::text::bigint >= txid_current()) > 30 "
        "THEN RAISE query_canceled; END IF; END $$"
    )
    saver.run([record(INSERT, "SELECT time_out()")] * 40, RECORDS=40)
    assert saver.offsets() == [*range(40)]


@on("sqlite")
def test_a_full_disk_is_not_blamed_on_the_handler(saver):
    insert = record("INSERT INTO other VALUES ($1, $2)", value=b"x" * 900_000)
    said = saver.run([insert] * 9, 1, per_batch=1, CONNECTED="PRAGMA max_page_count = 500").stderr
    assert "disk is full" in said and "handler" not in said


@everywhere
@pytest.mark.parametrize("size", [3, 500])
def test_restarts_do_not_drain_a_topic_whose_records_are_all_refused(saver, size):
    for _ in range(2):
        said = saver.run([record(value=b"refused")] * 100, 1, RECORDS=size).stderr
        assert "offset 19 of t-0); 20 records in a row" in said and saver.offsets("other") == []
    saver.run(None, MAX_BAD=-1)
    assert saver.offsets("other") == list(range(100))


@everywhere
def test_a_wrong_statement_ends_the_run_and_names_its_record(saver):
    said = saver.run([record()] * 37 + [record("DELETE FROM absent"), record()], 1).stderr
    assert "absent" in said and "(at offset 37 of t-0)" in said
    assert saver.offsets() == saver.offsets("other") == []


@everywhere
def test_a_handler_must_not_end_the_transaction(saver):
    said = saver.run([record(), record("ROLLBACK"), record()], 1).stderr
    assert "has ended the transaction" in said and saver.offsets() == []
    assert saver.query("SELECT next_offset FROM krc_checkpoints") == [(0,)]


@on("postgresql")
@pytest.mark.parametrize("sql", ["COPY saved FROM STDIN", "/**/ COPY saved TO STDOUT"])
def test_copy_is_refused(saver, sql):
    assert "does not support COPY" in saver.run([record(sql), record()], 1).stderr
    assert "does not support COPY" in saver.run(None, 1, form="--batches", CONNECTED=sql).stderr


@everywhere
def test_a_query_counts_and_its_callback_may_write(saver):
    rows = "?SELECT 7 UNION SELECT 8"
    done = saver.run([record(INSERT, rows, "?UPDATE saved SET value = ''")])
    assert done.stdout.split() == ["2", "3"] and saver.offsets() == [0, 7, 8]


@everywhere
def test_more_statements_than_stay_prepared(saver):
    saver.run([record(f"INSERT INTO saved VALUES ($1, '{at % 90}')") for at in range(600)])
    assert sorted(saver.query("SELECT * FROM saved")) == [(at, f"{at % 90}") for at in range(600)]


@on("postgresql", "pgbouncer")
def test_large_records_fill_the_sockets_in_both_directions(saver):
    echoes = ["SELECT $1::int, $2::text"] * 20
    saver.run([record(*echoes, INSERT, value=b"x" * 1_000_000)] * 2, per_batch=1)
    assert saver.query("SELECT length(value) FROM saved") == [(1_000_000,)] * 2


@on("postgresql", "pgbouncer")
def test_transactions_are_limited_and_leave_no_statement_in_a_pooler(saver, request):
    count = "INSERT INTO saved SELECT $1, count(*) FROM pg_prepared_statements"
    saver.run([record(count)] * 1200, per_batch=1200)
    named = "0" if "pgbouncer" in request.node.name else "1"
    rows = saver.query("SELECT count(*), value FROM saved GROUP BY xmin::text, value ORDER BY 1")
    assert rows == [(200, named), (500, named), (500, named)]


@on("postgresql")
def test_a_widened_column_takes_larger_values(saver):
    insert, widen = "INSERT INTO other (why, at) VALUES ($1, $2)", "ALTER at TYPE bigint"
    first = record(insert, f"ALTER TABLE other {widen}", value=b"1")
    saver.run([first, record(insert, value=b"9999999999")], RECORDS=1)
    assert saver.offsets("other") == [1, 9999999999]


@on("postgresql")
@pytest.mark.parametrize("way", ["SETUP", "CONNECTED"])
def test_a_reconnection_keeps_the_settings(saver, way):
    add_cut_once(saver)
    saver.query(f"CREATE ROLE {(role := way.lower())}", f"GRANT ALL ON saved TO {role}")
    saver.query(f"GRANT CREATE ON SCHEMA public TO {role}")
    show = "INSERT INTO saved VALUES ($1, current_user || ' ' || current_setting('timezone'))"
    setup = f"DO $$BEGIN SET TIME ZONE 'Asia/Tokyo'; SET log_duration = off; SET ROLE {role}; END$$"
    said = saver.run([record(show), record(CUT_ONCE, show)], RECORDS=1, **{way: setup}).stderr
    assert saver.query("SELECT value FROM saved") == [(f"{role} Asia/Tokyo",)] * 2
    assert "trying again" in said


@on("postgresql", "sqlite")
def test_a_database_that_cannot_be_opened_ends_the_run(saver):
    saver.url += "/absent"
    assert "absent" in saver.run([record()], 1).stderr


@on("postgresql")
def test_an_exhausted_sequence_ends_the_run(saver):
    saver.query("CREATE SEQUENCE few MAXVALUE 3 OWNED BY saved.at")
    said = saver.run([record(INSERT, "SELECT nextval('few')")] * 9, 1, RECORDS=1).stderr
    assert "maximum value" in said and (saver.offsets(), saver.offsets("other")) == ([0, 1, 2], [])


@everywhere
def test_good_records_between_bad_ones_do_not_hide_their_share(saver):
    records = ([record()] + [record(value=b"refused")] * 9) * 20
    assert "90 of the last 100 records" in saver.run(records, 1, MAX_SHARE=0.2).stderr
    assert saver.offsets() == saver.offsets("other") == []


@on("postgresql")
def test_a_missing_privilege_on_the_table_of_losses_gets_a_warning(saver):
    assert "krc_losses" not in saver.run([record()]).stderr
    saver.query("CREATE ROLE limited", "GRANT ALL ON saved, krc_checkpoints TO limited")
    assert "grant INSERT on krc_losses" in saver.run(None, SETUP="SET ROLE limited").stderr


@on("postgresql")
@pytest.mark.parametrize(("count", "size"), [(30, 20_000), (1, 600_000)])
def test_a_large_pipeline_outwaits_a_table_lock(saver, servers, count, size):
    saver.url += "?tcp_user_timeout=500"
    blocked = "SELECT count(*) FROM pg_stat_activity WHERE wait_event_type = 'Lock'"
    with ThreadPoolExecutor(1) as pool, contextlib.closing(servers["postgresql"].connect()) as lock:
        lock.execute("LOCK saved")
        run = pool.submit(saver.run, [record(value=b"x" * size)] * count, per_batch=1)
        wait_until("the saver", lambda: saver.query(blocked) == [(1,)])
        time.sleep(2)
        assert saver.query(blocked) == [(1,)]
    assert "again" not in run.result().stderr and len(saver.offsets()) == count


@on("postgresql", "sqlite")
def test_a_retry_before_the_first_statement_repeats_no_earlier_batch(saver):
    saver.query("DROP TABLE saved", "CREATE TABLE saved (at integer, part integer)")
    saver.query("CREATE TABLE counters (id integer, n integer)")
    records = [record("retry" if at == 20 else "") for at in range(60)]
    saver.run(records, per_batch=20, form="--batches")
    assert saver.offsets() == [*range(60)]


@on("postgresql", "sqlite")
@pytest.mark.parametrize(("key", "rows", "status"), [("retry", 100, 0), ("return", 0, 1)])
def test_mistakes_of_a_handler_of_batches(saver, key, rows, status):
    saver.query("DROP TABLE saved", "CREATE TABLE saved (at integer, part integer)")
    saver.query("CREATE TABLE counters (id integer, n integer)")
    records = [record(key if at % 50 == 20 else "") for at in range(100)]
    said = saver.run(records, status, form="--batches").stderr
    assert (len(saver.offsets()), said.count("has read only 21 of the 50")) == (rows, status)


IN_CXX = r"""
#include "saver.h"
#include <cstdio>

int main(int, char **argv)
{
    static std::atomic<bool> stop;
    const char *topics[] = {"t", nullptr};
    saver_options options{};
    options.database = argv[1], options.topics = topics, options.stop = &stop, options.records = 2;
    options.config = krc_config_new();
    options.save = [](saver *s, const struct krc_batch_info *, const krc_record *record, void *) {
        saver_execute(s, "INSERT INTO saved VALUES ($1, $2)",
                      SAVER_VALUES(saver_integer(record->offset), saver_text(record->value)));
        stop = true;
        return SAVER_DONE;
    };
    krc_config_set_log(options.config, [](void *, krc_level, const char *it) { puts(it); }, argv);
    return krc_config_add_log_dir(options.config, ".", nullptr) < 0 ? 2 : saver_run(&options);
}
"""


@on("postgresql")
@pytest.mark.parametrize("libpq", ["", "#undef LIBPQ_HAS_PIPELINING"], ids=["new", "before 14"])
def test_a_program_in_cxx_with_its_own_log(saver, tmp_path, libpq):
    (tmp_path / "main.cc").write_text(IN_CXX)
    (tmp_path / "all.c").write_text(f'#include <libpq-fe.h>\n{libpq}\n#include "saver.c"\n')
    flags = f"-Wall -Wextra -Wpedantic -Werror -I{os.getcwd()}/examples/saver"
    flags += " $(pkg-config --cflags --libs krc libpq)"
    line = f"cc -c all.c {flags} && c++ -std=c++11 main.cc all.o {flags}"
    how = {"cwd": tmp_path, "env": os.environ | with_pkg_config(tmp_path), "text": True}
    subprocess.run(line, shell=True, check=True, **how)
    write_log(tmp_path, [record()] * 3 + [record(value=b"caf\xe9")])
    for status in 0, 1:
        done = subprocess.run(["./a.out", saver.url], capture_output=True, **how)
        assert (done.returncode, done.stderr, saver.offsets()) == (status, "", [0, 1])
    assert "(at offset 3 of t-0)" in done.stdout
