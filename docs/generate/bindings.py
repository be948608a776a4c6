"""Writes the declarations of the public headers for Python's ctypes: bindings.py DIR.

DIR gets _native.py, for krc.h and krc-bindings.h, and _admin_native.py.  They declare what the
package uses, so that importing it costs no more than it must:

    lib.krc_open        the function krc_open
    native.LogOffsets   struct krc_log_offsets
    native.NoteFn       the callback krc_note_fn
    native.NOT_ASKED    the constant KRC_NOT_ASKED

Types are written by their names, never by their sizes here, so the modules fit every platform.
"""

import re
import sys
import textwrap
from pathlib import Path

from clang.cindex import Cursor, CursorKind, Diagnostic, Index, Type, TypeKind
from headers import HEADERS

PACKAGE, WIDTH = Path("python/krc"), 100
CORE, ADMIN = "_native", "_admin_native"
SCALARS = {"_Bool": "c_bool", "size_t": "c_size_t",
           **{name: f"c_{name}" for name in ("bool", "char", "int", "double")},
           **{f"{sign}int{bits}_t": f"c_{sign}int{bits}"
              for sign in ("", "u") for bits in (8, 16, 32, 64)}}
# libclang evaluates no macros, so these become the constants of an enum.
MACROS = {"NO_END": "KRC_NO_END", "PRESENT_END": "KRC_PRESENT_END",
          "UNTIL_EPOCH": "KRC_UNTIL_TIME(0)"}
# The enums that the package exports: the class, what the names lose in front, and the summary.
ENUMS = {
    "krc_event_type": ("EventType(enum.Enum)", "EVENT_", "The type of an event."),
    "krc_kind": ("Kind(enum.Enum)", "KIND_", "The cause of an error, or the subject of a note."),
    "krc_finding_severity":
        ("FindingSeverity(enum.IntEnum)", "FINDING_", "How much a finding matters."),
    "krc_outcome": ("Outcome(enum.IntEnum)", "OUTCOME_",
                    "A verdict.  The values are the command's exit statuses."),
    "krc_range": ("OffsetRange(enum.Enum)", "", "An offset, compared with its log."),
    "krc_change_status":
        ("ChangeStatus(enum.Enum)", "CHANGE_", "The status of a change in a plan."),
    "krc_verdict": ("Verdict(enum.Enum)", "VERDICT_",
                    "How certain the offset in the target of a migration is."),
    "krc_presence":
        ("Presence(enum.Enum)", "PRESENCE_", "Whether a committed file is in its archive."),
    "krc_transaction_state": ("TransactionState(enum.Enum)", "TRANSACTION_",
                              "Whether a transaction has ended, and how."),
}
NONE_IN_PYTHON = "KRC_RANGE_UNKNOWN"


def class_name(cursor: Cursor) -> str:
    return cursor.spelling.removeprefix("krc_").title().replace("_", "")


def wrapped(start: str, items: list[str], end: str) -> str:
    """Breaks lines only between the items, and aligns them."""
    text = ", ".join(item.replace(" ", "\0") for item in items) + end
    return textwrap.fill(text, WIDTH, initial_indent=start, subsequent_indent=" " * len(start),
                         break_long_words=False).replace("\0", " ")


def named(kind: Type) -> Type:
    """Looks through typedefs, except those of SCALARS, whose meaning depends on the platform."""
    while kind.spelling.removeprefix("const ") not in SCALARS:
        if kind.kind == TypeKind.ELABORATED:
            kind = kind.get_named_type()
        elif kind.kind == TypeKind.TYPEDEF:
            kind = kind.get_declaration().underlying_typedef_type
        else:
            break
    return kind


def is_callback(kind: Type) -> bool:
    return bool(kind.get_canonical().get_pointee().kind == TypeKind.FUNCTIONPROTO)


