"""Shared by all suites of pytest.  They run in the project's folder."""

import gc

gc.set_threshold(100_000)  # tests build millions of rows, and hardly a cycle


def pytest_terminal_summary(terminalreporter):
    """For scripts/tally."""
    stats = terminalreporter.stats
    passed, *failed = (len(stats.get(kind, ())) for kind in ("passed", "failed", "error"))
    terminalreporter.line(f"pytest: {passed} passed, {sum(failed)} failed")
