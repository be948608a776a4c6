"""Plays a row: a scene has the row's topics, and a cell is one way to run in that scene."""

import itertools
import re
import shutil
import traceback
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack
from dataclasses import dataclass, field

from stored import OUTPUTS
from ways import WAYS, Way
from world import PREFIX

numbers = itertools.count()


class Wrong(Exception):
    """An outcome differs from the table."""


class Step:
    """Something that happens in a row.  It changes the scene once, or each of its cells."""

    is_judged = False  # a way that leaves before any such step has no cell in the row
    is_private = False  # each cell needs a scene of its own
    needs_spare = False

    def excuse(self, way, before):
        """Why this way leaves the row here, or None.  `before` has the earlier steps."""
        return None

    def play(self, scene, cells):
        def attempt(cell):
            try:
                self.play_in(scene, cell)
            except Wrong as wrong:
                cell.failure = str(wrong)
            except Exception:
                cell.failure = traceback.format_exc()

        with ThreadPoolExecutor(len(cells)) as pool:
            pool.map(attempt, cells)

    def play_in(self, scene, cell):
        raise NotImplementedError


class Row:
    """A situation and its outcome.  A row `on_spare` has the second cluster to itself."""

    def __init__(self, name, rule, *steps, on_spare=False, ways=WAYS):
        self.name, self.rule, self.steps, self.on_spare = name, rule, steps, on_spare
        self.ways = ways
        self.is_private = any(step.is_private for step in steps)
        self.needs_spare = on_spare or any(step.needs_spare for step in steps)

    def part_of(self, way):
        """How many steps a way takes, and why it takes no more."""
        for count, step in enumerate(self.steps):
            if reason := step.excuse(way, self.steps[:count]):
                return count, reason
        return len(self.steps), None

    def applies_to(self, way):
        return any(step.is_judged for step in self.steps[: self.part_of(way)[0]])


@dataclass
class World:
    folder: object
    cluster: object
    spare: object  # another cluster
    bucket: object
    patience: int  # seconds after which a run has hung


class Cell:
    def __init__(self, world, row, way):
        self.row, self.way, self.failure = row, way, None
        self.steps = row.part_of(way)[0]
        self.folder = world.folder / f"cell-{next(numbers)}"
        self.folder.mkdir()
        self.group = f"{PREFIX}{self.folder.name}"
        if isinstance(way, Way):
            self.output = OUTPUTS[way.target](self.folder, world.bucket)
        self.puppet = None  # the program's latest run, in the rows about commits
        self.committed = {}  # the group's offsets after the last step
        self.runs = 0


@dataclass
class Scene:
    world: World
    cluster: object
    prefix: str = field(default_factory=lambda: f"{PREFIX}{next(numbers)}-")
    lives: dict = field(default_factory=dict)  # how often each topic has been created
    ending: ExitStack = field(default_factory=ExitStack)  # it is closed after the last step
    transaction: object = None  # the producer and the labels of the open one

    def topic(self, word):
        """The name for a letter, or the pattern for "^a|b"."""
        return f"^{self.prefix}({word[1:]})$" if word.startswith("^") else self.prefix + word

    def place(self, partition):
        """The topic and the number of a partition such as "a0"."""
        return self.topic(partition[0].lower()), int(partition[1:])

    def shorten(self, text):
        return re.sub(rf"{self.prefix}(?=\w)", "", text)


def play(world, row, ways):
    """Takes the cells through the steps in lockstep, and returns them."""
    scene = Scene(world, world.spare if row.on_spare else world.cluster)
    cells = [Cell(world, row, way) for way in ways]
    for count, step in enumerate(row.steps):
        if playing := [cell for cell in cells if count < cell.steps and not cell.failure]:
            try:
                step.play(scene, playing)
            except Exception, SystemExit:
                for cell in playing:
                    cell.failure = traceback.format_exc()
    scene.ending.close()
    scene.cluster.forget([*map(scene.topic, scene.lives)], [cell.group for cell in cells])
    for cell in cells:
        shutil.rmtree(cell.folder)
    return cells
