"""Damages, removes, lengthens, truncates or swaps any one file of an archive.  Every reader
then gives the answer that it gave before, or names the file and does not exit with 0.

SEED and ROUNDS in the environment choose other and more cases.
"""

import os
import random
import re
import shutil

import pytest
from archived import (
    BACKUPS,
    FORMATS,
    PLACES,
    TXNS,
    files_of,
    in_c,
    make_archive,
    put,
    run,
    store_with,
)
from logs import contents, krc

SEED, ROUNDS = os.environ.get("SEED", "1"), int(os.environ.get("ROUNDS", "5"))
TOPIC = "harmed.txns"


@pytest.fixture(scope="module")
def source(cluster, tmp_path_factory):
    """The flags for a topic with transactions and a group, and an intact copy of it."""
    servers, copy = ["-b", cluster.bootstrap], tmp_path_factory.mktemp("intact")
    for until in (40, 80, 120, 1000):
        krc("restore", *TXNS, *servers, "--topic-prefix", "harmed.", "--until", until, "--execute")
    cluster.helper("commit", "harmed", TOPIC, 0, 55)
    krc("replay", *servers, "-t", TOPIC, "--to", copy, "--format", "segment")
    return [*servers, "-t", TOPIC], copy


def harm(dice, files):
    """The new contents of one file, or of two that are swapped.  Each kind of file is as likely."""
    kinds = {}
    for name in sorted(files):
        kinds.setdefault(name[:6], []).append(name)
    kind = dice.choice([*kinds.values(), *[kinds[TOPIC[:6]]] * 3])
    name = dice.choice(kind)
    other, data = dice.choice(kind if len(kind) > 1 else sorted(files)), files[name]
    at = dice.choice([i for i, byte in enumerate(data) if byte] or [0])
    flipped = bytes(byte ^ 1 << dice.randrange(8) for byte in data[at : at + 1])
    return dice.choice(
        [
            {name: data[:at] + flipped + data[at + 1 :]},
            {name: data[:at] + bytes(len(data) - at)},
            {name: data[:at]},
            {name: None},
            {name: data + dice.choice([data, dice.randbytes(9)])},
            {name: files[other], other: data},
        ]
    )


def readers(path, intact, cluster, work):
    """Each returns its run, whose output must not change."""
    ours, group = ["-d", path, "-J"], store_with(work / "group.db", TOPIC, 55)

    def replay():
        shutil.rmtree(work / "copy", ignore_errors=True)
        done = run("replay", "-d", path, "--to", work / "copy")
        done.stdout = b"".join(sorted(contents(work / "copy").values()))
        return done

    def migrate():
        done = run(
            "offsets", "migrate", *ours, *group, "--to-log-dir", intact, "--to-store", work / "no"
        )
        done.stderr += done.stdout
        done.stdout = b"".join(re.findall(rb'"toOffset":\d+', done.stdout))
        return done

    return {
        "read": lambda: run("read", *ours),
        "a few": lambda: run("read", *ours, "-o", 50, "-c", 3),
        "C": lambda: in_c(path),
        "replay": replay,
        "compare": lambda: run("compare", *ours, "--to-log-dir", intact),
        "migrate": migrate,
        "restore": lambda: run("restore", *ours, "-b", cluster.bootstrap, "--topic-prefix", "no."),
    }


def is_named(done, names):
    """A commit is named by its number or by its files, and a manifest's row by the manifest."""
    text = (done.stdout + done.stderr).decode(errors="replace")
    return any(name in text or ("/commits/" in name and " lacks " in text) for name in names)


@pytest.mark.parametrize("place", PLACES)
@pytest.mark.parametrize("format", FORMATS)
def test_any_one_file(minio, cluster, source, tmp_path, monkeypatch, format, place):
    monkeypatch.setenv("AWS_ENDPOINT_URL", minio.url)
    flags = [*source[0], *FORMATS[format].split(), *["--with-groups"] * (format == "segment")]
    path = make_archive(minio, tmp_path / "archive", place, *flags, "--rotate", 1)
    files, dice = files_of(path), random.Random(f"{SEED} {format} {place}")
    ways = readers(path, source[1], cluster, tmp_path) if format in BACKUPS else {}
    right = {way: read() for way, read in ways.items()}
    assert all(done.returncode == 0 and done.stdout for done in right.values()), right
    krc("verify", "-d", path)
    for number in range(ROUNDS * (3 if format == "segment" else 1)):
        changes = harm(dice, files)
        put(path, changes)
        verified = run("verify", "-d", path)
        case = number, {name: data and len(data) for name, data in changes.items()}
        assert verified.returncode == 0 or is_named(verified, changes), (case, verified)
        for name, data in changes.items():
            if name.startswith((TOPIC, "krc-topics")) and not (data or b"").startswith(files[name]):
                assert verified.returncode in (1, 3), case
        for way, read in ways.items():
            done = read()
            if done.returncode == 0 or verified.returncode == 0:
                assert (done.returncode, done.stdout) == (0, right[way].stdout), (
                    case,
                    way,
                    done.stderr,
                )
            else:
                assert done.returncode in (1, 3) and is_named(done, changes), (
                    case,
                    way,
                    done.stderr,
                )
        put(path, {name: files[name] for name in changes})


def test_a_commit_of_another_partition(minio, tmp_path, monkeypatch):
    monkeypatch.setenv("AWS_ENDPOINT_URL", minio.url)
    path = make_archive(minio, tmp_path / "archive", "bucket", *TXNS)
    files = files_of(path)
    one, other = (min(name for name in files if f"/commits/txns-{p}/" in name) for p in (0, 1))
    put(path, {one: files[other], other: files[one]})
    for done in run("verify", "-d", path), run("replay", *TXNS, "--to", path):
        assert done.returncode == 1 and is_named(done, [one, other]), done
