"""The C compiler and the headers' own text judge what docs/generate/bindings.py has written."""

import ctypes
import re
import subprocess
from pathlib import Path

import krc
from krc import _admin_native, _native

HEADERS = "".join(path.read_text() for path in Path("include").glob("*.h"))
ENUMS = {
    "KIND_": krc.Kind,
    "EVENT_": krc.EventType,
    "": krc.OffsetRange,
    "CHANGE_": krc.ChangeStatus,
    "VERDICT_": krc.Verdict,
    "PRESENCE_": krc.Presence,
    "TRANSACTION_": krc.TransactionState,
}


def claims():
    for name, value in (vars(_native) | vars(_admin_native)).items():
        if name == "UNTIL_EPOCH":
            yield f"KRC_UNTIL_TIME(5) == {krc.until_time(5)}"
        elif name.isupper() and isinstance(value, int):
            yield f"KRC_{name} == {value}"
        elif ctypes.Structure in getattr(value, "__bases__", ()):
            struct = "struct krc" + re.sub("([A-Z])", r"_\1", name).lower()
            yield f"sizeof({struct}) == {ctypes.sizeof(value)}"
            for member, _ in value._fields_:
                yield f"offsetof({struct}, {member}) == {getattr(value, member).offset}"
                yield f"sizeof((({struct} *)0)->{member}) == {getattr(value, member).size}"
    for prefix, kind in ENUMS.items():
        yield from (f"KRC_{prefix}{one.name} == {one.value}" for one in kind)


def size_claims():
    """Compares the size of each function's result and parameters with that of its declaration."""
    for name, types in (_native.FUNCTIONS | _admin_native.FUNCTIONS).items():
        result, parameters = re.search(
            rf"^KRC_API ([^;(]*)\b{name}\(([^)]*)\)", HEADERS, re.M
        ).groups()
        parameters = [] if parameters == "void" else parameters.split(",")
        for declaration, kind in zip([f"{result} result", *parameters], types, strict=True):
            if kind is None:
                assert declaration.split() == ["void", "result"], name
            else:
                yield f"sizeof(struct {{ {declaration}; }}) == {ctypes.sizeof(kind)}"


def test_the_compiler_agrees():
    program = "#include <krc-admin.h>\n#include <krc-bindings.h>\n"
    program += "".join(f"static_assert({claim});\n" for claim in (*claims(), *size_claims()))
    assert program.count("offsetof") > 100
    command = "cc -std=c23 -Iinclude -fsyntax-only -xc -".split()
    subprocess.run(command, input=program.encode(), check=True)
