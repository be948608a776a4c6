"""Writes the reference of a public header: headers.py include/krc.h DIR.

DIR/krc.md gets the header's first comment and the list of subjects, and DIR/krc/ a page per
subject.  A subject begins with a line such as `/* ---- Errors ---- */`.  libclang finds the
declarations, and each of them must have a comment directly above it.  Only the functions of a list
need none, if they directly follow its typedef.
"""

import re
import sys
import textwrap
from collections.abc import Iterator
from dataclasses import dataclass, field
from pathlib import Path

from clang.cindex import Cursor, CursorKind, Diagnostic, Index, TokenKind, TranslationUnit
from comments import Links, anchor, as_markdown, comment_text, table

HEADERS = sorted(Path("include").glob("*.h"))
SUBJECT = re.compile(r"/\* -+ (.*?) -+ \*/")
COMMENT = re.compile(r"(?s) */\*.*?\*/")
ATTRIBUTE = re.compile(r"KRC_(API|ANONYMOUS)\s+|\s+KRC_MUST_USE")
# A row of a macro such as KRC_ERRORS: its name, its second argument, its text and its comment.
ROW = re.compile(r'(?s)X\((KRC_\w+),[\s\\]*(?:([\w-]+), )?"(.*?)"\)(?: */\* (.*?) \*/)?')
KEYWORDS = {CursorKind.STRUCT_DECL: "struct ", CursorKind.ENUM_DECL: "enum "}
MEMBERS = CursorKind.FIELD_DECL, CursorKind.ENUM_CONSTANT_DECL
WIDTH = 80


@dataclass
class Entry:
    """A function, a type or a macro."""

    title: str
    signature: str
    text: str
    names: list[str]  # the other names that lead to this entry
    rows: list[list[str]]  # a table of its fields or constants, with the headings first


@dataclass
class Subject:
    title: str
    text: str = ""
    entries: list[Entry] = field(default_factory=list)

    @property
    def file(self) -> str:
        return f"{anchor(self.title)}.md"


class Header:
    def __init__(self, path: Path) -> None:
        self.path, self.source = path, path.read_bytes()
        unit = Index.create().parse(str(path), ["-xc", "-Iinclude"],
                                    options=TranslationUnit.PARSE_DETAILED_PROCESSING_RECORD)
        for problem in unit.diagnostics:
            if problem.severity >= Diagnostic.Error:
                sys.exit(str(problem))
        tokens = unit.get_tokens(extent=unit.get_extent(str(path), (0, len(self.source))))
        self.comments = [token for token in tokens if token.kind == TokenKind.COMMENT]
        self.cursors = [cursor for cursor in unit.cursor.get_children()
                        if str(cursor.location.file) == str(path) and is_documented(cursor)]
        self.subjects = list(self.read_subjects())

    def code(self, cursor: Cursor) -> str:
        return self.source[cursor.extent.start.offset:cursor.extent.end.offset].decode()

    def comment_of(self, cursor: Cursor) -> str:
        """The comment above a declaration, or for a member also the comment after it."""
        start, end = cursor.extent.start, cursor.extent.end
        lines = self.source.splitlines()
        return " ".join(
            comment_text(it.spelling) for it in self.comments
            if (it.extent.end.line == start.line - 1
                and lines[it.extent.start.line - 1].lstrip().startswith(b"/*"))
            or (cursor.kind in MEMBERS and it.extent.start.line == end.line))

    def read_subjects(self) -> Iterator[Subject]:
        titles = [it for it in self.comments if SUBJECT.match(it.spelling)]
        for title, end in zip(titles, [*titles[1:], None], strict=True):
            lines = range(title.location.line, end.location.line if end else sys.maxsize)
            cursors = sorted((it for it in self.cursors if it.location.line in lines),
                             key=lambda it: it.extent.start.offset)
            introduction = self.comments[self.comments.index(title) + 1]
            yield Subject(SUBJECT.sub(r"\1", title.spelling), comment_text(introduction.spelling),
                          self.read_entries(cursors))

    def read_entries(self, cursors: list[Cursor]) -> list[Entry]:
        entries: list[Entry] = []
        for before, cursor in zip([None, *cursors], cursors, strict=False):
            if is_list(cursor):
                continue
            if before is not None and is_list(before):
                entry = self.listed_enum(before, cursor)
            else:
                entry = self.entry(cursor)
            if entry.text:
                entries.append(entry)
            elif before is not None and continues_typedef(entries[-1], before, cursor):
                entries[-1].signature += f"\n{entry.signature}"
                entries[-1].names.append(entry.title)
            else:
                sys.exit(f"{self.path}:{cursor.location.line}: {entry.title} has no comment")
        return entries

    def entry(self, cursor: Cursor) -> Entry:
        members = list(members_of(cursor))
        names = [it.spelling for it in members if it.kind == CursorKind.ENUM_CONSTANT_DECL]
        title = ", ".join(names)
        if cursor.spelling.isidentifier():
            title = KEYWORDS.get(cursor.kind, "") + cursor.spelling
        described: dict[tuple[int, str], list[str]] = {}  # members of one line share its comment
        for member in members:
            is_in_first_line = member.extent.start.line == cursor.extent.start.line
            if not is_in_first_line and (text := self.comment_of(member)):
                described.setdefault((member.extent.start.line, text), []).append(member.spelling)
        rows = [[", ".join(f"`{name}`" for name in group), text]
                for (_, text), group in described.items()]
        return Entry(title, self.signature(cursor), self.comment_of(cursor), names,
                     [["constant" if names else "field", "meaning"], *rows])

    def listed_enum(self, macro: Cursor, enum: Cursor) -> Entry:
        """An enum whose constants come from a macro such as KRC_ERRORS."""
        names = [it.spelling for it in members_of(enum)]
        code = self.source[macro.extent.start.offset:enum.extent.start.offset].decode()
        rows = [[f"`{name}`", f"{comment or text} ({value})" if value else comment or text]
                for name, value, text, comment in ROW.findall(code)]
        body = textwrap.fill(", ".join(names), WIDTH, initial_indent=" " * 4,
                             subsequent_indent=" " * 4)
        return Entry(f"enum {enum.spelling}", f"enum {enum.spelling} {{\n{body}\n}};",
                     self.comment_of(macro), [macro.spelling, *names],
                     [["constant", "meaning"], *rows])

    def signature(self, cursor: Cursor) -> str:
        code = ATTRIBUTE.sub("", COMMENT.sub("", self.code(cursor)))
        if cursor.kind == CursorKind.MACRO_DEFINITION:
            return f"#define {code}"
        if "{" in code:
            return re.sub(r"\n\s*\n", "\n", code) + ";"
        code = " ".join(code.split()).replace("* ", "*") + ";"
        parameters = [it.replace(" ", "\0") for it in re.split("(?<=,) ", code)]
        column = code.find("(") + 1
        fits = column + max(map(len, parameters[1:]), default=0) <= WIDTH
        return textwrap.fill(" ".join(parameters), WIDTH, break_long_words=False,
                             subsequent_indent=" " * (column if fits else 4)).replace("\0", " ")


