"""krc watch under tmux, and the structure of krc report's page."""
import json
import os
import re
import resource
import shutil
import signal
import sqlite3
import subprocess
import sys
import tempfile
import time
import traceback
from contextlib import closing, contextmanager
from pathlib import Path

from looking import KRC, PATIENCE, Page, Terminal

LOGS = "tests/data/fixtures/kafka-4.3.1"
EVIL = "</b><script>'\"&\x1b[2J\u202e"
ESCAPED = r"""</b><script>'"&\x1b[2J\xe2\x80\xae"""
NUMBERS = "WITH n(i) AS (SELECT 0 UNION ALL SELECT i + 1 FROM n WHERE i < 4999)"


def same(want, got):
    assert want == got, f"expected\n{want}\ngot\n{got}"


def run(line, status=0, columns="", **how):
    done = subprocess.run([KRC, *line.split()], capture_output=True, timeout=120,
                          env={**os.environ, "LC_ALL": "C", "COLUMNS": str(columns)}, **how)
    assert done.returncode == status, (done.returncode, done.stderr)
    return done


def krc(line, status=0, **how):
    return run(line, status, **how).stdout


def report(flags, status=0):
    return Page(krc(f"report --html - {flags}", status))


def sql(store, script):
    with closing(sqlite3.connect(store)) as db:
        db.executescript(script)


def commit(store, group, offset, topic="txns"):
    row = {"group": group, "topic": topic, "partition": 0, "offset": offset}
    krc(f"offsets import --store {store}", input=json.dumps([row]).encode())


@contextmanager
def broker(mode):
    program = os.environ.get("HOSTILE", "build/release/tests/cli/hostile")
    with subprocess.Popen([program, mode], stdout=subprocess.PIPE, text=True) as process:
        try:
            yield process, process.stdout.readline().strip()
        finally:
            process.kill()


# ---- krc watch

def test_without_a_terminal(_):
    lines = krc(f"watch -d {LOGS} -t txns:1 -t txns-open -t trimmed -t never").decode().split("\n")
    same("""\
GROUP   PARTITION   log start              end   LAG  OPEN  IN/s OUT/s  CATCH-UP
behind  trimmed-0   ##########################    38     0     -     -      lost
billing txns-1      ====######################   179     0     -     -    behind
modern  txns-1      ==========================     0     0     -     - caught up
-       never-0     empty                          -     0     -     -         -
-       txns-open-0 ------------------????????     -    63     -     -         -""",
         "\n".join(lines[3:9]))
    assert re.search(rb"txns +2 +=+#+ +363 +0 +0 +0 +\w+\ntxns-open",
                     krc(f"watch -d {LOGS} --view topics --filter txns --interval-ms 100"))
    krc(f"watch -d {LOGS} -t txns -t nope", 1)
    krc("watch", 2)


def test_a_pipe_gets_whole_names(folder):
    commit(f"{folder}/db", "g" * 99, 5)
    assert re.search(rb"\ng{99} txns-0 +=+#+ +184 .* behind\n",
                     krc(f"watch -d {LOGS} --store {folder}/db"))


def test_numbers_are_not_cut(_):
    for columns, numbers in (19, []), (20, [b"649"]):
        row = krc(f"watch -d {LOGS} -g audit", columns=columns).split(b"\n")[4]
        same(numbers, row.split()[3:])


def test_rates_in_spite_of_a_failure(_):
    done = run(f"watch -d {LOGS} -t txns -t nope --interval-ms 100", 1)
    assert re.search(rb" 184 +0 +0 +0 ", done.stdout)
    same(1, done.stderr.count(b"\n"))


def test_messages_as_json(folder):
    for line in f"watch -d {folder}/none", f"report -d {LOGS} --html {folder}/none/page":
        same("error", json.loads(run(f"{line} --log-format json", 1).stderr)["level"])


def test_no_store_is_created(folder):
    krc(f"watch -d {LOGS} -X offset.store.file={folder}/db")
    same([], os.listdir(folder))


