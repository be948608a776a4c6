"""Lists the names that the generated reference shows, to cover what no page can run."""

import re

NAMES = {
    "krc*/*.md": r"\b(?:krc|KRC)_\w+",
    "python/*.md": r"(?<=^## `krc\.)[\w.]+|(?<=^### `)[\w.]+",
    "properties.md": r"(?<=^### )\S+",
    "findings.md": r"(?<=^\| `)[\w-]+",
    "metrics.md": r"(?<=^\| `)\w+",
}
# The patterns of a type with its body, and of the fields in that body.
TYPES = {
    "krc*/*.md": (
        r"^(?:typedef )?struct (\w+) \{\n((?s:.*?))^\}",
        r"(\w+)(?:\[.*?\])?[,;]|\(\*(\w+)\)",
    ),
    "python/*.md": (r"^class (\w+).*:\n((?:    .*\n)+)", r"^    (\w+)(?::| =)"),
}


def fields_in(reference):
    for pages, (type_pattern, field_pattern) in TYPES.items():
        text = "".join(page.read_text() for page in reference.glob(pages))
        types = re.findall(type_pattern, text, re.M)
        assert types, f"{type_pattern} finds no types in {reference / pages}"
        for name, body in types:
            for field in re.finditer(field_pattern, body, re.M):
                yield name, field[field.lastindex]


def names_in(tree):
    """Each name is a tuple of words.  A field follows its type, and a flag its command."""
    reference = tree / "docs/reference"
    names = set(fields_in(reference))
    for pages, pattern in NAMES.items():
        text = "".join(page.read_text() for page in reference.glob(pages))
        found = re.findall(pattern, text, re.M)
        assert found, f"{pattern} finds no names in {reference / pages}"
        names |= {(name,) for name in found}
    for page in set(reference.glob("commands/*.md")) - {reference / "commands/shared.md"}:
        for row in re.findall(r"(?m)^- \*\*`(-.*?)`\*\*", page.read_text()):
            flags = re.findall(r"(?:^|, )(-[^ ,]+)", row)
            names |= {(page.stem.split("-")[-1], flag) for flag in flags}
        for row in re.findall(r"(?m)^- \[Shared\].*", page.read_text()):
            names |= {(page.stem.split("-")[-1], flag) for flag in re.findall("`(.*?)`", row)}
    return names
