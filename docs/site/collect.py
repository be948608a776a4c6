"""Collects the sources of the site in a directory: collect.py DIR.

The site has the README and every file that links lead to from there.  A file that is not Markdown
gets a page that shows it.  The navigation comes from the manual's index.
"""

import os
import re
import shutil
import sys
from collections.abc import Iterator
from pathlib import Path

HOME, INDEX = Path("README.md"), Path("docs/README.md")
LINK = re.compile(r"(?ms)^```.*?^```|\]\((?!https?:)([^)# ]+)(#[^) ]*)?\)")
# Mermaid would need a script from another host.  A table beside each diagram says the same.
DIAGRAM = re.compile(r"(?ms)^#+ Diagram\n.*?^```\n")
# Where the reference defines a flag.
FLAG = re.compile(r"(?m)^- \*\*(?=`(-\w, )?--\w)")
KEYWORDS = {Path(os.path.normpath(f"docs/{page}")): words.split(", ") for page, words in
            re.findall(r"(?m)^([^#\s]+): +(.*)", Path("docs/site/keywords.txt").read_text())}
LANGUAGES = {".c": "c", ".h": "c", ".cc": "cpp", ".py": "python", ".json": "json", ".yml": "yaml",
             ".toml": "toml", ".sh": "sh"}


def targets(page: Path, text: str) -> list[Path]:
    return [Path(os.path.normpath(page.parent / path)) for path, _ in LINK.findall(text) if path]


def place_of(file: Path) -> Path:
    if file.name == "README.md":
        return file.with_name("index.md")
    return file if file.suffix in (".md", ".png") else Path(f"{file}.md")


def as_markdown(file: Path) -> str:
    if file.is_dir():
        links = (f"- [{it.name}]({file.name}/{it.name})\n" for it in sorted(file.iterdir()))
        return f"# {file}\n\n{''.join(links)}"
    if file.suffix == ".md":
        return DIAGRAM.sub("", file.read_text())
    return f"# {file}\n\n```{LANGUAGES.get(file.suffix, 'text')}\n{file.read_text()}```\n"


def relink(link: re.Match[str]) -> str:
    return f"]({place_of(Path(link[1]))}{link[2] or ''})" if link[1] else link[0]


def with_index(page: Path, text: str) -> str:
    """A search for a flag or a keyword then lists this page first, not each page with its words."""
    if page.match("docs/reference/commands/*"):
        text = FLAG.sub(r"\g<0>{defined}", text)
    entries = "".join(f"\n```{{index}} ! {word}\n```\n" for word in KEYWORDS.pop(page, []))
    return re.sub(r"(?m)^# .*\n", lambda title: title[0] + entries, text, count=1)


def front_matter(file: Path) -> str:
    """The sources of tests contain every error and flag, and would bury the manual's pages."""
    is_test_source = file.parts[0] == "tests" and file.suffix != ".md"
    return "---\nnosearch: true\n---\n" * is_test_source


def menu(pages: list[Path], caption: str = "") -> str:
    lines = [":hidden:", *[f":caption: {caption}"] * bool(caption), ""]
    return "\n".join(["\n```{toctree}", *lines, *(f"/{place_of(it)}" for it in pages), "```\n"])


def menus_of(page: Path) -> Iterator[str]:
    """The index has a list of tasks, and then tables with a row for each subject."""
    if page == HOME:
        tasks, rows = INDEX.read_text().split("\n|", 1)
        yield menu([INDEX]) + menu(targets(INDEX, tasks), "Tasks")
        for subject, links in re.findall(r"(?m)^\| (\w+) \| (\[.*)", rows):
            yield menu(targets(INDEX, links), subject)
    elif page.match("docs/reference/*/README.md"):
        yield menu([it for it in targets(page, page.read_text()) if it.parent == page.parent])
    elif page.match("docs/reference/krc*.md"):
        table = re.findall(r"(?m)^\| \[.*?\)", page.read_text())
        yield menu(targets(page, "\n".join(table)))


def main(site: Path) -> None:
    files = [HOME]
    for file in files:
        (copy := site / place_of(file)).parent.mkdir(parents=True, exist_ok=True)
        if file.suffix == ".png":
            shutil.copy(file, copy)
            continue
        for target in targets(file, text := as_markdown(file)):
            if not target.exists():
                sys.exit(f"{file} has a link to {target}, which does not exist")
            files += [target] * (target not in files)
        page = with_index(file, LINK.sub(relink, text))
        copy.write_text(front_matter(file) + page + "".join(menus_of(file)))
    if KEYWORDS:
        sys.exit(f"docs/site/keywords.txt names {min(KEYWORDS)}, which is not in the site")


if __name__ == "__main__":
    main(Path(sys.argv[1]))
