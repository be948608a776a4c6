"""Shared by all suites of pytest.  They run in the project's folder."""

import gc
import os

gc.set_threshold(100_000)  # tests build millions of rows, and hardly a cycle
os.environ["OPENBLAS_NUM_THREADS"] = "1"  # NumPy's other threads would spin


def pytest_terminal_summary(terminalreporter):
    """For scripts/tally."""
    stats = terminalreporter.stats
    passed, *failed = (len(stats.get(kind, ())) for kind in ("passed", "failed", "error"))
    terminalreporter.line(f"pytest: {passed} passed, {sum(failed)} failed")
