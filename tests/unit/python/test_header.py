"""The package covers the headers, and its guide and its example agree with it."""
import doctest
import os
import re
import shutil
import subprocess
import sys
from pathlib import Path

import pytest

import krc
from krc import _admin_native

HEADER = Path("include/krc.h").read_text()
ADMIN = re.sub(r"/\*.*?\*/", "", Path("include/krc-admin.h").read_text(), flags=re.S)


def snake(name):
    return re.sub("([A-Z])", r"_\1", name).lower()


def test_python_has_all_of_the_admin_header():
    """Except what Python does itself: counting, finding, filtering, names of enums, and logging notes.
    And except what only saves a C program memory or a connection, or gives it a C object."""
    functions = re.findall(r"^KRC_API [^;(]*\b(krc_\w+)\(", ADMIN, re.M)
    assert {name for name in functions if not name.endswith(("_count", "_find", "_name"))} \
        - {"krc_admin_event_next", "krc_group_owner", "krc_committed_put",
           "krc_options_set_filter", "krc_findings_add_offsets", "krc_admin_source",
           "krc_admin_plan_large_migration", "krc_plan_print_json",
           "krc_translation_read", "krc_translation_partitions", "krc_translation_is_directory",
           "krc_admin_translate"} \
        == set(_admin_native.FUNCTIONS)
    for name in ("Member", "Group", "Committed", "Lag", "Migration", "Change", "TransactionalId",
                 "Transaction", "TransactionSummary", "Progress", "Restored",
                 "Comparison", "ArchiveFile", "RestorePoint", "Verified", "Pruned", "Translated",
                 "BackupStatus"):
        body = re.search(rf"^struct krc{snake(name)} {{(.*?)}}", ADMIN, re.S | re.M)[1]
        row = getattr(krc, "AdminProgress" if name == "Progress" else name)
        as_tuples = {"owned", "owned_count", "member_count", "first", "count"}
        assert set(re.findall(r"(\w+)[,;]", body)) - as_tuples <= set(row.__dataclass_fields__)


OPTION_TABLE = Path("tools/admin/option_table.h")


def test_options_name_calls_that_exist():
    calls = set(re.findall(r"\bkrc_\w+", OPTION_TABLE.read_text().split("OPTIONS(X)")[1]))
    declared = re.findall(r"(krc_\w+)\([^;()]*const krc_options \*",
                          Path("include/krc-admin.h").read_text())
    assert calls and calls <= set(declared)


def test_python_has_all_options():
    rows = re.findall(r'^    X\(\w+, "([\w-]+)"', OPTION_TABLE.read_text(), re.M)
    methods = [*vars(krc.Admin).values(), krc.Offsets.from_text, krc.Offsets.to_text, krc.prune,
               krc.list_files, krc.run_backup, krc.check_backup, krc.verify_archive]
    keywords = {name for one in methods for name in getattr(one, "__kwdefaults__", None) or ()}
    assert rows and {name.replace("-", "_") for name in rows} - keywords \
        == {"count_records", "no_json", "stay_connected"}


def test_each_error_has_its_exception():
    assert [(str(kind.code), kind.__doc__.lower()[:-1]) for kind in krc.Error.__subclasses__()] \
        == re.findall(r'X\(KRC_E_\w+, (-\d+), "(.*)"\)', HEADER)


@pytest.mark.parametrize("page", ["docs/consume/python.md", "docs/migrate/programs.md"])
def test_guide(page, tmp_path, monkeypatch):
    with open(page) as file:  # tests/formats/ has the libraries for Arrow's section
        (tmp_path / "guide").write_text(file.read().split("\n## Arrow tables\n")[0])
    (tmp_path / "tests").symlink_to(os.path.abspath("tests"))
    monkeypatch.chdir(tmp_path)
    failed, tried = doctest.testfile("guide", module_relative=False, optionflags=doctest.ELLIPSIS)
    assert tried and not failed


def test_example(source):
    out = subprocess.check_output([sys.executable, "examples/read.py", source["log.dirs"], "txns"])
    assert len(out.splitlines()) == 228


def test_example_with_a_damaged_log(source, tmp_path):
    def status():
        done = subprocess.run([sys.executable, "examples/read.py", tmp_path / "logs", "txns"],
                              capture_output=True, check=False)
        assert done.stderr and b"Traceback" not in done.stderr
        return done.returncode
    shutil.copytree(source["log.dirs"], tmp_path / "logs")
    with open(tmp_path / "logs/txns-0/00000000000000000000.log", "r+b", buffering=0) as log:
        log.truncate(20000)
        assert status() == 3
        log.seek(15000)
        log.write(b"XXXX")
        assert status() == 1
