"""The settings of Sphinx for `make site`."""

import re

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
html_copy_source = html_show_copyright = html_use_index = False

# The button of a shell session copies only the commands, without their prompts.
copybutton_prompt_text = r"\$ |> |>>> |\.\.\. "
copybutton_prompt_is_regexp = True


class Defined(SphinxRole):
    """Shows a flag or a property as code, and makes this place its entry in the search index."""

    def run(self) -> tuple[list[nodes.Node], list[nodes.system_message]]:
        name = re.sub(r"^-\w, ", "", self.text).split()[0]
        anchor = f"defined-{self.env.new_serialno('defined')}"
        entry = addnodes.index(entries=[("single", name, anchor, "main", None)])
        return [entry, nodes.literal(self.rawtext, self.text, ids=[anchor])], []


def setup(app: Sphinx) -> None:
    app.add_role("defined", Defined())
