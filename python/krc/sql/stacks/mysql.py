"""PyMySQL, mysqlclient and aiomysql, for MariaDB and MySQL."""

import re
import sys

from .base import Adapter, Result, Stack, Values, is_a, result_of
from .library import Cause, Library

CAUSES: dict[object, Cause] = {
    1020: Cause.CONFLICT,  # ER_CHECKREAD, with innodb_snapshot_isolation
    1205: Cause.CONFLICT,  # ER_LOCK_WAIT_TIMEOUT
    1213: Cause.CONFLICT,  # ER_LOCK_DEADLOCK
    1317: Cause.CONFLICT,  # ER_QUERY_INTERRUPTED
    1969: Cause.CONFLICT,  # MariaDB's ER_STATEMENT_TIMEOUT
    3024: Cause.CONFLICT,  # MySQL's ER_QUERY_TIMEOUT
    3101: Cause.CONFLICT,  # MySQL's ER_TRANSACTION_ROLLBACK_DURING_COMMIT, in Group Replication
    3572: Cause.CONFLICT,  # MySQL's ER_LOCK_NOWAIT
    1047: Cause.CONNECTION,  # ER_UNKNOWN_COM_ERROR, from a node of Galera that is not ready
    1053: Cause.CONNECTION,  # ER_SERVER_SHUTDOWN
    1290: Cause.CONNECTION,  # ER_OPTION_PREVENTS_STATEMENT, with read_only
    1792: Cause.CONNECTION,  # ER_CANT_EXECUTE_IN_READ_ONLY_TRANSACTION
    1836: Cause.CONNECTION,  # ER_READ_ONLY_MODE
    1927: Cause.CONNECTION,  # MariaDB's ER_CONNECTION_KILLED
    4031: Cause.CONNECTION,  # MySQL's ER_CLIENT_INTERACTION_TIMEOUT
    1044: Cause.DENIED,  # ER_DBACCESS_DENIED_ERROR
    1142: Cause.DENIED,  # ER_TABLEACCESS_DENIED_ERROR
    1143: Cause.DENIED,  # ER_COLUMNACCESS_DENIED_ERROR
    1146: Cause.NO_TABLE,  # ER_NO_SUCH_TABLE
    1054: Cause.NO_COLUMN,  # ER_BAD_FIELD_ERROR
    1644: Cause.TRIGGER,  # ER_SIGNAL_EXCEPTION
    167: Cause.EXHAUSTED,  # MariaDB's HA_ERR_AUTOINC_ERANGE
    1467: Cause.EXHAUSTED,  # ER_AUTOINC_READ_FAILED
    4084: Cause.EXHAUSTED,  # MariaDB's ER_SEQUENCE_RUN_OUT
    1271: Cause.UNCLEAR,  # ER_CANT_AGGREGATE_NCOLLATIONS
    # Not every driver raises DataError or IntegrityError for these.
    1048: Cause.BAD_DATA,  # ER_BAD_NULL_ERROR
    1118: Cause.BAD_DATA,  # ER_TOO_BIG_ROWSIZE
    1241: Cause.BAD_DATA,  # ER_OPERAND_COLUMNS, for a list in place of a value
    1292: Cause.BAD_DATA,  # ER_TRUNCATED_WRONG_VALUE
    1300: Cause.BAD_DATA,  # ER_INVALID_CHARACTER_STRING
    1301: Cause.BAD_DATA,  # ER_WARN_ALLOWED_PACKET_OVERFLOWED
    1364: Cause.BAD_DATA,  # ER_NO_DEFAULT_FOR_FIELD
    1365: Cause.BAD_DATA,  # ER_DIVISION_BY_ZERO
    1366: Cause.BAD_DATA,  # ER_TRUNCATED_WRONG_VALUE_FOR_FIELD
    1367: Cause.BAD_DATA,  # ER_ILLEGAL_VALUE_FOR_TYPE
    1369: Cause.BAD_DATA,  # ER_VIEW_CHECK_FAILED
    1411: Cause.BAD_DATA,  # ER_WRONG_VALUE_FOR_TYPE
    1416: Cause.BAD_DATA,  # ER_CANT_CREATE_GEOMETRY_OBJECT
    1525: Cause.BAD_DATA,  # ER_WRONG_VALUE
    1526: Cause.BAD_DATA,  # ER_NO_PARTITION_FOR_GIVEN_VALUE
    1690: Cause.BAD_DATA,  # ER_DATA_OUT_OF_RANGE
    1748: Cause.BAD_DATA,  # ER_ROW_DOES_NOT_MATCH_GIVEN_PARTITION_SET
    1916: Cause.BAD_DATA,  # MariaDB's ER_DATA_OVERFLOW
    1958: Cause.BAD_DATA,  # MariaDB's ER_BAD_BASE64_DATA
    1977: Cause.BAD_DATA,  # MariaDB's ER_CANNOT_CONVERT_CHARACTER
    3020: Cause.BAD_DATA,  # MySQL's ER_INVALID_ARGUMENT_FOR_LOGARITHM
    3037: Cause.BAD_DATA,  # MySQL's ER_GIS_INVALID_DATA
    3048: Cause.BAD_DATA,  # MariaDB's ER_STD_OUT_OF_RANGE_ERROR
    3070: Cause.BAD_DATA,  # MySQL's ER_INVALID_GEOJSON_MISSING_MEMBER
    3071: Cause.BAD_DATA,  # MySQL's ER_INVALID_GEOJSON_WRONG_TYPE
    3072: Cause.BAD_DATA,  # MySQL's ER_INVALID_GEOJSON_UNSPECIFIED
    3140: Cause.BAD_DATA,  # MySQL's ER_INVALID_JSON_TEXT
    3141: Cause.BAD_DATA,  # MySQL's ER_INVALID_JSON_TEXT_IN_PARAM
    3144: Cause.BAD_DATA,  # MySQL's ER_INVALID_JSON_CHARSET
    3146: Cause.BAD_DATA,  # MySQL's ER_INVALID_TYPE_FOR_JSON
    3151: Cause.BAD_DATA,  # MySQL's ER_JSON_KEY_TOO_BIG
    3155: Cause.BAD_DATA,  # MySQL's ER_NUMERIC_JSON_VALUE_OUT_OF_RANGE
    3156: Cause.BAD_DATA,  # MySQL's ER_INVALID_JSON_VALUE_FOR_CAST
    3157: Cause.BAD_DATA,  # MySQL's ER_JSON_DOCUMENT_TOO_DEEP
    3158: Cause.BAD_DATA,  # MySQL's ER_JSON_DOCUMENT_NULL_KEY
    3516: Cause.BAD_DATA,  # MySQL's ER_UNEXPECTED_GEOMETRY_TYPE
    3616: Cause.BAD_DATA,  # MySQL's ER_LONGITUDE_OUT_OF_RANGE
    3617: Cause.BAD_DATA,  # MySQL's ER_LATITUDE_OUT_OF_RANGE
    3665: Cause.BAD_DATA,  # MySQL's ER_MISSING_JSON_TABLE_VALUE
    3666: Cause.BAD_DATA,  # MySQL's ER_WRONG_JSON_TABLE_VALUE
    3669: Cause.BAD_DATA,  # MySQL's ER_JT_VALUE_OUT_OF_RANGE
    3731: Cause.BAD_DATA,  # MySQL's ER_GEOMETRY_PARAM_LONGITUDE_OUT_OF_RANGE
    3732: Cause.BAD_DATA,  # MySQL's ER_GEOMETRY_PARAM_LATITUDE_OUT_OF_RANGE
    3752: Cause.BAD_DATA,  # MySQL's ER_WARN_DATA_OUT_OF_RANGE_FUNCTIONAL_INDEX
    3819: Cause.BAD_DATA,  # MySQL's ER_CHECK_CONSTRAINT_VIOLATED
    3854: Cause.BAD_DATA,  # MySQL's ER_CANNOT_CONVERT_STRING
    3903: Cause.BAD_DATA,  # MySQL's ER_INVALID_JSON_VALUE_FOR_FUNC_INDEX
    3907: Cause.BAD_DATA,  # MySQL's ER_FUNCTIONAL_INDEX_DATA_IS_TOO_LONG
    3908: Cause.BAD_DATA,  # MySQL's ER_WRONG_MVI_VALUE
    3966: Cause.BAD_DATA,  # MySQL's ER_MISSING_JSON_VALUE
    3967: Cause.BAD_DATA,  # MySQL's ER_MULTIPLE_JSON_VALUES
    3988: Cause.BAD_DATA,  # MySQL's ER_IMPOSSIBLE_STRING_CONVERSION
    4025: Cause.BAD_DATA,  # MariaDB's ER_CONSTRAINT_FAILED
    4078: Cause.BAD_DATA,  # MariaDB's ER_ILLEGAL_PARAMETER_DATA_TYPES2_FOR_OPERATION
    4176: Cause.BAD_DATA,  # MariaDB's ER_JSON_TABLE_ERROR_ON_FIELD
    4178: Cause.BAD_DATA,  # MariaDB's ER_JSON_TABLE_SCALAR_EXPECTED
    4179: Cause.BAD_DATA,  # MariaDB's ER_JSON_TABLE_MULTIPLE_MATCHES
    6138: Cause.BAD_DATA,  # MySQL's ER_TO_VECTOR_CONVERSION
}
# MariaDB's errors for bad JSON.  In MySQL, these numbers have other meanings.
BAD_JSON = (
    4035,  # ER_JSON_BAD_CHR
    4036,  # ER_JSON_NOT_JSON_CHR
    4037,  # ER_JSON_EOS
    4038,  # ER_JSON_SYNTAX
    4039,  # ER_JSON_ESCAPING
    4040,  # ER_JSON_DEPTH
)
BAD_GEOJSON = 4048, 4049, 4050  # ER_GEOJSON_INCORRECT, _TOO_FEW_POINTS and _NOT_CLOSED
MIXED_COLLATIONS = 1267, 1270  # of two and of three operands, which the message describes
OPERAND = re.compile(r"\((\w+),([A-Z]+)\)")  # its collation, and where that comes from