def test_keys_and_sizes(folder):
    with Terminal(folder, height=10) as t:
        t.watch(f"-d {LOGS}")
        t.expect(r"^audit +codec-zstd-0 +━+■+ +649 (.*\n)+.* 1-4/17$")
        for keys, pattern in (
                ("Down", "UP\nbehind"), ("NPage", " 6-9/17"), ("End Down Up", " 13-16/17"),
                ("Home", " 1-4/17"), ("s", "UP\naudit.*\nmanual"), ("r", "UP\n- +txns-segments"),
                ("r Tab", "^billing +2 .* 311 "), ("/ q", "nothing matches"),
                ("BSpace mo Enter", "UP\nmodern.*\n\n"), ("Escape", "^audit"),
                ("Tab", r"\[13 topics\]"), ("Tab", r"\[14 partitions\]")):
            t.press(*keys.split())
            t.expect(pattern)
        for width, pattern in (150, "■ +0 +101 +750 +750 +649 "), (40, r"^audit .*….*■ +649 +\w+$"):
            t.tmux("resize-window", "-x", width, "-y", 30)
            t.expect(pattern)
            t.expect(r"\Akrc watch(.*\n){29}q quit")


def test_colours_and_locales(folder):
    for environment, flag, bar, has_colour in (
            ("", "", "━■", True), ("NO_COLOR=1", "", "━■", False), ("", "--no-color", "━■", False),
            ("LC_ALL=C", "", "=#", True), ("TERM=dumb", "", "━■(.*\n)+status 0", False),
            ("", "--once", "━■(.*\n)+status 0", True)):
        with Terminal(folder) as t:
            t.watch(f"-d {LOGS} -g audit {flag}", environment)
            same(bar.isascii(), t.expect(bar).isascii())
            same(has_colour, "\x1b[3" in t.screen("-e"))


def test_the_terminal_is_restored(folder):
    for end, status in (("q", 0), ("C-c", 0), ("C-\\", 131), (signal.SIGTERM, 0),
                        (signal.SIGHUP, 0), (signal.SIGSEGV, 139), ("C-z", 148)):
        with Terminal(folder) as t:
            modes = t.modes()
            t.watch(f"-d {LOGS} -g audit")
            t.expect("^audit")
            assert t.modes() != modes
            t.press(end) if isinstance(end, str) else os.kill(t.pid(), end)
            t.expect(f"status {status}")
            same(modes, t.modes())
            if end == "C-z":
                t.press("fg; echo again $?", "Enter")
                t.expect("^audit")
                t.press("q")
                t.expect("again 0")
                same(modes, t.modes())


def test_the_terminal_is_restored_from_the_background(folder):
    with Terminal(folder) as t:
        modes = t.modes()
        t.watch(f"-d {LOGS} -g audit")
        t.expect("^q quit")
        os.kill(t.pid(), signal.SIGSTOP)
        t.expect("status 1")
        os.kill(t.pid(), signal.SIGTERM)
        os.kill(t.pid(), signal.SIGCONT)
        end = time.monotonic() + PATIENCE
        while t.modes() != modes:
            assert time.monotonic() < end, t.modes()
            time.sleep(0.05)


def test_a_terminal_that_does_not_block(folder):
    Path(folder, "start.py").write_text(
        "import os, sys; os.set_blocking(0, False); os.execv(sys.argv[1], sys.argv[1:])")
    with Terminal(folder, width=1000) as t:
        t.watch(f"-d {LOGS}", f"{sys.executable} {folder}/start.py")
        t.expect("^- +txns-segments-0")
        t.press("Tab")
        t.expect(r"\[5 groups\]")


def test_a_first_failure_ends_it(folder):
    with Terminal(folder) as t:
        modes = t.modes()
        t.watch(f"-d {LOGS} -g biling")
        t.expect('^krc: .*the nearest is "billing"\nstatus 1')
        same(modes, t.modes())


def test_a_broker_that_hangs(folder):
    with broker("orders") as (process, address), Terminal(folder) as t:
        t.watch(f"-b {address} --interval-ms 100 -X default.api.timeout.ms=600000")
        t.expect("^g +t-0")
        process.send_signal(signal.SIGSTOP)
        t.expect(r"STALE: \d+ s old(.*\n)+g +t-0")
        t.press("Tab")
        t.expect(r"\[1 group\]")
        t.press("q")
        t.expect("status 0")


