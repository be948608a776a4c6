"""The SQL of each database.

A statement takes all its rows as one parameter in JSON.  So it needs one round trip for any number
of partitions, and its text never changes.
"""

from collections.abc import Callable
from typing import NamedTuple

from .. import errors

FORMAT_VERSION = 1

# A member that freezes between its UPDATE and its COMMIT keeps the rows locked.  The server ends
# its session after this time, so that its successor can go on.
FROZEN_SECONDS = 10

TABLES = {
    "krc_checkpoints": """\
CREATE TABLE IF NOT EXISTS krc_checkpoints (
    group_id {name} NOT NULL,
    topic {name} NOT NULL,
    partition_id INTEGER NOT NULL,
    next_offset BIGINT NOT NULL,
    checkpoint TEXT,
    token VARCHAR(32) NOT NULL DEFAULT '',
    format_version INTEGER NOT NULL DEFAULT 1,
    PRIMARY KEY (group_id, topic, partition_id)
){options}""",
    "krc_losses": """\
CREATE TABLE IF NOT EXISTS krc_losses (
    id {serial} PRIMARY KEY,
    group_id {name} NOT NULL,
    topic {name} NOT NULL,
    partition_id INTEGER NOT NULL,
    from_offset BIGINT NOT NULL,
    to_offset BIGINT,
    reason TEXT NOT NULL,
    message TEXT NOT NULL,
    recorded_at {time} NOT NULL DEFAULT CURRENT_TIMESTAMP
){options}""",
}

# The table `given` has the rows of the JSON parameter.  All statements use the same columns.
GIVEN = {
    "topic": "VARCHAR(255)",
    "partition_id": "INTEGER",
    "from_offset": "BIGINT",
    "to_offset": "BIGINT",
    "tag": "VARCHAR(32)",  # the token that the member has seen, or the reason of a loss
    "detail": "TEXT",  # the text of a checkpoint, or the message of a loss
}

SELECT = """SELECT topic, partition_id, next_offset, checkpoint, token, format_version
FROM krc_checkpoints WHERE group_id = {group}"""

INSERT = """INSERT INTO krc_checkpoints
(group_id, topic, partition_id, next_offset, checkpoint, token)
SELECT {group}, topic, partition_id, to_offset, detail, {token} FROM {given}"""

RECORD = """INSERT INTO krc_losses
(group_id, topic, partition_id, from_offset, to_offset, reason, message)
SELECT {group}, topic, partition_id, from_offset, to_offset, tag, detail FROM {given}"""

MOVE = "SET next_offset = to_offset, checkpoint = detail, token = {token}"
FENCE = """WHERE group_id = {group} AND c.topic = given.topic
AND c.partition_id = given.partition_id AND next_offset = from_offset AND token = tag"""

# In a backlog, most transactions move one row.  That is cheaper without JSON and a join.
MOVE_ONE = """UPDATE krc_checkpoints SET next_offset = {arg}, checkpoint = {arg}, token = {arg}
WHERE group_id = {arg} AND topic = {arg} AND partition_id = {arg}
AND next_offset = {arg} AND token = {arg}{limit_idle_time}"""

# In PostgreSQL, a setting lasts until its transaction ends.  So an UPDATE can check that the
# handler has not ended krc's transaction, which saves the round trip for releasing the savepoint.
SAVEPOINT = "SAVEPOINT krc_handler"
MARK_TRANSACTION = "SET LOCAL krc.handler = 'called'"
IS_MARKED = " AND current_setting('krc.handler', true) = 'called'"


def columns(define: Callable[[int, str, str], str]) -> str:
    return ", ".join(define(i, name, kind) for i, (name, kind) in enumerate(GIVEN.items()))


class Dialect(NamedTuple):
    words: dict[str, str]  # for the fields in braces
    update: str
    list_tables: str  # yields each table's name, and whether it has transactions and exact names

    def sql(self, template: str) -> str:
        return template.format_map(self.words)


SQLITE = Dialect(
    {
        "name": "TEXT",
        "serial": "INTEGER",
        "time": "TEXT",
        "options": "",
        "group": ":group",
        "token": ":token",
        "arg": "?",
        "limit_idle_time": "",
        # The LIMIT keeps SQLite from parsing the JSON again for each row of the other table.
        "given": "(SELECT {} FROM json_each(:rows) LIMIT -1) given".format(
            columns(lambda i, name, _: f"json_extract(value, '$[{i}]') AS {name}")
        ),
    },
    f"UPDATE krc_checkpoints AS c {MOVE} FROM {{given}} {FENCE}",
    "SELECT name, 1, 1 FROM sqlite_master WHERE type = 'table'",
)

POSTGRESQL = Dialect(
    {
        "name": "TEXT",
        "serial": "BIGINT GENERATED ALWAYS AS IDENTITY",
        "time": "TIMESTAMPTZ",
        "options": "",
        "group": "%(group)s",
        "token": "%(token)s",
        "arg": "%s",
        "limit_idle_time": " AND (SELECT set_config('idle_in_transaction_session_timeout', "
        f"'{FROZEN_SECONDS}s', true)) <> ''",
        "given": "(SELECT {} FROM jsonb_array_elements(%(rows)s::jsonb)) given".format(
            columns(lambda i, name, kind: f"(value ->> {i})::{kind} AS {name}")
        ),
    },
    # The arrays let the planner look the rows up, instead of reading all rows of the group.
    f"UPDATE krc_checkpoints AS c {MOVE} FROM {{given}} {FENCE} "
    "AND c.topic = ANY(ARRAY(SELECT topic FROM {given})) "
    "AND c.partition_id = ANY(ARRAY(SELECT partition_id FROM {given})){limit_idle_time}",
    "SELECT relname, true, true FROM pg_class "
    "WHERE oid IN (to_regclass('krc_checkpoints'), to_regclass('krc_losses'))",
)

EXACT = " CHARACTER SET utf8mb4 COLLATE utf8mb4_nopad_bin"
MARIADB = Dialect(
    {
        "name": "VARCHAR(255)",
        "serial": "BIGINT AUTO_INCREMENT",
        "time": "DATETIME",
        "options": f" ENGINE=InnoDB{EXACT}",
        "group": "%(group)s",
        "token": "%(token)s",
        "arg": "%s",
        "limit_idle_time": "",
        "given": "JSON_TABLE(%(rows)s, '$[*]' COLUMNS ({})) given".format(
            columns(
                lambda i, name, kind: f"{name} {kind}{EXACT * ('INT' not in kind)} PATH '$[{i}]'"
            )
        ),
    },
    # InnoDB locks each row that it scans, so it must look the rows up by their keys.
    f"UPDATE {{given}} STRAIGHT_JOIN krc_checkpoints c FORCE INDEX (PRIMARY) {MOVE} {FENCE}",
    "SELECT table_name, transactions = 'YES', table_collation = 'utf8mb4_nopad_bin' "
    "FROM information_schema.tables JOIN information_schema.engines USING (engine) "
    "WHERE table_schema = DATABASE()",
)

DIALECTS = {"sqlite": SQLITE, "postgresql": POSTGRESQL, "mariadb": MARIADB, "mysql": MARIADB}


def schema(dialect: str) -> str:
    """The statements that create krc's tables, for "sqlite", "postgresql" or "mariadb".

    "mysql" is SQLAlchemy's other name for MariaDB.
    """
    if dialect not in DIALECTS:
        raise errors.InvalidError(
            f'there is no dialect {dialect!r}: pass "sqlite", "postgresql" or "mariadb"'
        )
    return "\n".join(f"{DIALECTS[dialect].sql(table)};" for table in TABLES.values())
