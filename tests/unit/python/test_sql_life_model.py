"""Random deploys, looks, resets, cutovers and restores around krc.sql.  SEEDS=100 tries more.

The service may refuse only if something has disturbed its move.  The model then follows each advice
until the service runs.  In the end, each committed record is saved once, unless a disaster has
taken it before it was saved.
"""

import contextlib
import itertools
import os
import random

import pytest
from sql_life import PARTITIONS, Life, commands_in

import krc.sql

FLAWS = "aborted", "retention", "look before", "look after", "sync", "not moved"
CURES_MAX = 3  # a migration, catching up in the source, and a translation


class RandomLife(Life):
    def __init__(self, folder, seed, log):
        super().__init__(folder)
        self.random, self.only_saved = random.Random(seed), set()
        self.log = log
        self.produce()
        self.catch_up()

    def maybe(self):
        return self.random.random() < 0.5

    def some(self):
        return self.random.sample(PARTITIONS, self.random.randint(1, 2))

    def write(self):
        self.produce(
            self.random.randint(1, 4), self.random.choice([None, True, False]), self.some()
        )

    def catch_up(self):
        self.run(group_offsets="follow")
        assert self.saved() == sorted(itertools.chain(self.only_saved, *self.logs))
        assert not self.query("SELECT * FROM krc_losses")

    def rows(self):
        return [
            at
            for (at,) in self.query("SELECT next_offset FROM krc_checkpoints ORDER BY partition_id")
        ]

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

    def survive_a_look(self):
        self.produce()
        self.catch_up()
        self.produce()
        self.look(self.some())
        self.obey(*self.refuses("another client", self.join))
        self.catch_up()

    def cut_over(self):
        self.drift()
        flaws = self.random.sample(FLAWS, self.random.randrange(4))
        if "aborted" in flaws:
            self.produce(commits=False, partitions=self.some())
            self.drift()
        if "look before" in flaws:
            self.look(self.some())
        is_sound = not flaws and self.committed() == self.rows()
        contents = self.read("read_uncommitted" if "aborted" in flaws else "read_committed")
        if "retention" in flaws:
            self.expire_saved_records()
        self.mirror(self.random.choice(["", "old."]) + self.topic, contents)
        if "look before" in flaws or self.maybe():
            self.cluster.tell("commit t 0 0 krc.sql")  # the service's other topic was moved
        if "not moved" not in flaws:
            self.move_the_group()
        if "sync" in flaws:
            self.sync_offsets()
        if "look after" in flaws:
            self.look(self.some())
        if "retention" not in flaws and self.maybe():  # otherwise, producers must move last
            self.write()
        self.go_on(is_sound)

    def survive_a_disaster(self):
        self.drift()
        moved = self.committed()
        self.back_up()
        self.drift()
        self.restore(is_in_place=self.maybe())
        self.only_saved = set(self.saved()).difference(*self.logs)
        if self.maybe():
            self.write()
        self.go_on(moved == self.rows())

    def restore_after_a_deletion(self):
        self.catch_up()
        self.produce()
        self.back_up()
        unread = self.random.randrange(3)
        self.cluster.tell("trim", self.topic, 0, self.rows()[0] + unread)
        self.continue_backup()
        self.restore(self.maybe(), "--as-it-was")
        self.go_on(is_sound=unread == 0)

    # ---- Parts of a cutover

    def expire_saved_records(self):
        for partition in self.some():
            self.cluster.tell("trim", self.topic, partition, self.rows()[partition])

    def move_the_group(self):
        migrate = ["migrate", "-gg", "-t", self.old_name, *self.sides()[4:], "--execute"]
        self.obey(migrate, status=None)
        if self.maybe():  # that was a rehearsal
            with self.undoing_the_database(), contextlib.suppress(krc.errors.MismatchError):
                self.run()
            self.obey([*migrate, "--force"], status=None)

    def sync_offsets(self):
        """MirrorMaker's offsets are approximate, and may be from before the service's time."""
        for partition in self.some():
            offset = self.random.randint(0, self.end_of(partition))
            self.cluster.tell("commit", self.topic, partition, offset, *["krc.sql"] * self.maybe())

    # ---- The operator

    def advice(self):
        """Starts the service.  Returns the commands of its refusal or warning, by their verbs."""
        before = self.path.read_bytes()
        self.log.clear()
        try:
            self.run(group_offsets="follow")
        except krc.errors.MismatchError as refusal:
            commands = commands_in(refusal)
        else:
            if commands := commands_in(self.log.text):
                self.path.write_bytes(before)  # the warning says to start over
        return {words[0]: words for words in commands}

    def translate_as_advised(self, words):
        result = self.obey(words, status=None)
        if "--allow-beyond-end" in result.stderr:
            result = self.obey([*words, "--allow-beyond-end"], status=None)
        said = result.stderr
        if "catch up in the source" in said:
            self.catch_up_in_the_source()
        elif "lacks unread records" in said and self.origin[0] == "-d":
            self.restore(is_in_place=True)
        else:
            # A moved producer's records may look like copies of aborted or expired ones.
            assert result.returncode == 0 or "use offset" in said or "only in the target" in said
            self.load_rows(said)

    def go_on(self, is_sound):
        cures = 0
        while advice := self.advice():
            cures += 1
            assert not is_sound and cures <= CURES_MAX, advice
            if "migrate" in advice and (cures == 1 or "translate" not in advice):
                self.obey(advice["migrate"], status=None)
            else:
                self.translate_as_advised(advice["translate"])
        self.catch_up()


@pytest.mark.parametrize("seed", range(int(os.environ.get("SEEDS", 6))))
def test_each_record_is_saved_once(tmp_path, seed, caplog):
    with RandomLife(tmp_path, seed, caplog) as life:
        steps = [life.deploy, life.survive_a_look, life.survive_a_disaster]
        steps += [life.restore_after_a_deletion, *[life.cut_over] * 3]
        for step in life.random.choices(steps, k=5):
            step()
