"""Admin.compare, a migration of several groups, and its undo."""
import krc
import pytest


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