def is_list(cursor: Cursor) -> bool:
    return (cursor.kind == CursorKind.MACRO_DEFINITION
            and [it.spelling for it in cursor.get_tokens()][1:4] == ["(", "X", ")"])


def continues_typedef(entry: Entry, before: Cursor, cursor: Cursor) -> bool:
    return (entry.signature.startswith("typedef ")
            and before.extent.end.line + 1 == cursor.extent.start.line
            and cursor.spelling.endswith(("_count", "_at", "_find", "_free")))


def is_documented(cursor: Cursor) -> bool:
    """Leaves out forward declarations, helper macros, and structs that a typedef stands for."""
    if cursor.kind == CursorKind.MACRO_DEFINITION:
        return not cursor.spelling.endswith("_ENUM")
    if cursor.kind == CursorKind.STRUCT_DECL:
        return cursor.is_definition() and cursor.extent.start.column == 1
    return cursor.kind in (CursorKind.FUNCTION_DECL, CursorKind.TYPEDEF_DECL, CursorKind.ENUM_DECL)


def members_of(cursor: Cursor) -> Iterator[Cursor]:
    for child in cursor.get_children():
        if child.kind in MEMBERS:
            yield child
        elif child.kind in (CursorKind.STRUCT_DECL, CursorKind.UNION_DECL):
            yield from members_of(child)


def link_targets(headers: list[Header]) -> dict[str, str]:
    """The page and the anchor of each name, relative to docs/reference/."""
    table = "".join(path.read_text() for path in Path("consumer/config").glob("*_list.h"))
    found = {f'"{name}"': f"properties.md#{anchor(name)}"
             for name in re.findall(r'\bP_\w+\(P_[\w()]+, "([^"]+)"', table)}
    for header in headers:
        for subject in header.subjects:
            for entry in subject.entries:
                target = f"{header.path.stem}/{subject.file}#{anchor(entry.title)}"
                found |= dict.fromkeys([entry.title, *entry.names], target)
                found.setdefault(entry.title.split()[-1], target)
    return found


def subject_page(subject: Subject, links: Links) -> Iterator[str]:
    yield f"# {subject.title}"
    yield as_markdown(subject.text, links)
    for entry in subject.entries:
        own = links.without(entry.title)
        yield f"## {entry.title}"
        yield f"```c\n{entry.signature}\n```"
        yield as_markdown(entry.text, own)
        if len(entry.rows) > 1:
            yield table([[name, own.add(text)] for name, text in entry.rows])


def index_page(header: Header, links: Links) -> Iterator[str]:
    title, text = comment_text(header.comments[0].spelling).split("\n\n", 1)
    introduction, heading, details = text.partition("Conventions\n")
    yield f"# C reference: {header.path.name}"
    yield re.sub(r"^\S+ - (.)", lambda it: it[1].upper(), title)
    yield as_markdown(introduction, links)
    yield table([["subject", "what it covers"], *(
        [f"[{it.title}]({header.path.stem}/{it.file})",
         links.add(re.split(r"\.(\s|$)", it.text)[0])]
        for it in header.subjects)])
    yield as_markdown(heading + details, links)


def main(path: Path, folder: Path) -> None:
    headers = [Header(it) for it in HEADERS]
    header, targets = headers[HEADERS.index(path)], link_targets(headers)
    pages = {Path(f"{path.stem}.md"): index_page(header, Links(targets, ""))}
    for subject in header.subjects:
        pages[Path(path.stem, subject.file)] = subject_page(subject, Links(targets, "../"))
    (folder / path.stem).mkdir(parents=True)
    for page, paragraphs in pages.items():
        notice = f"<!-- Generated from {path} by `make docs`; do not edit. -->"
        (folder / page).write_text("\n\n".join([notice, *paragraphs]) + "\n")


if __name__ == "__main__":
    main(Path(sys.argv[1]), Path(sys.argv[2]))
