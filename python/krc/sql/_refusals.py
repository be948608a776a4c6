"""Says why a service does not continue, and names the safest cure."""

from collections.abc import Callable

from .. import errors
from ._marks import identity_of
from ._retries import NAMES_MAX
from ._rules import Facts, Verdict
from ._shell import argument

ADDRESSES = "Add the brokers' addresses to each command"


def selection(group: str, topic: str) -> str:
    return f"{argument('-g', group)} {argument('-t', topic)}"


def renaming(facts: Facts, old_name: str) -> str:
    mapping = argument("--map-topic", f"{old_name}={facts.topic}")
    return f" {mapping}" if old_name != facts.topic else ""


def translation(facts: Facts, old_name: str) -> str:
    return (
        f'export only the rows of "{old_name}" to old.csv (topic, partition_id and next_offset), '
        f"run krc offsets translate{renaming(facts, old_name)} --from-file old.csv --to-file "
        "new.csv from the old cluster or the backup to this cluster, follow its warnings, "
        "and write the new topic and offsets into the rows, with NULL in the column checkpoint"
    )


def migration(facts: Facts, old_name: str, group: str) -> str:
    """Only the rows say what is saved, so --force may overwrite whatever the group has here."""
    return (
        "stop all members and MirrorMaker's sync of offsets, and run krc offsets migrate "
        f"{selection(group, old_name)}{renaming(facts, old_name)} --force --execute from that "
        "cluster to this one"
    )


def last_resort(facts: Facts, old_name: str) -> str:
    """A migration cannot help if the old cluster is gone, or its group has lost the marks."""
    return f"If the migration fails, or this refusal comes again, {translation(facts, old_name)}"


def moved_inexactly(facts: Facts, _partition: int, _group: str) -> str:
    number = facts.unproven[0]
    offset, move = facts.all_rows[facts.old_name][number].next_offset, facts.moves.get(number)
    if facts.move_of_row(number):
        why = (
            "krc could not prove that its new offset neither repeats nor skips records, nor brings "
            "aborted ones"
        )
    elif move and move.from_offset != offset:
        why = f"the group was moved from offset {move.from_offset}"
    else:
        why = "the group's offset is not one to which krc has moved that row"
    return (
        f"the row of {facts.old_name}-{number} in krc_checkpoints is at offset {offset} of a topic "
        f"that this cluster lacks, and {why}; stop all members, "
        f"{translation(facts, facts.old_name)}"
    )


def unknown_cluster(facts: Facts, _partition: int, _group: str) -> str:
    return (
        "its rows in krc_checkpoints have another topic id and name no cluster, because they come "
        "from a backup or a log directory; if this topic is a copy, "
        f"{translation(facts, facts.old_name)}. Only if it has none of the saved records, set "
        "next_offset to 0 and checkpoint to NULL"
    )


def not_moved(facts: Facts, _partition: int, group: str) -> str:
    original = str(facts.original)
    carried_on = (
        "; if another client has saved all records up to the group's offsets, use --to-current "
        "in that command"
    )
    return (
        f'it has no rows in krc_checkpoints, but another cluster\'s topic "{original}" has, and a '
        "copy's records would be saved again or skipped; for a cutover, "
        f"{migration(facts, original, group)}. Only if this topic is no copy, run krc offsets "
        f"reset {selection(group, facts.topic)} --to-earliest --execute"
        f"{carried_on if facts.offsets else ''}. {last_resort(facts, original)}"
    )


def rows_lost(facts: Facts, _partition: int, group: str) -> str:
    which = selection(group, facts.topic)
    return (
        "the group has saved its records with krc.sql, but the database has lost the topic's rows "
        "in krc_checkpoints; connect to the right database, or restore the rows. "
        "If only these rows are gone, stop all members, and continue at the group's offsets, which "
        f"this command frees of their mark: krc offsets reset {which} --to-current --execute; "
        "the records that were saved since the last copy to the group then repeat: none after a "
        "clean stop, and otherwise usually those of three seconds. Only if the results are gone, "
        f"too, run krc offsets delete {which} --execute, and auto.offset.reset chooses the start"
    )


def other_client(facts: Facts, partition: int, group: str) -> str:
    return (
        f"another client has committed offset {facts.offsets[partition].offset} in partition "
        f"{partition}, but the row in krc_checkpoints is at {facts.rows[partition].next_offset}; "
        "if that client has saved the records in between, as in a rolling deploy, pass "
        'group_offsets="follow" to krc.sql.Consumer until the deploy is over. If it has saved '
        f"nothing, stop all members, and run krc offsets delete {selection(group, facts.topic)} "
        '--execute; or pass group_offsets="ignore"'
    )


def left_behind(facts: Facts, partition: int, group: str) -> str:
    return (
        f"the checkpoint is from cluster {facts.stranded[partition].cluster_id}, and the group's "
        "offsets in this cluster are not from krc.sql; if another client has saved all records up "
        "to these offsets, delete this topic's rows in krc_checkpoints, and the service starts "
        f"there. Otherwise {migration(facts, facts.old_name, group)}. "
        f"{last_resort(facts, facts.old_name)}"
    )


REASONS: dict[Verdict, Callable[[Facts, int, str], str]] = {
    Verdict.MOVED_INEXACTLY: moved_inexactly,
    Verdict.UNKNOWN_CLUSTER: unknown_cluster,
    Verdict.NOT_MOVED: not_moved,
    Verdict.ROWS_LOST: rows_lost,
    Verdict.OTHER_CLIENT: other_client,
    Verdict.LEFT_BEHIND: left_behind,
}


def refusal(verdict: Verdict, facts: Facts, partition: int, group: str) -> errors.Error:
    reason = REASONS[verdict](facts, partition, group)
    return errors.MismatchError(
        f'group "{group}" cannot continue in "{facts.topic}": {reason}. {ADDRESSES}'
    )


def other_cluster(facts: Facts, partition: int, group: str) -> str:
    return (
        f"{facts.topic}-{partition}: the checkpoint is from cluster "
        f'"{identity_of(facts.rows[partition]).cluster_id}", and this is cluster '
        f'"{facts.here.cluster_id}", where its offset could skip or repeat records; if the topic '
        f"was copied, {migration(facts, facts.topic, group)}. "
        f"{last_resort(facts, facts.topic)}. {ADDRESSES}"
    )


def doubtful_start(facts: Facts, group: str) -> str:
    start = "at another client's offsets" if facts.offsets else "by auto.offset.reset"
    return (
        f'group "{group}" starts "{facts.topic}" {start}, although krc_checkpoints has rows of '
        f'another cluster\'s topic "{facts.original}"; if this is a copy of that topic, records '
        "may be saved again or skipped. To start over, "
        f"{migration(facts, str(facts.original), group)}, and delete the rows of "
        f'"{facts.topic}" and the results that were saved from it. {ADDRESSES}'
    )


def renamed_start(facts: Facts, former: list[str], group: str) -> str:
    names = ", ".join(f'"{name}"' for name in former[-NAMES_MAX:])
    return (
        f'group "{group}" starts "{facts.topic}" at another client\'s offsets, and krc_checkpoints '
        f"has rows of topics that this member no longer reads, such as {names}; if "
        f'"{facts.topic}" is a restored copy of such a topic, the records that the other client '
        "has only read are skipped. In that case, stop all members, delete the rows of "
        f'"{facts.topic}" and the results that were saved from it, and restore the group again '
        "with --force"
    )
