"""The settings of Sphinx for `make site`."""

import functools
import re
from itertools import islice
from typing import Any

from bs4 import BeautifulSoup, Tag
from docutils import nodes  # type: ignore[import]  # it comes without types
from sphinx import addnodes
from sphinx.application import Sphinx
from sphinx.util.docutils import SphinxRole

project = "krc"
extensions = ["myst_parser", "sphinx_copybutton"]
myst_heading_anchors = 4
smartquotes = False  # they would turn the two hyphens of a flag into a dash
highlight_language = "none"
suppress_warnings = [
    "toc.not_included",  # only links lead to examples and to the tests' pages
    "misc.highlighting_failure",  # Pygments knows neither crontabs nor the SQL of DuckDB
]

html_theme = "furo"
html_static_path = html_css_files = ["site.css"]
html_search_scorer = "docs/site/scorer.js"
html_copy_source = html_show_copyright = html_use_index = False

# The button of a shell session copies only the commands, without their prompts.
copybutton_prompt_text = r"\$ |> |>>> |\.\.\. "
copybutton_prompt_is_regexp = True


class Defined(SphinxRole):
    """Shows a flag as code, and makes this place its entry in the search index."""

    def run(self) -> tuple[list[nodes.Node], list[nodes.system_message]]:
        name = re.sub(r"^-\w, ", "", self.text).split()[0]
        anchor = f"defined-{self.env.new_serialno('defined')}"
        entry = addnodes.index(entries=[("single", name, anchor, "main", None)])
        return [entry, nodes.literal(self.rawtext, self.text, ids=[anchor])], []


@functools.cache
def definitions(app: Sphinx) -> dict[str, tuple[str, str]]:
    """The page and the anchor of each name of the C API, and of each property."""
    found: dict[str, tuple[str, str]] = {}
    for page in sorted(app.env.found_docs):
        if not re.fullmatch(r"docs/reference/(krc(-admin)?/.*|properties)", page):
            continue
        for section in app.env.get_doctree(page).findall(nodes.section):
            title, place = section[0].astext(), (page, section["ids"][0])
            if re.fullmatch(r"(struct |enum )?(krc|KRC)(_.*)?|[a-z0-9]+(\.\w+)+", title):
                found |= dict.fromkeys(title.split(", "), place)
            if title.startswith("enum "):
                signature = section.next_node(nodes.literal_block).astext()
                found |= dict.fromkeys(re.findall(r"KRC_\w+", signature), place)
    return found


def is_pointer_type(word: Tag) -> bool:
    return "".join(it.get_text() for it in islice(word.next_siblings, 2)).startswith(" *")


def link_names(app: Sphinx, page: str, html: BeautifulSoup) -> None:
    """Makes each such name a link, in signatures, in C programs and in running text."""
    programs = html.find_all(class_="highlight-c")
    names = [name for program in programs for name in program.find_all(class_=["n", "nc", "nf"])]
    for code in names + html.find_all("code"):
        name = code.get_text()
        before = "".join(it.get_text() for it in islice(code.previous_siblings, 2)).strip()
        if name == "krc" and not (code.name == "span" and is_pointer_type(code)):
            continue  # a variable, the command or the package
        target = definitions(app).get(f"{before} {name}") or definitions(app).get(name)
        if target is not None and code.find_parent(["a", "h1", "h2", "h3"]) is None:
            address = f"{app.builder.get_relative_uri(page, target[0])}#{target[1]}"
            code.wrap(html.new_tag("a", href=address, attrs={"class": "name"}))


def label_cells(html: BeautifulSoup) -> None:
    """On a narrow screen, site.css shows each row as a block, with a label before each cell."""
    for table in html.find_all("table"):
        labels = [heading.get_text() for heading in table.find_all("th")]
        for row in table.find_all("tr"):
            for cell, label in zip(row.find_all("td"), labels, strict=False):
                cell["data-label"] = label


def finish_page(app: Sphinx, page: str, _template: str, context: dict[str, Any],
                _tree: Any) -> None:
    if "body" in context:
        html = BeautifulSoup(context["body"], "html.parser")
        link_names(app, page, html)
        label_cells(html)
        context["body"] = str(html)


def setup(app: Sphinx) -> None:
    app.connect("html-page-context", finish_page)
    app.add_role("defined", Defined())
