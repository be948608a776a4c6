"""A real shell splits each suggested command into exactly the names that krc means."""

import os
import random
import subprocess

import pytest
from krc.sql._refusals import selection
from logs import BUILD

PIECES = " ", "'", '"', "$HOME", "`id`", "\\", "*", ";", "&", "|", "(", "#", "~", "{a,b}", "é", "%s"
NAMES = ["billing team", "orders$Listener", "-e x", "a\tb"] + [
    "a" + "".join(random.Random(seed).choices(PIECES, k=5)) for seed in range(12)
]


def said(*arguments, rows=""):
    command = BUILD / "krc", *arguments
    return subprocess.run(command, input=rows, capture_output=True, text=True, check=False).stderr


def split(text, before="", after="\n"):
    """Returns the words between two phrases, as a shell passes them to a command."""
    assert before in text
    words = (text.partition(before)[2] if before else text).partition(after)[0]
    printed = subprocess.check_output(["sh", "-c", f"printf '%s\\0' {words}"])
    return os.fsdecode(printed).split("\0")[:-1]


def group_flag(name):
    return ["-g" + name] if name.startswith("-") else ["-g", name]


@pytest.mark.parametrize("name", NAMES)
def test_the_undo_of_an_import_moves_the_same_group(tmp_path, name):
    store = "--store", tmp_path / "krc.db"
    said("offsets", "import", *store, "-g", name, rows="t,0,5\n")
    text = said("offsets", "import", *store, "-g", name, rows="t,0,9\n")
    words = split(text, "run krc offsets reset with ")
    assert words == [*group_flag(name), "-t", "t:0", "--to-offset", "5", "--execute"]
    said("offsets", "reset", *store, *words)
    assert "--to-offset 5" in said("offsets", "import", *store, "-g", name, rows="t,0,9\n")


@pytest.mark.parametrize("name", NAMES)
def test_a_forgotten_flag(name):
    assert split(said("offsets", "lag", "--", name), "did you mean ", "? (see") == group_flag(name)


def test_a_time_with_a_blank():
    text = said("read", "--from", "2026-01-31 12:00")
    assert split(text, "; use ", " instead") == ["-o", "@2026-01-31 12:00"]


@pytest.mark.parametrize("name", NAMES)
def test_the_conversion_of_a_keystore(tmp_path, name):
    (path := tmp_path / name).write_bytes(b"\xce" * 16)
    text = said("topics", "-b", "127.0.0.1:1", "-X", "security.protocol=SSL",
                "-X", f"ssl.truststore.location={path}")
    words = split(text, "-importkeystore ", " -deststoretype")
    assert words == ["-srckeystore", str(path), "-destkeystore", f"{path}.p12"]


@pytest.mark.parametrize("name", NAMES)
def test_the_refusals_of_a_service(name):
    assert split(selection(name, "-t")) == [*group_flag(name), "-t-t"]
