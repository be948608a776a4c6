#!/usr/bin/env python3
"""Runs what the documentation shows: each ```console block of a page, in order, in one shell.

    docs.py KRC PAGE...            a line "$ COMMAND" has to print the lines after it
    docs.py --write KRC PAGE...    writes what it prints into the page instead

When it checks, PAGE#ANCHOR stands for one section of a page, whose heading has two #.

"..." stands for any text, in a line of its own for any lines.  The shell begins in an empty folder; the
project is in ~/krc, as the pages say, and KRC is the command krc.

A block of any other language is saved as a file if its caption, the paragraph before it, is one of these:

    **`service.py`**
    **`settings.py`** (append)
"""
import os
import re
import subprocess
import sys
import tempfile

BLOCK = re.compile(r"^```console\n(.*?)^```\n", re.M | re.S)
FILE = re.compile(r"^\*\*`([^`\n]+)`\*\*( \(append\))?\n\n```\w+\n(.*?)^```\n", re.M | re.S)
END = "=== end of output ==="


def parts(block):
    """Each command of a block, with the lines after it; "> " continues a command."""
    found = []
    for line in block.splitlines():
        if line.startswith("$ "):
            found.append([line[2:], []])
        elif line[:2] in ("> ", ">") and found and not found[-1][1]:
            found[-1][0] += "\n" + line[2:]
        else:
            found[-1][1].append(line)
    return found


def steps(text):
    """The commands of a page with their outputs, among them one that saves each file."""
    found = {block.start(): parts(block[1]) for block in BLOCK.finditer(text)}
    for file in FILE.finditer(text):
        name, append, content = file.groups()
        found[file.start()] = [[f"cat {'>>' if append else '>'} {name} <<'{END}'\n{content}{END}", []]]
    return dict(sorted(found.items()))


def run(commands, krc, home, project=".", variables=os.environ):
    os.makedirs(f"{home}/bin")
    os.makedirs(f"{home}/work")
    os.symlink(os.path.abspath(krc), f"{home}/bin/krc")
    os.symlink(os.path.abspath(project), f"{home}/krc")
    env = {**variables, "HOME": home, "PATH": f"{home}/bin:{variables['PATH']}", "TZ": "UTC"}
    script = "".join(f"{command}\necho '{END}'\n" for command in commands)
    done = subprocess.run(["bash", "-c", script], stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                          stdin=subprocess.DEVNULL, cwd=f"{home}/work", env=env, timeout=300, check=False)
    outputs = done.stdout.decode().split(END + "\n")[:-1]
    return [output.splitlines() for output in outputs] + [["(the shell ended)"]] * (len(commands) - len(outputs))


def pattern(lines):
    text = "".join("(?:.*\n)*" if line == "..." else re.escape(line).replace(re.escape("..."), ".*") + "\n"
                   for line in lines)
    return re.compile(text)


def showing_failure(command, expected):
    """A command must succeed, unless the page shows a message of krc for it, or discards its messages."""
    may_fail = "2>/dev/null" in command or any(line.startswith("krc: ") for line in expected)
    return command if may_fail else f'{command}\n(exit $?) || echo "(the status is $?)"'


def results(text, krc, *environment, checks_status=False):
    """Each command of a page, with a report if its output differs, and otherwise None."""
    shown = [part for block in steps(text).values() for part in block]
    commands = [showing_failure(*part) if checks_status else part[0] for part in shown]
    with tempfile.TemporaryDirectory() as home:
        outputs = run(commands, krc, home, *environment)
    for (command, expected), output in zip(shown, outputs):
        fits = pattern(expected).fullmatch("".join(line + "\n" for line in output))
        fits = fits and not any(line.startswith("(the status is") for line in output)
        yield command, None if fits else "\n".join(["expected:", *expected, "got:", *output])


def text_of(page):
    path, _, anchor = page.partition("#")
    with open(path) as file:
        text = file.read()
    sections = {re.sub(r"[^\w -]", "", it.split("\n")[0].lower()).replace(" ", "-"): it
                for it in text.split("\n## ")}
    return sections[anchor] if anchor else text


def check(page, krc):
    found = [*results(text_of(page), krc)]
    failures = [f"{page}: $ {command}\n{report}" for command, report in found if report]
    for failure in failures:
        print(failure)
    return len(found) - len(failures), len(failures)


def write(page, krc):
    with open(page) as file:
        text = file.read()
    blocks = steps(text)
    with tempfile.TemporaryDirectory() as home:
        outputs = iter(run([command for block in blocks.values() for command, _ in block], krc, home))
    made = {start: "".join("$ " + re.sub("\n(.*)", lambda m: f"\n> {m[1]}".rstrip(" "), command) + "\n" + "".join(f"{line}\n" for line in next(outputs))
                           for command, _ in block) for start, block in blocks.items()}
    with open(page, "w") as file:
        file.write(BLOCK.sub(lambda block: f"```console\n{made[block.start()]}```\n", text))


def main():
    if sys.argv[1] == "--write":
        for page in sys.argv[3:]:
            write(page, sys.argv[2])
        return 0
    sums = [check(page, sys.argv[1]) for page in sys.argv[2:]]
    print(f"docs: {sum(good for good, _ in sums)} passed, {sum(bad for _, bad in sums)} failed")
    return any(bad for _, bad in sums)


if __name__ == "__main__":
    sys.exit(main())
