#!/usr/bin/env python3
"""Runs what the documentation shows: each ```console block of a page, in order, in one shell.

    docs.py KRC PAGE...            a line "$ COMMAND" has to print the lines after it
    docs.py --write KRC PAGE...    writes what it prints into the page instead

"..." stands for any text, in a line of its own for any lines.  The shell begins in an empty folder; the
project is in ~/krc, as the pages say, and KRC is the command krc.
"""
import os
import re
import subprocess
import sys
import tempfile

BLOCK = re.compile(r"^```console\n(.*?)^```\n", re.M | re.S)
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


def run(commands, krc, home):
    os.makedirs(f"{home}/bin")
    os.makedirs(f"{home}/work")
    os.symlink(os.path.abspath(krc), f"{home}/bin/krc")
    os.symlink(os.getcwd(), f"{home}/krc")
    env = {**os.environ, "HOME": home, "PATH": f"{home}/bin:{os.environ['PATH']}", "TZ": "UTC"}
    script = "".join(f"{command}\necho '{END}'\n" for command in commands)
    done = subprocess.run(["bash", "-c", script], stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                          stdin=subprocess.DEVNULL, cwd=f"{home}/work", env=env, timeout=300, check=False)
    outputs = done.stdout.decode().split(END + "\n")[:-1]
    return [output.splitlines() for output in outputs] + [["(the shell ended)"]] * (len(commands) - len(outputs))


def pattern(lines):
    text = "".join("(?:.*\n)*" if line == "..." else re.escape(line).replace(re.escape("..."), ".*") + "\n"
                   for line in lines)
    return re.compile(text)


def check(page, krc):
    with open(page) as file:
        shown = [part for block in BLOCK.findall(file.read()) for part in parts(block)]
    failed = 0
    with tempfile.TemporaryDirectory() as home:
        outputs = run([command for command, _ in shown], krc, home)
    for (command, expected), output in zip(shown, outputs):
        if not pattern(expected).fullmatch("".join(line + "\n" for line in output)):
            failed += 1
            print(f"{page}: $ {command}\nexpected:", *expected, "got:", *output, sep="\n")
    return len(shown) - failed, failed


def write(page, krc):
    with open(page) as file:
        text = file.read()
    blocks = [parts(block) for block in BLOCK.findall(text)]
    with tempfile.TemporaryDirectory() as home:
        outputs = iter(run([command for block in blocks for command, _ in block], krc, home))
    made = iter(["".join("$ " + re.sub("\n(.*)", lambda m: f"\n> {m[1]}".rstrip(" "), command) + "\n" + "".join(f"{line}\n" for line in next(outputs))
                         for command, _ in block) for block in blocks])
    with open(page, "w") as file:
        file.write(BLOCK.sub(lambda _: f"```console\n{next(made)}```\n", text))


def main():
    if sys.argv[1] == "--write":
        for page in sys.argv[3:]:
            write(page, sys.argv[2])
        return 0
    sums = [check(page, sys.argv[1]) for page in sys.argv[2:]]
    print(f"docs: {sum(good for good, _ in sums)} passed, {sum(bad for _, bad in sums)} failed")
    return any(bad for _, bad in sums)


sys.exit(main())