def test_a_store_that_goes_and_comes(folder):
    commit(f"{folder}/a", "日本語", 5)
    commit(f"{folder}/b", "日本語", 100)
    os.symlink("a", f"{folder}/db")
    with Terminal(folder) as t:
        t.watch(f"--store {folder}/db --interval-ms 100")
        t.expect("^GROUP  PARTITION.*\n日本語 txns-0 +at 5 ")
        os.remove(f"{folder}/db")
        t.expect("STALE.*\n.*\nno offset store(.*\n)+.* at 5 ")
        os.symlink("b", f"{folder}/db")
        t.expect("UTC\n.*\n\n.*\n.* at 100 +- +- +- +[1-9]")


# ---- krc report

def test_page_of_a_folder(_):
    page = report(f"-d {LOGS}")
    same(["groups", "topics", "transactions", "resets", "partitions"], [*page.sections])
    same({"Partitions": "14", "Lag": "1,182", "Open": "63", "Lost or skipped": "45"}, page.tiles)
    same(["trimmed-0 behind 52 7 90 90 38 0 lost", "codec-zstd-0 audit 0 101 750 750 649 0 behind"],
         page.rows("partitions")[:2])
    same(["width:100%", "width:13.47%", "width:86.53%"],
         [part.get("style") for part in page.sections["partitions"].iter("i")][:3])
    assert "billing 2 401 311 0 behind" in page.rows("groups")
    assert page.rows("resets")[0].endswith("below the log start at the next read 7 – 45")
    assert all(path.get("d") for path in page.root.iter("path"))
    for text in ("txns-1 15 committed, 11 aborted",
                 "txns-open-tx-0 open since 2026-11-29 18:08:52, from offset 136; blocks"):
        assert text in page.text("transactions"), text


def test_page_of_a_replay(folder):
    replay, store = f"replay -d {LOGS} -t trimmed --to {folder}", f"{folder}/krc.db"
    krc(f"{replay} -o 7 --until 60", 3)
    sql(store, "DROP TABLE throughput")  # as an older krc has left it
    same(["resets", "accounts"], [*report(f"--store {store}").sections])
    krc(replay, 3)
    page = report(f"--store {store}")
    same("trimmed-0 default 7 90 38 0 0 0 45 0", page.rows("accounts")[0])
    assert page.rows("resets")[0].endswith(" 7 52 45") and ": 30 records" in page.text("throughput")
    sql(store, "DELETE FROM throughput;"
               "INSERT INTO throughput VALUES (0, 60000, 6000), (90000, 120000, 12000)")
    page = report(f"--store {store}")
    assert "400 200 0 00:00:00 00:00:30" in page.text("throughput")
    assert {"1,75", "70,100", "119,0"} <= {*page.root.find(".//polyline").get("points").split()}
    sql(store, "UPDATE throughput SET to_ms = -1")
    krc(f"report --html - --store {store}", 1)


def test_hostile_names(folder):
    commit(f"{folder}/db", EVIL, 5)
    commit(f"{folder}/db", EVIL, 500)
    sql(f"{folder}/db", "UPDATE resets SET reason = group_id, topic = group_id")
    page = report(f"--store {folder}/db -d {LOGS}")
    same(f"txns-0 {ESCAPED} 0 500 189 189 – 0 past end", page.rows("partitions")[0])
    same(3, page.rows("resets")[-1].count(ESCAPED))
    assert not re.search(b"[^ -~\n]", krc(f"watch --store {folder}/db"))
    with broker("texts") as (_, address):
        assert r"\x1b" in report(f"-b {address}").text("transactions")


def test_the_page_is_bounded(folder):
    commit(f"{folder}/db", "g", 5)
    name = f"i || '{'&' * 300}', 'txns', 0"
    sql(f"{folder}/db", f"""DELETE FROM resets;
        {NUMBERS} INSERT INTO offsets SELECT {name}, 1, 999, NULL, '', NULL, 0 FROM n;
        {NUMBERS} INSERT INTO histories SELECT {name}, 1, NULL, 0, i, 0, 0, 0, 0, i, 0 FROM n;
        {NUMBERS} INSERT INTO resets SELECT i, i, {name}, 1, 0, i, 0, i, '' FROM n""")
    page = report(f"--store {folder}/db -d {LOGS}")
    assert len(page.data) < 1_500_000, len(page.data)
    for section, text in (("partitions", "200 of 5,001"), ("groups", "200 of 5,001"),
                          ("accounts", "100 of 5,001"), ("resets", "100 of 5,000")):
        assert f"{text} are shown" in page.text(section), section
    assert page.rows("accounts")[0].endswith(" 4,999 0")
    same("12,497,500", page.tiles["Lost or skipped"])
    same("0", report(f"--store {folder}/db -g g").tiles["Lost or skipped"])


