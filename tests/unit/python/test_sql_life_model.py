"""Random deploys, resets, cutovers and restores around krc.sql.  SEEDS=100 tries more.

The service may refuse only if its rows were not what was moved.  The model then follows its advice.
In the end, each record is saved once, unless a disaster has taken it before it was saved.
"""

import contextlib
import itertools
import os
import random

import pytest
from sql_life import PARTITIONS, Life

import krc.sql


class RandomLife(Life):
    def __init__(self, folder, seed):
        super().__init__(folder)
        self.random, self.only_saved = random.Random(seed), set()
        self.produce()
        self.catch_up()

    def maybe(self):
        return self.random.random() < 0.5

    def write(self):
        some = self.random.sample(PARTITIONS, self.random.randint(1, 2))
        self.produce(self.random.randint(1, 4), self.random.choice([None, True, False]), some)

    def catch_up(self):
        self.run(group_offsets="follow")
        assert self.saved() == sorted(itertools.chain(self.only_saved, *self.logs))
        assert not self.query("SELECT * FROM krc_losses")

    def rows(self):
        return [at for (at,) in self.query("SELECT next_offset FROM krc_checkpoints")]

    def committed(self):
        return [at.offset for at in self.group().values()]

    # ---- Steps that leave the group and the rows apart

    def crash(self):
        before = self.group()
        self.catch_up()
        for place, at in before.items():
            self.cluster.tell("commit", *place, at.offset, at.metadata)

    def restore_the_database(self):
        with self.undoing_the_database():
            self.catch_up()

    def reset(self):
        to = self.random.choice(["--to-earliest", "--to-latest"])
        self.offsets("reset", "-gg", "-t", self.topic, to, "--execute")

    def drift(self):
        steps = self.write, self.catch_up, self.crash, self.restore_the_database, self.reset
        for step in self.random.choices(steps, [4, 2, 1, 1, 1], k=self.random.randrange(4)):
            step()

    # ---- Steps that end with a running service

    def deploy(self):
        self.catch_up()  # a clean handover
        self.write()
        self.run_other_client()
        self.write()
        self.catch_up()

    def cut_over(self):
        self.drift()
        moved = self.committed()
        self.mirror(self.random.choice(["", "old."]) + self.topic)
        self.migrate()
        if self.maybe():  # that was a rehearsal
            with self.undoing_the_database(), contextlib.suppress(krc.errors.MismatchError):
                self.run()
            self.migrate("--force")
        self.go_on(moved)

    def survive_a_disaster(self):
        self.drift()
        moved = self.committed()
        self.back_up()
        self.drift()
        self.restore(is_in_place=self.maybe())
        self.only_saved = set(self.saved()).difference(*self.logs)
        self.go_on(moved)

    def go_on(self, moved):
        if self.maybe():
            self.write()
        if moved != self.rows():
            self.refuses("krc offsets translate")
            self.translate("--allow-beyond-end")
        self.catch_up()


@pytest.mark.parametrize("seed", range(int(os.environ.get("SEEDS", 4))))
def test_each_record_is_saved_once(tmp_path, seed):
    with RandomLife(tmp_path, seed) as life:
        for step in life.random.choices([life.deploy, life.cut_over, life.survive_a_disaster], k=5):
            step()