class Mysqlclient(Stack):
    family = "mysql"
    _cursors = "MySQLdb.cursors"

    def prepare(self) -> None:
        self.db.commit()
        self.db.autocommit(False)

    def execute(self, statement: str, values: Values = ()) -> Result:
        with self.db.cursor(sys.modules[self._cursors].Cursor) as cursor:
            cursor.execute(statement, values or None)
            return result_of(cursor)

    def is_lost(self) -> bool:
        try:
            self.db.ping()
        except self.db.Error:
            return bool(self.db.open)  # only close() resets it
        return False


class PyMySQL(Mysqlclient):
    _cursors = "pymysql.cursors"

    def is_lost(self) -> bool:
        return not self.db.open and not self.db._closed

    def fileno(self) -> int:
        return int(self.db._sock.fileno())


class AiomysqlAdapter(Adapter):
    family = "mysql"

    def prepare(self) -> None:
        self.db.autocommit(False)

    def is_lost(self) -> bool:
        return bool(self.db.driver_connection.closed)

    def fileno(self) -> int:
        return int(self.db.driver_connection._writer.get_extra_info("socket").fileno())


def has_unfit_literal(message: str) -> bool:
    """Whether a literal does not fit into a column's character set.  If two columns have different
    collations, every record fails."""
    operands = OPERAND.findall(message)
    fixed = {name for name, origin in operands if origin in ("IMPLICIT", "EXPLICIT", "NONE")}
    return len(fixed) == 1 and any(origin == "COERCIBLE" for _, origin in operands)


