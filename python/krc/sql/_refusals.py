"""Says why a service does not continue, and names the safest cure."""

import shlex
from collections.abc import Callable

from .. import errors
from ._rules import Facts, Verdict


def translation(facts: Facts, old_name: str) -> str:
    rename = f" --map-topic {old_name}={facts.topic}" if old_name != facts.topic else ""
    return (
        f'export only the rows of "{old_name}" as CSV (topic, partition_id and next_offset), run '
        f"krc offsets translate{rename} from the old cluster or the backup to this cluster, and "
        "write the new topic and offsets into the rows, with NULL in the column checkpoint"
    )


def moved_inexactly(facts: Facts, _partition: int, _group: str) -> str:
    number = facts.unproven[0]
    offset, move = facts.all_rows[facts.old_name][number].next_offset, facts.moves.get(number)
    if facts.move_of_row(number):
        why = "krc could not prove that its new offset neither repeats nor skips records"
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
    return (
        f'it has no rows in krc_checkpoints, but another cluster\'s topic "{facts.original}" has, '
        "and a copy's records would be saved again; for a cutover, stop all members, and run "
        f"krc offsets migrate -g {group} -t {facts.original} --map-topic "
        f"{facts.original}={facts.topic} --execute from that cluster to this one. Only if this "
        f"topic is no copy, run krc offsets reset -g {group} -t {facts.topic} --to-earliest "
        "--execute"
    )


def rows_lost(facts: Facts, _partition: int, group: str) -> str:
    which = f"-g {group} -t {facts.topic}"
    return (
        "the group has saved its records with krc.sql, but the database has lost the topic's rows "
        "in krc_checkpoints; connect to the right database, or restore the rows. "
        "If only these rows are gone, stop all members, and continue at the group's offsets, which "
        f"this command frees of their mark: krc offsets reset {which} --to-current --execute; "
        "the records that were saved since the last copy to the group then repeat: none after a "
        "clean stop, and otherwise usually those of three seconds. Only if the results are gone, "
        f"too, run krc offsets delete {which} --execute, and auto.offset.reset chooses the start"
    )


def other_client(facts: Facts, partition: int, _group: str) -> str:
    return (
        f"another client has committed offset {facts.offsets[partition].offset} in partition "
        f"{partition}, but the row in krc_checkpoints is at {facts.rows[partition].next_offset}; "
        "if that client has saved the records in between, as in a rolling deploy, pass "
        'group_offsets="follow" to krc.sql.Consumer. If it has not, pass group_offsets="ignore"'
    )


def left_behind(facts: Facts, partition: int, _group: str) -> str:
    return (
        f"the checkpoint is from cluster {facts.stranded[partition].cluster_id}, and the group's "
        "offsets in this cluster are not from krc.sql; if another client has saved all records up "
        "to these offsets, delete this topic's rows in krc_checkpoints, and the service starts "
        f"there. Otherwise {translation(facts, facts.old_name)}"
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
    reason = REASONS[verdict](facts, partition, shlex.quote(group))
    if "--execute" in reason:
        reason += ". Add the brokers' addresses to each command"
    return errors.MismatchError(f'group "{group}" cannot continue in "{facts.topic}": {reason}')
