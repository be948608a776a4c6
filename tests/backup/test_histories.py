"""Commands keep to a backup's oldest history, and warn if another one gives a different offset."""

import itertools
import json

import pytest
from model import NOW_MS
from scene import Scene, krc

PLACE = "t", 0


@pytest.fixture(scope="module")
def twice(tmp_path_factory):
    """The topic was restored once: its second history has the same records without the markers."""
    with Scene(tmp_path_factory.mktemp("twice")) as s:
        for producer in 7, 0:
            if s.cluster.topics:
                s.cluster.delete("t")
            s.cluster.create("t")
            s.cluster.values = itertools.count()
            for i in range(6):
                s.cluster.produce(PLACE, "abcde", producer=producer, time=NOW_MS + i)
                s.cluster.end_transaction(7)
            s.cluster.commit(PLACE, 20)
            export = krc("offsets", "export", "-b", s.source.address, "-gg", "-J", status=0)
            (s.folder / ("old" if producer else "new")).write_text(export.stdout)
            s.back_up(status=None)
        s.target.tell("identify", "other")
        s.restore("--no-groups", status=0)
        krc("offsets", "import", "--store", s.folder / "db", "-", input="g,t,0,20\n", status=0)
        yield s


def doubts(done):
    lines = map(json.loads, done.stderr.splitlines())
    return [line["message"] for line in lines if line.get("finding") == "offset-unsafe"]


def translate(s, text, *more, sides=(), status=0):
    sides = sides or ("-d", s.archive, "--to-bootstrap-server", s.target.address)
    words = "offsets", "translate", "--from-file", "-", "--log-format", "json"
    done = krc(*words, *sides, *more, input=text, status=status)
    return done.stdout.strip(), doubts(done)


def test_a_translation_names_the_other_answer(twice):
    result, (doubt,) = translate(twice, "t,0,20", status=3)
    assert result == "t,0,17" and "turns it into 20" in doubt and "archive.history=2" in doubt
    assert translate(twice, "t,0,20", "-Xarchive.history=2") == ("t,0,20", [])
    assert translate(twice, "t,0,20", "-Xarchive.history=1") == ("t,0,17", [])


def test_no_other_history_has_another_answer(twice):
    assert translate(twice, "t,0,3") == ("t,0,3", [])
    assert translate(twice, "t,0,33") == ("t,0,28", [])


def test_a_topic_id_identifies_the_history(twice):
    assert translate(twice, (twice.folder / "old").read_text())[1] == []
    _, said = translate(twice, (twice.folder / "new").read_text(), status=3)
    assert sum("archive.history=2" in doubt for doubt in said) == 1


def test_the_backup_as_the_target(twice, tmp_path):
    sides = "-b", twice.target.address, "--to-log-dir", twice.archive
    result, (doubt,) = translate(twice, "t,0,20", sides=sides, status=3)
    assert result == "t,0,24" and "archive.history=2 in the target" in doubt
    (tmp_path / "p").write_text("archive.history=2\n")
    sides += "--to-command-config", tmp_path / "p"
    assert translate(twice, "t,0,20", sides=sides) == ("t,0,20", [])


def test_a_migration_commits_only_if_the_history_is_chosen(twice, tmp_path):
    def migrate(*more, status=3):
        source = "-gg", "--store", twice.folder / "db", "-d", twice.archive
        target = "--to-bootstrap-server", twice.target.address, "--to-store", tmp_path / "to"
        done = krc("offsets", "migrate", *source, *target, "-J", "--execute", *more, status=status)
        assert ("archive.history=2" in done.stderr) == (status == 3)
        return [json.loads(done.stdout)[name] for name in ("toOffset", "committed")]

    first = "--report", tmp_path / "1"
    assert migrate(*first) == [17, False]
    assert migrate(*first, "--force") == migrate(*first) == [17, True]
    assert migrate("--report", tmp_path / "2", "-Xarchive.history=2", status=0) == [20, True]


@pytest.mark.parametrize(
    ("line", "warnings"),
    [
        (f"offsets at @{NOW_MS + 3}", 1),
        (f"offsets at @{NOW_MS}", 0),
        ("offsets at", 1),
        ("offsets lag STORE", 1),
        ("offsets list STORE", 1),
        ("offsets reset STORE --to-offset 9", 0),
        ("offsets reset STORE --to-earliest", 0),
        ("topics", 1),
        ("txns", 1),
        ("read -q -o 20 -c 1", 1),
        ("read -q -c 30", 1),
        ("read -q", 1),
    ],
)
def test_other_commands(twice, line, warnings):
    words = *line.replace("STORE", f"-gg --store {twice.folder}/db").split(), "-tt", "-d"
    is_result = words[0] in ("read", "txns") or words[1] == "at"
    default = krc(*words, twice.archive, status=3 if is_result and warnings else 0)
    chosen = krc(*words, twice.archive, "-Xarchive.history=1", status=0)
    assert default.stderr.count("archive.history=2") == warnings
    assert default.stdout == chosen.stdout and "archive.history" not in chosen.stderr


@pytest.mark.parametrize("target", ["--to-latest", "--shift-by=99"])
def test_a_reset_needs_one_answer(twice, target):
    reset = "offsets", "reset", "-gg", "--store", twice.folder / "db", "-tt", target, "-d"
    assert "archive.history=2" in krc(*reset, twice.archive, status=1).stderr
    krc(*reset, twice.archive, "-Xarchive.history=1", status=0)


def test_a_truncated_log(s):
    s.cluster.produce(("a", 0), "klm")
    s.back_up()
    s.cluster.truncate(("a", 0), 2)
    s.cluster.produce(("a", 0))
    s.back_up(status=None)
    said = krc("offsets", "at", "-d", s.archive, "-ta", status=3).stderr
    assert said.count("archive.history=2") == 1 and "a-0" in said
