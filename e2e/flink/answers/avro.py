"""The format `avro`. Each table writes values from JSON, and reads records that follow the specification."""

from collections.abc import Iterator

from e2e.flink.answers.group import AVRO, Group

LOCAL_ZONE = f"{AVRO}, 'avro.timestamp_mapping.legacy' = 'false'"
# Columns, records in JSON, and records in Avro.
TABLES = [
    (
        "b BOOLEAN, y TINYINT, i INT, l BIGINT",
        ['{"b": true, "y": -128, "i": 64, "l": -9223372036854775808}', '{"b": false, "l": 1}', "{}"],
        ["020102ff0102800102ffffffffffffffffff01", "00000000", "0000000007", "0201", "04", ""],
    ),
    (
        "f FLOAT NOT NULL, d DOUBLE, m DECIMAL(9,2)",
        [f'{{"f": 0.1, "d": -2.5, "m": {number}}}' for number in [0, 1.27, 1.28, -1.28, -1.29, 9999999.99]] + ["{}"],
        ["cdcccc3d0200000000000004c002040080", "0000803f000204ff7f", "0000803f00020200"],
    ),
    (
        "s STRING NOT NULL, v VARCHAR(2), y BYTES",
        ['{"s": "é😀", "v": "ab", "y": "/wA="}', '{"s": ""}'],
        ["0cc3a9f09f988002066162630204ff00", "000000", "086100", "01"],
    ),
    (
        "d DATE, c TIME, t TIMESTAMP(3)",
        ['{"d": "2026-03-01", "c": "09:00:07", "t": "2026-03-01 09:00:07.25"}', '{"d": "1969-12-31"}'],
        ["02c4c00202b0d6f31e02a4d7dc8a9567", "02010000"],
    ),
    (
        "a ARRAY<INT>, n ARRAY<STRING NOT NULL> NOT NULL, m MAP<STRING, ARRAY<BIGINT>>",
        ['{"a": [1, null], "n": ["x", "y"], "m": {"k": [2]}}', '{"a": [], "n": [], "m": {}}', '{"n": [null]}'],
        ["0204020200000402780279000202026b020202040000", "0201040202020204000000", "00000200"],
    ),
    (
        "id INT, r ROW<a INT NOT NULL, q ROW<s STRING> NOT NULL>, l ARRAY<ROW<x INT, y STRING NOT NULL>>",
        ['{"id": 1, "r": {"a": 2, "q": {"s": "x"}}, "l": [{"y": "z"}, null]}'],
        ["0202020204020202780204020002027a0000", "02020000"],
    ),
    (
        "r ROW<a INT NOT NULL, q ROW<s STRING NOT NULL>> NOT NULL, l ARRAY<ROW<y INT NOT NULL> NOT NULL>",
        ['{"r": {"a": 2, "q": {"s": "x"}}, "l": [{"y": 1}]}'],
        ["040202027802020200"],
    ),
    ("r ROW<l ARRAY<INT NOT NULL> NOT NULL>", ['{"r": {"l": [1]}}'], ["0202020200"]),
    ("id INT, r ROW<a INT, s STRING>, PRIMARY KEY (id) NOT ENFORCED", ['{"id": 1}'], ["0200", "0202020400"]),
]


def avro_format() -> Iterator[Group]:
    everything = ["SELECT * FROM given"]
    for columns, texts, records in TABLES:
        plain = columns.replace(" NOT NULL", "").replace(", PRIMARY KEY (id) NOT ENFORCED", "")
        yield Group(plain, texts, everything, write=AVRO, result=columns)
        yield Group(columns, records, everything, read=AVRO, result=plain)
    yield Group(
        "z TIMESTAMP_LTZ(3)", ["02a4d7dc8a9567"], everything, read=LOCAL_ZONE, write=LOCAL_ZONE, zone="Asia/Tokyo"
    )
