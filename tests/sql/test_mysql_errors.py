"""The errors of MariaDB and MySQL: those of one record, of every record, and temporary ones."""

import pytest
from sites import App, inserts, numbers, on

TABLE = """CREATE TABLE cells (n INT, g GEOMETRY, j JSON,
s VARCHAR(9) COLLATE utf8mb3_general_ci, u VARCHAR(9) COLLATE utf8mb3_unicode_ci)"""
DEEP = "CONCAT(REPEAT('[', 200), REPEAT(']', 200))"
OPEN_RING = '{"type": "Polygon", "coordinates": [[[1, 1], [1, 2], [2, 2], [3, 3]]]}'


def setting(column, value):
    return f"UPDATE cells SET {column} = {value}"


def geojson(text):
    return setting("g", f"ST_GeomFromGeoJSON('{text}')")


def signal(code: int, text: str = "a test has raised this error") -> str:
    """Raises an error whose real cause needs a cluster, or a damaged server."""
    return f"SIGNAL SQLSTATE 'HY000' SET MYSQL_ERRNO = {code}, MESSAGE_TEXT = '{text}'"


def json_table(text, column):
    return f"SELECT * FROM JSON_TABLE('[{text}]', '$[*]' COLUMNS (a {column})) t"


ON_BOTH = {
    1118: "UPDATE wide SET " + ", ".join(f"c{i} = REPEAT('x', 900)" for i in range(11)),
    1301: setting("s", "REPEAT('a', 2000000000)"),
    1416: setting("g", "'x'"),
    1748: "INSERT INTO parts PARTITION (a) VALUES (15)",
}
OF_A_RECORD = {
    "mariadb": {
        1267: "SELECT 1 FROM cells WHERE s = '😀'",
        1270: "SELECT 1 FROM cells WHERE s IN ('😀', 'a')",
        1916: setting("n", "CAST(1e300 AS DECIMAL(65))"),
        1958: setting("s", "FROM_BASE64('!')"),
        1977: setting("s", "CONVERT('😀' USING latin1)"),
        3048: setting("n", "ST_Distance_Sphere(POINT(1, 100), POINT(1, 1))"),
        4035: setting("n", "JSON_LENGTH(CONVERT(x'2281FF22' USING cp1250))"),
        4036: setting("n", "JSON_LENGTH(CONCAT('[', CHAR(1), ']'))"),
        4037: setting("n", "JSON_LENGTH('[1')"),
        4038: setting("n", "JSON_LENGTH('[1}')"),
        4039: setting("n", "JSON_LENGTH(CONVERT(x'225C0122' USING utf8mb4))"),  # an escaped ^A
        4040: setting("n", f"JSON_LENGTH({DEEP})"),
        4048: geojson("{}"),
        4049: geojson('{"type": "LineString", "coordinates": []}'),
        4050: geojson(OPEN_RING),
        4176: json_table("{}", "INT PATH '$.a' ERROR ON EMPTY"),
        4178: json_table("[1]", "INT PATH '$' ERROR ON ERROR"),
        4179: json_table("[1, 2]", "INT PATH '$[*]' ERROR ON ERROR"),
    },
    "mysql8": {
        3020: setting("n", "LOG(-1)"),
        3037: setting("g", "ST_GeomFromText('POINT(1')"),
        3070: geojson("{}"),
        3071: geojson('{"type": 1}'),
        3072: geojson(OPEN_RING),
        3144: setting("j", "_binary'{}'"),
        3146: setting("n", "JSON_LENGTH(5)"),
        3151: setting("j", "JSON_OBJECT(REPEAT('a', 70000), 1)"),
        3155: setting("n", "JSON_EXTRACT('[1e30]', '$[0]')"),
        3156: setting("n", "JSON_EXTRACT('[\"a\"]', '$[0]')"),
        3157: setting("j", DEEP),
        3158: setting("j", "JSON_OBJECT(NULL, 1)"),
        3516: setting("n", "ST_Area(POINT(1, 1))"),
        3616: setting("g", "ST_GeomFromText('POINT(1 200)', 4326)"),
        3617: setting("g", "ST_GeomFromText('POINT(100 1)', 4326)"),
        3665: json_table("{}", "INT PATH '$.a' ERROR ON EMPTY"),
        3666: json_table("[1]", "INT PATH '$' ERROR ON ERROR"),
        3669: json_table("999", "TINYINT PATH '$' ERROR ON ERROR"),
        3731: setting("g", "ST_SRID(POINT(200, 1), 4326)"),
        3732: setting("g", "ST_SRID(POINT(1, 100), 4326)"),
        3752: setting("j", "'{\"a\": [-1]}'"),
        3854: "SELECT 1 FROM cells WHERE s = '😀'",
        3903: setting("j", '\'{"a": ["x"]}\''),
        3907: setting("j", '\'{"b": ["too long"]}\''),
        3908: setting("j", "'{\"a\": [[1]]}'"),
        3966: "SELECT JSON_VALUE('{}', '$.a' ERROR ON EMPTY)",
        3967: "SELECT JSON_VALUE('[1, 2]', '$[*]' ERROR ON ERROR)",
        3988: "SET @v = '😀'; PREPARE p FROM 'SELECT 1 FROM cells WHERE s = ?'; EXECUTE p USING @v",
        6138: setting("n", "LENGTH(STRING_TO_VECTOR('[x'))"),
    },
}
SERVERS = "mariadb: pymysql", "mariadb: MySQLdb", "mysql8: pymysql", "mysql8: MySQLdb"


