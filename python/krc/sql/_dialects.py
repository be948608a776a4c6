"""The SQL of each database.

A statement takes all its rows as one parameter in JSON.  So it needs one round trip for any number
of partitions, and its text never changes.  A field in braces is a word of the dialect, the name of
one of krc's tables, or else a parameter.
"""

import re
import string
from collections.abc import Callable, Mapping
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
FROM {krc_checkpoints} WHERE group_id = {group}"""

INSERT = """INSERT INTO {krc_checkpoints}
(group_id, topic, partition_id, next_offset, checkpoint, token)
SELECT {group}, topic, partition_id, to_offset, detail, {token} FROM {given}"""

# Early versions of MySQL 8 refuse a null in JSON_TABLE, so -1 stands for it.
RECORD = """INSERT INTO {krc_losses}
(group_id, topic, partition_id, from_offset, to_offset, reason, message)
SELECT {group}, topic, partition_id, from_offset, NULLIF(to_offset, -1), tag, detail FROM {given}"""

RENAME = """UPDATE {krc_checkpoints} SET topic = {new_name}
WHERE group_id = {group} AND topic = {old_name} AND token = {token}"""

MOVE = "SET next_offset = to_offset, checkpoint = detail, token = {token}"
FENCE = """WHERE group_id = {group} AND c.topic = given.topic
AND c.partition_id = given.partition_id AND next_offset = from_offset AND token = tag"""

# In a backlog, most transactions move one row.  That is cheaper without JSON and a join.
MOVE_ONE = """UPDATE {krc_checkpoints}
SET next_offset = {to_offset}, checkpoint = {detail}, token = {token}
WHERE group_id = {group} AND topic = {topic} AND partition_id = {partition_id}
AND next_offset = {from_offset} AND token = {tag}{limit_idle_time}"""

# In PostgreSQL, this label lasts as long as its transaction.  An UPDATE can end with the condition.
SET_LABEL = "SET LOCAL krc.handler = 'called'"
IF_LABELLED = " AND current_setting('krc.handler', true) = 'called'"


def columns(define: Callable[[int, str, str], str]) -> str:
    return ", ".join(define(i, name, kind) for i, (name, kind) in enumerate(GIVEN.items()))


class Statement(NamedTuple):
    text: str
    parameters: list[str]


class Dialect(NamedTuple):
    words: dict[str, str]
    update: str
    # Yields each table's name, its qualified name, and whether it has transactions and exact names.
    list_tables: str
    count_writes: str  # the sum of its last column grows when the connection writes
    take_write_lock: str = ""
    before_update: str = ""  # changes settings of the session,
    after_transaction: str = ""  # and this restores them

    def statement(self, template: str, tables: Mapping[str, str], placeholder: str) -> Statement:
        for name, word in self.words.items():
            template = template.replace(f"{{{name}}}", word)
        text, parameters = "", []
        for literal, field, _, _ in string.Formatter().parse(template):
            text += literal
            if field and field in tables:
                text += tables[field].replace("%", "%%" if placeholder == "%s" else "%")
            elif field:
                parameters.append(field)
                text += placeholder.format(len(parameters))
        return Statement(text, parameters)


SQLITE = Dialect(
    {
        "name": "TEXT",
        "serial": "INTEGER",
        "time": "TEXT",
        "options": "",
        "limit_idle_time": "",
        # The LIMIT keeps SQLite from parsing the JSON again for each row of the other table.
        "given": "(SELECT {} FROM json_each({{rows}}) LIMIT -1) given".format(
            columns(lambda i, name, _: f"json_extract(value, '$[{i}]') AS {name}")
        ),
    },
    update=f"UPDATE {{krc_checkpoints}} AS c {MOVE} FROM {{given}} {FENCE}",
    list_tables="SELECT name, name, 1, 1 FROM sqlite_master WHERE type = 'table'",
    count_writes="SELECT total_changes()",
    # A transaction that has read cannot wait for the write lock, so it may take that first.
    take_write_lock="UPDATE {krc_checkpoints} SET token = token WHERE 0",
)

POSTGRESQL = Dialect(
    {
        "name": "TEXT",
        "serial": "BIGINT GENERATED ALWAYS AS IDENTITY",
        "time": "TIMESTAMPTZ",
        "options": "",
        "limit_idle_time": " AND (SELECT set_config('idle_in_transaction_session_timeout', "
        f"'{FROZEN_SECONDS}s', true)) <> ''",
        # The parameter is a text, because the application may have its own codec for JSON.
        "given": "(SELECT {} FROM jsonb_array_elements({{rows}}::text::jsonb)) given".format(
            columns(lambda i, name, kind: f"(value ->> {i})::{kind} AS {name}")
        ),
    },
    # The arrays let the planner look the rows up, instead of reading all rows of the group.
    update="WITH given AS (SELECT * FROM {given}) "
    f"UPDATE {{krc_checkpoints}} AS c {MOVE} FROM given {FENCE} "
    "AND c.topic = ANY(ARRAY(SELECT topic FROM given)) "
    "AND c.partition_id = ANY(ARRAY(SELECT partition_id FROM given)){limit_idle_time}",
    list_tables="SELECT relname, concat(relnamespace::regnamespace, '.', relname), true, true "
    "FROM pg_class WHERE oid IN (to_regclass('krc_checkpoints'), to_regclass('krc_losses'))",
    count_writes="SELECT count(txid_current_if_assigned())",
)


def innodb(collation: str, idle_timeout: str) -> Dialect:
    exact = f" CHARACTER SET utf8mb4 COLLATE {collation}"
    given = columns(
        lambda i, name, kind: f"{name} {kind}{exact * ('INT' not in kind)} PATH '$[{i}]'"
    )
    return Dialect(
        {
            "name": "VARCHAR(255)",
            "serial": "BIGINT AUTO_INCREMENT",
            "time": "DATETIME",
            "options": f" ENGINE=InnoDB{exact}",
            "collation": collation,
            "limit_idle_time": "",
            "given": f"JSON_TABLE({{rows}}, '$[*]' COLUMNS ({given})) given",
        },
        # InnoDB locks each row that it scans, so it must look the rows up by their keys.
        update="UPDATE {given} STRAIGHT_JOIN {krc_checkpoints} c FORCE INDEX (PRIMARY) "
        f"{MOVE} {FENCE}",
        list_tables="SELECT table_name, "
        "CONCAT('`', REPLACE(table_schema, '`', '``'), '`.', table_name), "
        "transactions = 'YES', table_collation = '{collation}' "
        "FROM information_schema.tables JOIN information_schema.engines USING (engine) "
        "WHERE table_schema = DATABASE()",
        count_writes="SHOW SESSION STATUS "
        "WHERE variable_name REGEXP '^Com_(insert|update|delete|replace|load)'",
        # sql_safe_updates refuses the scan of `given`.
        before_update=f"SET @krc_timeout = @@{idle_timeout}, @krc_safe = @@sql_safe_updates, "
        f"{idle_timeout} = {FROZEN_SECONDS}, sql_safe_updates = 0",
        after_transaction=f"SET {idle_timeout} = @krc_timeout, sql_safe_updates = @krc_safe",
    )


MARIADB = innodb("utf8mb4_nopad_bin", "idle_write_transaction_timeout")
MYSQL = innodb("utf8mb4_0900_bin", "wait_timeout")

DIALECTS = {
    "sqlite": SQLITE,
    "postgresql": POSTGRESQL,
    "mariadb": MARIADB,
    "mysql": MARIADB,
    "mysql8": MYSQL,
}


def mariadb_or_mysql(version: str) -> Dialect:
    """The same drivers serve both.  `version` is the result of VERSION()."""
    if "mariadb" in version.lower():
        return MARIADB
    if [int(number) for number in re.findall(r"\d+", version)[:3]] < [8, 0, 17]:
        raise errors.UnsupportedError(
            f"MySQL {version} lacks the collation of krc's tables: upgrade to 8.0.17 or later"
        )
    return MYSQL


def schema(dialect: str) -> str:
    """Returns the SQL that creates krc's tables, for "sqlite", "postgresql", "mariadb" or "mysql8".

    "mysql8" is for MySQL 8.0.17 and later.  "mysql" is SQLAlchemy's other name for MariaDB.
    """
    if dialect not in DIALECTS:
        raise errors.InvalidError(
            'there is no such dialect: pass "sqlite", "postgresql", "mariadb" or "mysql8"'
        )
    return "\n".join(f"{table.format_map(DIALECTS[dialect].words)};" for table in TABLES.values())
