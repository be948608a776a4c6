"""The batches of libkrc that stand for Batch objects which the application still has.

Python has copied their records.  They are kept so that libkrc knows which work is unfinished; it
alone decides what follows from that.  All methods use the consumer's handle.
"""
import weakref

from ._batch import Batch
from ._native import lib

Reference = weakref.ref[Batch]


class Outstanding:
    def __init__(self) -> None:
        self._kept: dict[Reference, int] = {}
        self._collected: list[Reference] = []  # any thread appends, at any time

    def watch(self, batch: Batch) -> Reference:
        reference = weakref.ref(batch, self._collected.append)
        hash(reference)  # possible only while the batch lives; it is remembered
        return reference

    def keep(self, reference: Reference, pointer: int) -> None:
        if reference() is None:
            lib.krc_release(pointer)
        else:
            self._kept[reference] = pointer
            lib.krc_drop_records(pointer)

    def find(self, batch: Batch) -> int | None:
        return self._kept.get(weakref.ref(batch))

    def take(self, batch: Batch) -> int | None:
        """None: it was taken before."""
        return self._kept.pop(weakref.ref(batch), None)

    def release_collected(self) -> None:
        while self._collected:
            lib.krc_release(self._kept.pop(self._collected.pop(), None))
