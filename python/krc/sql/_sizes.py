"""Chooses how many records a transaction gets.

Members that change the same rows deadlock less often in small transactions.  A deadlock can cost a
second, so each further one makes the size grow back more slowly.

A smaller transaction may also escape a timeout.  But a lock that lasts causes many timeouts in a
row, whatever the size, so these do not add up.
"""

SHRINK = 8
PATIENCE_FACTOR, PATIENCE_MAX = 4, 1024


class Sizes:
    def __init__(self, records_max: int) -> None:
        self.records = self._records_max = records_max
        self._patience = 1  # the commits in a row after which the size doubles
        self._commits = 0

    def note_conflict(self, is_collision: bool = True) -> None:
        self.records, self._commits = max(1, self.records // SHRINK), 0
        if is_collision or self._patience < PATIENCE_FACTOR:
            self._patience = min(PATIENCE_FACTOR * self._patience, PATIENCE_MAX)

    def note_commit(self) -> None:
        self._commits += 1
        if self._commits >= self._patience:
            self.records = min(2 * self.records, self._records_max)
            self._patience, self._commits = max(1, self._patience // 2), 0
