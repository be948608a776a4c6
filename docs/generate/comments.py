"""Turns the comments of the public headers into Markdown.

A comment is plain text.  Paragraphs that are indented have one of these forms:

      - a list item
        TERM  its description, which may continue
              on further lines
        heading  heading     (a table, which has a row of dashes under its headings)
        any_other_code();

A paragraph of one to three words without punctuation is a heading.
"""

import re
import textwrap
from dataclasses import dataclass
from pathlib import Path

# Code in backticks, a page of the manual, a text in quotes, or a name of the API.
NAME = re.compile(r'`[^`]*`|docs/[\w/-]+\.md|"[^"]*"|\b(?:struct |enum )?(?:krc|KRC)_\w+|[*<|]')


def anchor(title: str) -> str:
    """Returns the anchor that GitHub and the site give a heading."""
    return re.sub(r"[^\w -]", "", title.lower()).replace(" ", "-")


@dataclass
class Links:
    targets: dict[str, str]
    up: str  # the way from the page to docs/reference/

    def without(self, title: str) -> "Links":
        """An entry does not link to itself."""
        others = {name: to for name, to in self.targets.items() if to != self.targets[title]}
        return Links(others, self.up)

    def add(self, text: str) -> str:
        return NAME.sub(lambda it: self.link(it[0]), " ".join(text.split()))

    def link(self, name: str) -> str:
        if name.startswith("`"):
            return name
        if len(name) == 1:
            return f"\\{name}"
        if name.startswith("docs/"):
            path = Path(name).relative_to("docs")
            return f"[{path}]({self.up}../{path})"
        if name not in self.targets:
            return f"`{name}`"
        word = name.strip('"')
        return f"[`{word}`]({self.up}{self.targets[name]})"


def comment_text(comment: str) -> str:
    """Removes the frame of a comment."""
    return re.sub(r"(?m)^ *\*( |$)", "", comment[2:-2].strip(" ")).strip("\n ")


def table(rows: list[list[str]]) -> str:
    lines = [f"| {' | '.join(row)} |" for row in rows]
    return "\n".join([lines[0], "|---" * len(rows[0]) + "|", *lines[1:]])


def columns(lines: list[str]) -> list[list[str]]:
    """Splits lines at the columns of the first line.  A row ends where the next term begins."""
    starts = [0, *(gap.end() for gap in re.finditer("  +", lines[0]))]
    rows: list[list[str]] = []
    for line in lines:
        if not line.startswith(" "):
            rows.append([""] * len(starts))
        for i, (start, end) in enumerate(zip(starts, [*starts[1:], None], strict=True)):
            rows[-1][i] += " " + line[start:end]
    return rows


def indented(block: str, links: Links) -> str:
    lines = block.splitlines()
    if block.startswith("- "):
        return "\n".join(f"- {links.add(item)}" for item in re.split(r"(?m)^- ", block)[1:])
    if len(lines) > 1 and lines[1].startswith("---"):
        rows = columns([lines[0], *lines[2:]])
        return table([[links.add(cell) for cell in row] for row in rows])
    if re.match(r"[\w, -]+?  +\S", lines[0]):
        items = (re.split(r"\s\s+", item, maxsplit=1) for item in re.split(r"\n(?=\S)", block))
        return "\n".join(f"- {term_of(term, links)}: {links.add(text)}" for term, text in items)
    return f"```c\n{block}\n```"


def term_of(term: str, links: Links) -> str:
    return ", ".join(links.link(it if len(it) > 1 else f"`{it}`") for it in term.split(", "))


def as_markdown(text: str, links: Links) -> str:
    paragraphs: list[str] = []
    for block in re.findall(r"(?m)(?:^ .*\n?)+|(?:^\S.*\n?)+", text):
        if block.startswith("  - KRC_E_") and not paragraphs[-1].endswith(":"):
            paragraphs.append("Errors:")
        if block.startswith(" "):
            paragraphs.append(indented(textwrap.dedent(block).rstrip(), links))
        elif re.fullmatch(r"\w+( \w+){0,2}\n?", block):
            paragraphs.append(f"## {block.strip()}")
        else:
            paragraphs.append(links.add(block))
    return "\n\n".join(paragraphs)
