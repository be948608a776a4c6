"""What the offset tools tell a person: in a terminal, after an import, and about two clusters."""

import subprocess

import pytest
from logs import BUILD, TIME, Record, krc, krc_on_terminal, write_log
from scripted import Scripted

RECORDS = [Record(b"r%d" % i, None, TIME + 1000 * i) for i in range(100)]


def test_partitions_that_need_attention_come_last(tmp_path):
    for p in range(10):
        records = [Record(b"%d-%d" % (p, i), None, TIME + 1000 * i) for i in range(100)]
        write_log(tmp_path / "old", records, f"orders-{p}")
        copied = {3: records[:70] + records[80:], 6: records[:20]}.get(p, records)
        write_log(tmp_path / "new", copied, f"orders-{p}")
    source = "-d", tmp_path / "old", "--store", tmp_path / "old.db"
    krc("offsets", "import", *source, input="".join(f"orders,{p},50\n" for p in range(10)).encode())
    migrate = "offsets", "migrate", *source, "--to-log-dir", tmp_path / "new"
    migrate += "--to-store", tmp_path / "new.db"

    lines = krc_on_terminal(*migrate, size=(24, 80), stderr=subprocess.DEVNULL).splitlines()
    assert [line.split()[1] for line in lines[1:11]] == list("0124578936")
    assert [line.split()[0] for line in lines[11:] if line[:1].strip()] == ["orders-3", "orders-6"]
    assert max(map(len, lines)) <= 80 and len(lines) <= 21

    piped = krc(*migrate, status=3, text=True)
    assert [line.split()[1] for line in piped.stdout.splitlines()] == ["PARTITION", *"0123456789"]
    assert "2 of 10 offsets need attention: orders-3, orders-6\n" in piped.stderr


@pytest.mark.parametrize("right", ["Read", "Describe"])
@pytest.mark.parametrize("side", ["source", "target"])
@pytest.mark.parametrize("verb", ["compare", "offsets migrate -g g"])
def test_a_refusal_names_its_side(verb, side, right):
    program = BUILD / "tests/backup/cluster"
    with Scripted(program) as source, Scripted(program) as target:
        for name, brokers in ("source", source), ("target", target):
            for line in f"identify {name}", "create t 1", "produce t 0 0 1000 k a b c":
                brokers.tell(line)
        source.tell("commit t 0 1")
        (source if side == "source" else target).tell("deny", right, "t")
        sides = "-b", source.address, "--to-bootstrap-server", target.address
        done = krc(*verb.split(), "-t", "t", *sides, status=None, text=True)
    said = done.stdout + done.stderr
    assert done.returncode != 0 and f"in the {side}: " in said, said
    assert f"in the {'target' if side == 'source' else 'source'}: " not in said


def test_an_import_says_what_it_did_and_how_to_undo_it(tmp_path):
    for p in 0, 1:
        write_log(tmp_path / "logs", RECORDS, f"t-{p}")
    place = "-d", tmp_path / "logs", "--store", tmp_path / "krc.db", "-g", "g"

    def run(verb, *flags, text=""):
        return krc("offsets", verb, *place, *flags, input=text, text=True)

    assert "2 offsets are new" in run("import", text="t,0,10\nt,1,50").stderr
    before = run("export").stdout
    assert "committed" not in run("import", "--dry-run", text="t,0,100").stderr
    done = run("import", text="t,0,100\nt,1,45")
    assert "2 offsets: consumers skip up to 90 records, and read up to 5 again" in done.stderr
    assert "import the table again without its column NEW-OFFSET" in done.stderr
    run("import", text="\n".join(line.rsplit(None, 1)[0] for line in done.stdout.splitlines()))
    assert run("export").stdout == before

    run("reset", *run("import", text="t,1,60").stderr.partition("-g g ")[2].split())
    assert run("export").stdout == before


def test_a_pattern_is_no_group(tmp_path):
    krc("offsets", "import", "--store", tmp_path / "krc.db", input=b"app,t,0,5")
    words = "--store", tmp_path / "krc.db", "-t", "t:0", "--to-offset", 1, "--execute"
    refused = krc("offsets", "reset", "-g", "^app-.*", *words, text=True, status=1)
    assert "not a pattern" in refused.stderr
    assert "not a pattern" not in krc("offsets", "reset", "-g", "app", *words, text=True).stderr
    assert "--strict" not in krc("offsets", "import", "--help", text=True).stdout
