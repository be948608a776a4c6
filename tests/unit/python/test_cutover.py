"""Admin.compare, a migration of several groups, and its undo."""
import krc
import pytest
from logs import Record, write_log


def test_compare(source, damaged):
    seen = []
    with krc.Admin(source) as old, krc.Admin(damaged) as new:
        rows = old.compare(old, "txns", on_progress=seen.append)
        assert [(row.is_equal, row.first_difference) for row in rows] == [(True, None)] * 2
        assert [one.comparison for one in seen] == rows
        assert seen[-1].read.records == 2 * sum(row.equal for row in rows) == 2 * 228
        bad, good = old.compare(new, "txns")
        assert isinstance(bad.error, krc.errors.CorruptError) and not bad.is_equal and good.is_equal
        gone, = old.compare(new, [("txns", 1)], topic_prefix="none.")
        assert (gone.to_topic, gone.is_in_target, gone.missing) == ("none.txns", False, good.equal)
        with pytest.raises(krc.errors.NotFoundError):
            old.compare(new, "none")


@pytest.mark.parametrize("values", [[b"old", b"new"], [b"new", b"old"]])
def test_compare_with_cleanup(tmp_path, values):
    here = write_log(tmp_path / "here", [Record(b"new", b"k")])
    there = write_log(tmp_path / "there", [Record(value, b"k") for value in values])
    for name in "cleaner", "replication":
        (here / f"{name}-offset-checkpoint").write_text("0\n1\nt 0 1\n")
    with krc.Admin({"log.dirs": str(here)}) as old, krc.Admin({"log.dirs": str(there)}) as new:
        strict, row = *old.compare(new), *old.compare(new, allow_cleanup=True)
    assert not strict.is_sound and not row.is_equal and not row.is_behind
    if values[-1] == b"new":
        assert (row.is_sound, row.compacted, row.not_excused) == (True, 1, None)
    else:
        assert (row.is_sound, row.different_keys) == (False, 1) and "offset 1" in row.not_excused


def test_several_groups_and_undo(source, stored, tmp_path):
    before, moved = {"a": {("txns", 0): 1}}, {"a": {("txns", 0): 9}, "b": {("txns", 0): 5}}
    with krc.Admin(source) as old, krc.Admin(stored) as new:
        new.set_offsets(before)
        plan = old.plan_migration(new, moved, report=tmp_path / "report")
        plan.apply()
        assert [change.migration.group for change in plan] == ["a", "b"]
        assert new.fetch_offsets().to_dict() == moved
        assert [c.new_offset for c in new.plan_undo(tmp_path / "report", only_group="b")] == [None]
        with pytest.raises(krc.errors.InvalidError):
            new.plan_undo(tmp_path / "report", only_group=[])
        new.plan_undo(tmp_path / "report").apply()
        assert new.fetch_offsets().to_dict() == before