class Module:
    def __init__(self, name: str, core: "Module | None" = None) -> None:
        self.name, self.core = name, core
        self.constants: list[str] = []
        self.classes: dict[str, str] = {}  # each comes after those that it needs
        self.callbacks: list[str] = []
        self.functions: list[str] = []
        self.imported: set[str] = set()

    def owns(self, cursor: Cursor) -> bool:
        return str(cursor.location.file).endswith("krc-admin.h") == (self.name == ADMIN)

    def type_of(self, kind: Type) -> str:
        kind = named(kind)
        if scalar := SCALARS.get(kind.spelling.removeprefix("const ")):
            return scalar
        match kind.kind:
            case TypeKind.VOID:
                return "None"
            case TypeKind.ENUM:
                return "c_int"
            case TypeKind.CONSTANTARRAY:
                return f"{self.type_of(kind.element_type)} * {kind.element_count}"
            case TypeKind.RECORD:
                return self.add_struct(kind.get_declaration().get_definition())
            case TypeKind.POINTER:
                return self.pointer_to(named(kind.get_pointee()))
        sys.exit(f"{__file__} does not know the type {kind.spelling}")

    def pointer_to(self, kind: Type) -> str:
        if kind.kind == TypeKind.FUNCTIONPROTO:
            return f"CFUNCTYPE({', '.join(self.callback_types(kind))})"
        name = kind.spelling.removeprefix("const ")
        is_opaque = (kind.kind == TypeKind.RECORD
                     and kind.get_declaration().get_definition() is None)
        if is_opaque or name in ("void", "uint8_t"):
            return "c_void_p"
        return "c_char_p" if name == "char" else f"POINTER({self.type_of(kind)})"

    def callback_types(self, kind: Type) -> list[str]:
        """A callback gets the address of a buffer to fill, since c_char_p would give it a copy."""
        return [self.type_of(kind.get_result()),
                *("c_void_p" if it.spelling == "char *" else self.type_of(it)
                  for it in kind.argument_types())]

    def add_struct(self, cursor: Cursor) -> str:
        name = class_name(cursor)
        if self.core and self.core.owns(cursor):
            self.imported.add(self.core.add_struct(cursor))
        elif name not in self.classes:
            members = list(cursor.type.get_fields())
            if cursor.kind != CursorKind.STRUCT_DECL or any(
                    it.is_bitfield() or not it.spelling.isidentifier() for it in members):
                sys.exit(f"{__file__} knows only structs of plain fields, unlike {cursor.spelling}")
            fields = [f'("{it.spelling}", {self.type_of(it.type)})' for it in members]
            self.classes[name] = (
                f"class {name}(Structure):\n{wrapped('    _fields_ = [', fields, ']')}")
        return name

    def add_function(self, cursor: Cursor) -> None:
        """A callback is passed as an address, so it can also be NULL or a function of C."""
        types = ["c_void_p" if is_callback(it) else self.type_of(it)
                 for it in (cursor.result_type, *cursor.type.argument_types())]
        end = ")," if len(types) > 1 else ",),"
        self.functions.append(wrapped(f'    "{cursor.spelling}": (', types, end))

    def add_enum(self, cursor: Cursor, used: set[str]) -> None:
        values = {it.spelling.removeprefix("KRC_"): it.enum_value for it in cursor.get_children()
                  if it.spelling != NONE_IN_PYTHON}
        self.constants += [f"{name}: Final = {values[name]}" for name in values if name in used]
        if cursor.spelling in ENUMS:
            head, prefix, summary = ENUMS[cursor.spelling]
            lines = [f'"""{summary}', f'enum {cursor.spelling} has the details."""',
                     *(f"{name.removeprefix(prefix)} = {value}" for name, value in values.items())]
            self.classes[head] = "\n    ".join([f"class {head}:", *lines])

    def add(self, cursor: Cursor, used: set[str]) -> None:
        match cursor.kind:
            case CursorKind.ENUM_DECL:
                self.add_enum(cursor, used)
            case CursorKind.FUNCTION_DECL if cursor.spelling in used:
                self.add_function(cursor)
            case CursorKind.STRUCT_DECL if cursor.is_definition() and class_name(cursor) in used:
                self.add_struct(cursor)
            case CursorKind.TYPEDEF_DECL if class_name(cursor) in used:
                if (kind := named(cursor.type)).kind == TypeKind.FUNCTIONPROTO:
                    start = f"{class_name(cursor)} = CFUNCTYPE("
                    self.callbacks.append(wrapped(start, self.callback_types(kind), ")"))

    def text(self) -> str:
        table = ["FUNCTIONS: dict[str, tuple[Any, ...]] = {  # the result, then the parameters",
                 *self.functions, "}", "", "lib = declare(FUNCTIONS)"]
        body = "\n\n\n".join(["\n".join(self.constants), *self.classes.values(),
                              "\n".join([*self.callbacks, "", *table])])
        of_ctypes = sorted(set(re.findall(r"\b(?:c_\w+|CFUNCTYPE|POINTER|Structure)\b", body)))
        headers = "krc-admin.h" if self.core else "krc.h and krc-bindings.h"
        lines = [f'"""What the package uses of {headers}, for ctypes.', "",
                 "Generated by docs/generate/bindings.py, which `make docs` runs; do not edit.",
                 "A struct that the library returns may be larger than it is declared here.", '"""',
                 "import enum", wrapped("from ctypes import (", of_ctypes, ")"),
                 "from typing import Any, Final", "", "from ._library import declare"]
        if self.imported:
            lines.append(wrapped(f"from .{CORE} import (", sorted(self.imported), ")"))
        return "\n".join([*lines, "", body, ""])


def main(folder: Path) -> None:
    sources = [it.read_text() for it in PACKAGE.rglob("*.py") if it.stem not in (CORE, ADMIN)]
    used = set(re.findall(r"(?:lib|native)\.(\w+)", "".join(sources)))
    program = "".join(f"#include <{header.name}>\n" for header in HEADERS)
    program += f"enum : int64_t {{ {', '.join(f'{it} = {MACROS[it]}' for it in MACROS)} }};"
    unit = Index.create().parse("all.c", ["-Iinclude"], [("all.c", program)])
    if errors := [str(it) for it in unit.diagnostics if it.severity >= Diagnostic.Error]:
        sys.exit(errors[0])
    files = {"all.c", *map(str, HEADERS)}
    core = Module(CORE)
    modules = core, Module(ADMIN, core)
    for cursor in unit.cursor.get_children():
        if str(cursor.location.file) in files:
            next(module for module in modules if module.owns(cursor)).add(cursor, used)
    for module in modules:
        (folder / f"{module.name}.py").write_text(module.text())


if __name__ == "__main__":
    main(Path(sys.argv[1]))
