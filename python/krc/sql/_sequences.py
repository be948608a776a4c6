"""Recognizes an exhausted AUTO_INCREMENT column of MySQL, which reports it as a duplicate key."""

import re

from ._database import Action, Database
from ._dialects import MYSQL
from ._failures import driver_errors

BITS = {"tinyint": 8, "smallint": 16, "mediumint": 24, "int": 32, "bigint": 64}
LARGEST = {str(2 ** (bits - 1) - 1): (name, False) for name, bits in BITS.items()}
LARGEST |= {str(2**bits - 1): (name, True) for name, bits in BITS.items()}

# Hyphens separate the values of a composite key.  Before 8.0.19, the table is not named.
DUPLICATE_ENTRY = re.compile(r"Duplicate entry '(.*)' for key '(?:([^']+)\.)?([^'.]+)'")
FIND_COLUMN = """SELECT 1 FROM information_schema.columns
JOIN information_schema.statistics USING (table_schema, table_name, column_name)
WHERE table_schema = DATABASE() AND {table} IN (table_name, '') AND index_name = {key}
AND (seq_in_index = 1) = {is_first} AND LOCATE('auto_increment', extra) > 0
AND data_type = {type} AND (LOCATE('unsigned', column_type) > 0) = {is_unsigned}"""


def has_run_out_of_ids(database: Database, error: Exception) -> bool:
    if database.dialect is not MYSQL:
        return False
    for found in filter(None, (DUPLICATE_ENTRY.search(str(it)) for it in driver_errors(error))):
        for place, value in enumerate(found[1].split("-")):
            if kind := LARGEST.get(value):
                key = {"table": found[2] or "", "key": found[3], "is_first": place == 0}
                column = {"type": kind[0], "is_unsigned": kind[1]}
                if database.execute(Action("list the columns"), FIND_COLUMN, **key, **column).rows:
                    return True
    return False
