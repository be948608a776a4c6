"""Prints links to no file or heading, pages that the index lacks, and missing pages that the
sources name."""
import os
import re
from collections import Counter
from pathlib import Path


def prose(page):
    return re.sub(r"^```.*?^```", "", page.read_text(), flags=re.M | re.S)


def anchors(page):
    """As GitHub names them."""
    names = Counter(re.sub(r"[^\w -]", "", title.lower()).replace(" ", "-")
                    for title in re.findall(r"^#+ (.*)", prose(page), re.M))
    return {f"{name}-{i}" if i else name for name, count in names.items() for i in range(count)}


def sources():
    for folder, below, names in os.walk("."):
        below[:] = [name for name in below if name not in ("build", "corpus") and name[0] != "."
                    and not Path(folder, name, "pyvenv.cfg").exists()]
        yield from (Path(folder, name) for name in names)


for source in sources():
    if source.suffix == ".md":
        for path, anchor in re.findall(r"\]\((?!http)([^)# ]*)#?([^) ]*)\)", prose(source)):
            target = source.parent / path if path else source
            if not target.exists() or anchor and anchor not in anchors(target):
                print(f"{source}: {path}#{anchor}")
    if source.suffix in (".md", ".c", ".h", ".py", ".sh", ".mk", ".pml", ".toml"):
        for path in re.findall(r"docs/[a-z/-]+\.md", source.read_text(errors="replace")):
            if not Path(path).exists():
                print(f"{source}: {path}")
for page in Path("docs").glob("*/*.md"):
    if f"]({page.relative_to('docs')})" not in Path("docs/README.md").read_text():
        print(f"docs/README.md lacks {page}")
