"""Recognizes an exhausted AUTO_INCREMENT column of MySQL, which reports it as a duplicate key."""

import re

from ._database import Action, Database
from ._dialects import MYSQL
from ._failures import driver_errors

BITS = {"tinyint": 8, "smallint": 16, "mediumint": 24, "int": 32, "bigint": 64}
LARGEST = {2 ** (bits - 1) - 1: (name, False) for name, bits in BITS.items()}
LARGEST |= {2**bits - 1: (name, True) for name, bits in BITS.items()}

DUPLICATE_ENTRY = re.compile(r"Duplicate entry '(\d+)' for key '(?:(.+)\.)?PRIMARY'")
# Before 8.0.19, the message does not name the table.
FIND_COLUMN = """SELECT 1 FROM information_schema.columns WHERE table_schema = DATABASE()
AND {table} IN (table_name, '') AND column_key = 'PRI' AND extra = 'auto_increment'
AND data_type = {type} AND (LOCATE('unsigned', column_type) > 0) = {is_unsigned}"""


def has_run_out_of_ids(database: Database, error: Exception) -> bool:
    if database.dialect is not MYSQL:
        return False
    for found in filter(None, (DUPLICATE_ENTRY.search(str(it)) for it in driver_errors(error))):
        if kind := LARGEST.get(int(found[1])):
            values = {"table": found[2] or "", "type": kind[0], "is_unsigned": kind[1]}
            return bool(database.execute(Action("list the columns"), FIND_COLUMN, **values).rows)
    return False
