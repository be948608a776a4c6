"""Lists the names that the generated reference shows, to cover what no page can run."""

import re

NAMES = {
    "krc*/*.md": r"\b(?:krc|KRC)_\w+|(?<=^\| `)\w+(?=` \|)",  # functions, constants and fields
    "python/*.md": r"(?<=^## `krc\.)[\w.]+|(?<=^### `)[\w.]+",
    "properties.md": r"(?<=^### )\S+",
    "findings.md": r"(?<=^\| `)[\w-]+",
    "metrics.md": r"(?<=^\| `)\w+",
}


def names_in(tree):
    """Each name is a tuple of words.  A flag has two: its command's page, and itself."""
    reference = tree / "docs/reference"
    names = set()
    for pages, pattern in NAMES.items():
        text = "".join(page.read_text() for page in reference.glob(pages))
        found = re.findall(pattern, text, re.M)
        assert found, f"{pattern} finds no names in {reference / pages}"
        names |= {(name,) for name in found}
    for page in reference.glob("commands/*.md"):
        for row in re.findall(r"(?m)^- \*\*`(-.*?)`\*\*", page.read_text()):
            flags = re.findall(r"(?:^|, )(-[^ ,]+)", row)
            names |= {(page.stem.split("-")[-1], flag) for flag in flags}
    return names
