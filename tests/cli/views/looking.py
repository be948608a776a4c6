"""Looks at krc watch in a terminal, and at the page of krc report."""
import os
import re
import subprocess
import time
from xml.etree import ElementTree

KRC = os.path.abspath(os.environ.get("KRC", "build/release/krc"))
PATIENCE = 60
ELEMENTS = """html head meta title style body header main footer section h1 h2 p b i span small mark
    div dl dt dd ul li table thead tbody tr th td svg line path polyline""".split()
ATTRIBUTES = """lang charset name content http-equiv id class style title role aria-label viewBox
    preserveAspectRatio x2 y1 y2 d points""".split()


class Terminal:
    """A shell in a tmux server of its own.  Unlike bash, dash never repairs the modes."""

    def __init__(self, folder, width=80, height=24):
        self.folder = folder
        self.tmux("new-session", "-d", "-x", width, "-y", height, "env", "-u", "NO_COLOR",
                  "LC_ALL=C.UTF-8", "PS1=$ ", "dash", "-i")
        self.expect(r"^\$")

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.tmux("kill-server")
        os.remove(f"{self.folder}/tmux")

    def tmux(self, *words):
        return subprocess.check_output(
            ["tmux", "-u", "-f", "/dev/null", "-S", f"{self.folder}/tmux", *map(str, words)],
            encoding="utf-8")

    def press(self, *keys):
        self.tmux("send-keys", *keys)

    def watch(self, flags, environment=""):
        with open(f"{self.folder}/watch", "w") as script:
            script.write(f"ulimit -c 0; echo $$ >{self.folder}/pid\n"
                         f"exec env {environment} {KRC} watch {flags}")
        self.press(f"clear; sh {self.folder}/watch; echo status $?", "Enter")

    def pid(self):
        with open(f"{self.folder}/pid") as text:
            return int(text.read())

    def screen(self, *flags):
        return self.tmux("capture-pane", "-p", *flags)

    def expect(self, pattern):
        """Waits for a screen that has the pattern."""
        end = time.monotonic() + PATIENCE
        while not re.search(pattern, screen := self.screen(), re.M):
            assert time.monotonic() < end, f"no {pattern!r} in\n{screen}"
            time.sleep(0.05)
        return screen

    def modes(self):
        tty, *flags = self.tmux("display", "-p",
                                "#{pane_tty} #{alternate_on} #{cursor_flag} #{wrap_flag}").split()
        return flags, subprocess.check_output(["stty", "-g", "-F", tty])


def text_of(element):
    return " ".join(" ".join(element.itertext()).split())


class Page:
    """A page must be well-formed, and have nothing that runs or loads."""

    def __init__(self, data):
        self.data, self.root = data, ElementTree.fromstring(data)
        for element in self.root.iter():
            assert element.tag in ELEMENTS and {*element.attrib} <= {*ATTRIBUTES}, element.tag
        assert not re.search(rb"url\(|@import|\bnan\b|\binf\b", data)
        assert b"default-src 'none'" in data and b"prefers-color-scheme:dark" in data
        self.sections = {section.get("id"): section for section in self.root.iter("section")}
        self.tiles = {tile[0].text: tile[1].get("title") for tile in self.root.find(".//dl")}

    def text(self, section):
        return text_of(self.sections[section])

    def rows(self, section):
        table = self.sections[section].find("table")
        assert len({len(row) for row in table.iter("tr")}) == 1, "a title for each column"
        return [text_of(row) for row in table.find("tbody")]
