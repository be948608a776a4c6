"""A job that ends says what it has left out, and a healthy job says nothing.

check.py runs this with the judges' Python.
"""

import sys
import tempfile
from pathlib import Path

import healthy
import left_out
import refusals
from common import attempt, summary
from processes import end_all
from workplace import running_workplace


def main(folder):
    with running_workplace(folder) as place:
        for module in left_out, refusals, healthy:
            for part in module.PARTS:
                attempt(f"jobs: {part.__name__}", part, place)
    return summary()


if __name__ == "__main__":
    with tempfile.TemporaryDirectory() as work:
        try:
            sys.exit(main(Path(work)))
        finally:
            end_all()