def test_an_incomplete_page_says_so(folder):
    for name in "txns-0", "txns-1":
        shutil.copytree(f"{LOGS}/{name}", f"{folder}/{name}")
    with open(f"{folder}/txns-0/{0:020}.log", "r+b") as log:
        log.write(b"X" * 30)
    page = report(f"-d {folder}", 1)
    assert re.match("This report is incomplete.*txns-0", page.text("notes"))
    assert "txns-1 15 committed" in page.text("transactions")


def test_what_is_missing_is_named(folder):
    commit(f"{folder}/db", "g", 5, "gone")
    assert "nope" in report(f"--store {folder}/db -t nope", 1).text("notes")
    page = report(f"--store {folder}/db -d {LOGS}")
    same(["gone-0 g – 5 – – – – no log"], page.rows("partitions"))
    assert "1 row without a log" in page.text("notes") and b"need the logs" not in page.data
    shutil.copytree(LOGS, f"{folder}/logs", ignore=shutil.ignore_patterns("txns-open-0"))
    Path(folder, "logs/.kafka_cleanshutdown").touch()
    assert re.search("incomplete.*txns-open-0", report(f"-d {folder}/logs", 1).text("notes"))


def test_a_note_is_not_repeated_for_each_group(folder):
    shutil.copytree(LOGS, f"{folder}/logs")
    with open(f"{folder}/logs/txns-0/{0:020}.log", "r+b") as log:
        log.write(b"X" * 30)
    same(1, run(f"watch -d {folder}/logs", 1).stderr.count(b"\n"))


def test_a_table_without_end(folder):
    commit(f"{folder}/db", "g", 5)
    sql(f"{folder}/db", """
        CREATE VIEW v AS WITH n(i) AS (SELECT 0 UNION ALL SELECT i + 1 FROM n)
            SELECT i AS rowid, i AS from_ms, i AS to_ms, i AS records FROM n;
        CREATE VIRTUAL TABLE throughput USING fts5(from_ms, to_ms, records, content=v)""")
    assert "throughput" not in report(f"--store {folder}/db").sections
    sql(f"{folder}/db", "DROP TABLE resets; ALTER TABLE throughput RENAME TO resets")
    assert b"resets" in run(f"watch --store {folder}/db", 1).stderr


def test_data_is_not_replaced(folder):
    commit(f"{folder}/db", "g", 5)
    shutil.copy(f"{LOGS}/txns-0/{0:020}.log", f"{folder}/log")
    for name in "db", f"db --store {folder}/db", "db-wal", "db-shm", "log":
        krc(f"report -d {LOGS} --html {folder}/{name}", 2)
    krc(f"report -d {LOGS} --html {folder}/db-page")


def test_the_file_is_replaced_as_a_whole(folder):
    def small_disk():
        signal.signal(signal.SIGXFSZ, signal.SIG_IGN)
        resource.setrlimit(resource.RLIMIT_FSIZE, (5000, 5000))
    path = Path(folder, "page")
    path.write_text("old")
    path.chmod(0o640)
    krc(f"report -d {LOGS} --html {path}", 1, preexec_fn=small_disk)
    same((["page"], "old"), (os.listdir(folder), path.read_text()))
    krc(f"report -d {LOGS} --html {path}")
    Page(path.read_bytes())
    same((["page"], 0o640), (os.listdir(folder), path.stat().st_mode & 0o777))
    for flags in "", f"--html {folder}", "--html /dev/stdout":
        krc(f"report -d {LOGS} {flags}", 2)


def passes(name):
    try:
        with tempfile.TemporaryDirectory() as folder:
            globals()[name](folder)
        return True
    except Exception:
        traceback.print_exc()
        return False


results = [*map(passes, sys.argv[1:] or [name for name in dir() if name.startswith("test_")])]
print(f"tests/cli/views.sh: {results.count(True)} passed, {results.count(False)} failed")
sys.exit(not all(results))
