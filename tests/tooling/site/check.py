"""Opens the site in Chromium: check.py SITE.

Each search of searches.txt must find its page among the first three results, and no table or
program of the manual may be clipped at any of the widths.  The search must leave out the sources
of tests.
"""
import html
import json
import os
import re
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

HERE = Path(__file__).resolve().parent
WIDTHS = 390, 1440, 1920
FLAGS = ["--headless", "--disable-gpu", "--disable-quic", "--no-first-run", "--disable-sync",
         "--disable-background-networking", "--disable-component-update",
         "--allow-file-access-from-files", "--virtual-time-budget=600000", "--dump-dom",
         *["--no-sandbox"] * (os.geteuid() == 0)]


def in_chromium(**constants):
    chromium = shutil.which("chromium") or sys.exit("site: no chromium; run scripts/setup pictures")
    script = "".join(f"const {name} = {json.dumps(value)};" for name, value in constants.items())
    with tempfile.TemporaryDirectory() as folder:
        page = Path(folder, "check.html")
        page.write_text(f'<body><iframe height="900"></iframe><script>{script}</script>'
                        f'<script src="{(HERE / "check.js").as_uri()}"></script>')
        done = subprocess.run([chromium, *FLAGS, f"--user-data-dir={folder}", page.as_uri()],
                              capture_output=True, text=True, timeout=900, check=True)
    return json.loads(html.unescape(re.search("<body>(.*)</body>", done.stdout, re.S)[1]))


def searchable_test_sources(site):
    index = json.loads((site / "searchindex.js").read_text().split("(", 1)[1][:-1])
    lists = ([it] if isinstance(it, int) else it for it in index["terms"].values())
    names = {index["docnames"][page] for pages in lists for page in pages}
    return sorted(name for name in names if name.startswith("tests/") and Path(name).is_file())


def main(site):
    searches = dict(re.findall(r"(?m)^([^#\n].*): +(\S+)$", (HERE / "searches.txt").read_text()))
    pages = ["index.html", *sorted(str(it.relative_to(site)) for it in site.glob("docs/**/*.html"))]
    report = in_chromium(SITE=site.as_uri(), QUERIES=list(searches), PAGES=pages, WIDTHS=WIDTHS)
    if "error" in report:
        sys.exit(f"site: {report['error']}")
    failed = len(report["clipped"])
    for query, page in searches.items():
        found = report["found"][query]
        failed += page not in found
        print(f"{query:22}", f"{found.index(page) + 1}. {page}" if page in found else
              f"FAILED: no {page} in {found}")
    for name in searchable_test_sources(site):
        failed += 1
        print(f"the search includes {name}")
    for page, width, text in report["clipped"]:
        print(f"{page} is clipped at {width} pixels: {text!r}")
    print(f"site: {len(searches)} searches and {len(pages)} pages, {failed} failed")
    return failed > 0


sys.exit(main(Path(sys.argv[1]).resolve()))