@pytest.fixture(autouse=True)
def tables(app):
    wide = ", ".join(f"c{i} TEXT" for i in range(11))
    app.query(
        "DROP TABLE IF EXISTS cells, parts, wide",
        TABLE,
        "INSERT INTO cells (s) VALUES ('a')",
        "SET innodb_strict_mode = 0",
        f"CREATE TABLE wide ({wide}) ROW_FORMAT=COMPACT",
        "INSERT INTO wide VALUES ()",
        "CREATE TABLE parts (n INT) PARTITION BY LIST (n) "
        "(PARTITION a VALUES IN (1), PARTITION b VALUES IN (15))",
    )
    if app.server.dialect == "mysql8":
        app.query(
            "CREATE INDEX a ON cells ((CAST(j->'$.a' AS UNSIGNED ARRAY)))",
            "CREATE INDEX b ON cells ((CAST(j->'$.b' AS CHAR(3) ARRAY)))",
        )
    yield
    app.query("DROP TABLE cells, parts, wide")


@on(*SERVERS)
def test_errors_that_one_record_causes(app):
    def statements(batches):
        yield from inserts(batches)
        for n in numbers(batches):
            yield from failing[n].split("; ") if n < len(failing) else ()

    found, cases = [], ON_BOTH | OF_A_RECORD[app.server.dialect]
    on_bad = app.stack.handler(lambda _, error: found.append(error.args[0]) or ())
    for start in range(0, len(cases), 19):
        failing = [*cases.values()][start : start + 19]
        app.run(app.stack.handler(statements), records=30, on_bad=on_bad)
        assert app.saved() == [*range(len(failing), 30)]
        app.query("DELETE FROM saved", "UPDATE krc_checkpoints SET next_offset = 0")
    assert found == [*cases]


@on(*SERVERS)
def test_an_emoji_in_a_list_of_all_values(app):
    def statements(batches):
        values = ", ".join("'😀'" if n == 12 else f"'{n}'" for n in numbers(batches))
        return f"SELECT 1 FROM cells WHERE s IN ({values})", *inserts(batches)

    app.sets_aside([12], app.stack.handler(statements), records=30)


@on("mariadb: pymysql", "mysql8: MySQLdb")
@pytest.mark.parametrize(
    ("code", "condition"),
    [(1267, "s = u"), (1270, "s IN (u, 'a')"), (1271, "s IN (u, 'a', 'b')")],
)
def test_columns_with_different_collations_end_the_run(app, code, condition):
    handler = app.stack.handler(lambda _: [f"SELECT 1 FROM cells WHERE {condition}"])
    with pytest.raises(Exception, match=str(code)):
        app.sets_aside([], handler, max_bad_in_a_row=None)
    assert app.position() == 0


@on("mysql8: pymysql", "mysql8: MySQLdb")
@pytest.mark.parametrize(
    ("code", "text"),
    [
        (4036, "Tablespace t is invalid for SDI operations."),
        (4037, "Value too long setting SOURCE_COMPRESSION_ALGORITHMS option"),
        (4078, "Missing data file in regular expression library."),
    ],
)
def test_a_number_that_blames_a_record_only_in_mariadb(app: App, code: int, text: str) -> None:
    with pytest.raises(Exception, match=str(code)):
        app.sets_aside([], app.stack.handler(lambda _: [signal(code, text)]), max_bad_in_a_row=None)
    assert app.position() == 0


@on(*SERVERS, "mysql8: pymysql in Session", "mariadb: MySQLdb in Django")
@pytest.mark.parametrize("code", [1047, 1792, 1836, 3101])
def test_a_temporary_error_is_retried(
    app: App, caplog: pytest.LogCaptureFixture, code: int
) -> None:
    """After all but a conflict, the service needs another connection, to reach another server."""

    def connect() -> object:
        connections.append(plain())
        return connections[-1]

    faults, connections = [[signal(code)]], []
    plain, app.connect = app.connect, connect
    caplog.set_level("INFO", "krc")
    app.sets_aside([], app.stack.handler(lambda it: faults.pop() if faults else inserts(it)))
    assert f"({code}, " in caplog.text
    assert len(connections) == (1 if code == 3101 else 2)


@on(*SERVERS)
def test_a_service_leaves_a_read_only_server(app: App, caplog: pytest.LogCaptureFixture) -> None:
    def connect() -> object:
        db = plain()
        if settings:
            app.stack.execute(db, settings.pop())
        return db

    settings = ["SET SESSION TRANSACTION READ ONLY"]
    plain, app.connect = app.connect, connect
    app.saves_each_once()
    assert "(1792, " in caplog.text