def cause_of(error: BaseException) -> Cause:
    code = error.args[0] if error.args else None
    if str(code).endswith("can not be used with MySQL"):  # NaN or infinity
        return Cause.BAD_DATA
    if code in MIXED_COLLATIONS and has_unfit_literal(str(error)):
        return Cause.BAD_DATA
    if code in BAD_JSON and "JSON" in str(error):
        return Cause.BAD_DATA
    if code in BAD_GEOJSON and "GeoJSON" in str(error):
        return Cause.BAD_DATA
    if code == 4078 and "regular expression" in str(error):  # MySQL's ER_REGEXP_MISSING_FILE
        return Cause.OTHER
    return CAUSES.get(code, Cause.OTHER)


def is_collision(error: BaseException) -> bool:
    return error.args[:1] in ((1020,), (1213,), (3101,))


Library(
    "pymysql",
    "PyMySQL",
    oldest="1.0",
    version="VERSION",
    cause_of=cause_of,
    is_collision=is_collision,
    open=lambda db, _: PyMySQL(db) if is_a(db, "pymysql.connections") else None,
).register()
Library(
    "MySQLdb",
    "mysqlclient",
    oldest="2.1",
    version="version_info",
    cause_of=cause_of,
    is_collision=is_collision,
    open=lambda db, _: Mysqlclient(db) if is_a(db, "MySQLdb.connections") else None,
).register()
Library(
    "aiomysql",  # it raises the errors of PyMySQL
    "aiomysql",
    oldest="0.1",
    open_adapted=lambda db, adapter: AiomysqlAdapter(adapter) if is_a(db, "aiomysql") else None,
).register()
