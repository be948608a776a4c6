"""The settings of Sphinx for `make site`."""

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
