"""The package agrees with the headers, and its guide and its example with the package."""
import ctypes
import doctest
import os
import re
import shutil
import subprocess
import sys
from pathlib import Path

import pytest

import krc
from krc import _admin_native, _native

HEADER = Path("include/krc.h").read_text() + Path("include/krc-bindings.h").read_text()
ADMIN = re.sub(r"/\*.*?\*/", "", Path("include/krc-admin.h").read_text(), flags=re.S)
ENUMS = {"range": ("", krc.OffsetRange), "change_status": ("CHANGE_", krc.ChangeStatus),
         "verdict": ("VERDICT_", krc.Verdict),
         "presence": ("PRESENCE_", krc.Presence),
         "transaction_state": ("TRANSACTION_", krc.TransactionState)}


def snake(name):
    return re.sub("([A-Z])", r"_\1", name).lower()


def claims():
    for kind in ctypes.Structure.__subclasses__():
        if kind.__module__ in (_native.__name__, _admin_native.__name__):
            struct = "struct krc" + snake(kind.__name__)
            yield f"sizeof({struct}) == {ctypes.sizeof(kind)}"
            for name, _ in kind._fields_:
                yield f"offsetof({struct}, {name}) == {getattr(kind, name).offset}"
                yield f"sizeof((({struct} *)0)->{name}) == {getattr(kind, name).size}"
    for name in ("EARLIEST", "LATEST", "STORED", "NO_END", "PRESENT_END"):
        yield f"KRC_{name} == {getattr(krc, name)}"
    yield f"KRC_UNTIL_TIME(5) == {krc.until_time(5)}"
    for name, value in (vars(_native) | vars(_admin_native)).items():
        if name.isupper() and isinstance(value, int):
            yield f"KRC_{name} == {value}"
    for prefix, kind in ENUMS.values():
        yield from (f"KRC_{prefix}{one.name} == {one.value}" for one in kind)


def test_structs_and_constants():
    program = "#include <krc-admin.h>\n#include <krc-bindings.h>\n"
    program += "".join(f'_Static_assert({c}, "{c}");\n' for c in claims())
    subprocess.run("cc -Iinclude -fsyntax-only -xc -".split(), input=program.encode(), check=True)


def size_of(declaration):
    if "*" in declaration or "size_t" in declaration:
        return ctypes.sizeof(ctypes.c_void_p)
    return 8 if "int64_t" in declaration else 1 if "bool " in declaration else 4


def test_parameters():
    for name, (_, *parameters) in (_native.FUNCTIONS | _admin_native.FUNCTIONS).items():
        declared = re.search(rf"^KRC_API [^;(]*\b{name}\(([^)]*)\)", HEADER + ADMIN, re.M)[1]
        declared = declared.split(",")
        assert [*map(ctypes.sizeof, parameters)] == [size_of(d) for d in declared if d != "void"]


def test_results():
    for name, (result, *_) in _admin_native.FUNCTIONS.items():
        declared = re.search(rf"^KRC_API ([^;(]*)\b{name}\(", ADMIN, re.M)[1].strip()
        if row := re.fullmatch(r"const (?:struct krc(\w+)|krc(_error)) \*", declared):
            assert snake(result._type_.__name__) == (row[1] or row[2])
        else:
            assert result is {"void": None, "int": ctypes.c_int, "bool": ctypes.c_bool,
                              "int64_t": ctypes.c_int64, "size_t": ctypes.c_size_t,
                              "const char *": ctypes.c_char_p}.get(declared, ctypes.c_void_p)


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
    for name, (prefix, kind) in ENUMS.items():
        values = re.findall(r"KRC_(\w+)", re.search(rf"enum krc_{name} {{(.*?)}}", ADMIN, re.S)[1])
        assert set(values) - {"RANGE_UNKNOWN"} == {prefix + one.name for one in kind}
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


def test_every_error_and_event():
    assert [(kind.value, kind.name) for kind in krc.Kind] \
        == [*enumerate(re.findall(r"X\(KRC_KIND_(\w+)", HEADER))]
    assert [(str(kind.code), kind.__doc__.lower()[:-1]) for kind in krc.Error.__subclasses__()] \
        == re.findall(r'X\(KRC_E_\w+, (-\d+), "(.*)"\)', HEADER)
    assert [(event.value, event.name) for event in krc.EventType] \
        == [*enumerate(re.findall(r"X\(KRC_EVENT_(\w+)", HEADER))]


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
