"""Queries for the functions of trigonometry, encodings, URLs, the calendar and JSON."""

from collections.abc import Iterator

from e2e.flink.answers.group import Group, Value, each, group, items, product


def trigonometry() -> Iterator[Group]:
    functions = each(
        "@(n)", "SIN; COS; TAN; COT; ASIN; ACOS; ATAN; SINH; COSH; TANH; DEGREES; RADIANS; LOG; LOG2; SIGN"
    )
    functions += "LOG(3, n); LOG(n, 8); ATAN2(n, 2); ATAN2(-1, n); IS_DECIMAL(n); IS_DIGIT(n); IS_ALPHA(n)"
    yield group("n DOUBLE", product([0, -0.0, 0.5, -0.25, 1, -1, 8, 1e-9, 700, 1e22]), functions)
    yield group("n INT", product([0, 1, -3, 64]), functions + "; n * PI(); n * PI; n + E()")
    yield group("n DECIMAL(6,3)", product([0, 0.125, -7.5]), functions + "; CAST(SIGN(n) AS STRING)")
    yield group(
        "n INT, m INT",
        product([1, 5, 9], [0, 7]),
        """n BETWEEN SYMMETRIC m AND 3; n NOT BETWEEN SYMMETRIC 3 AND m; n BETWEEN ASYMMETRIC m AND 7
        n BETWEEN SYMMETRIC m AND 3 AND m = 7; CASE n WHEN 1, 9 THEN 'odd' WHEN m, 5 THEN 'five' END""",
    )


def encodings() -> Iterator[Group]:
    charsets = "US-ASCII; ISO-8859-1; UTF-8; utf-8; UTF-16; UTF-16BE; UTF-16LE; EBCDIC-9"
    yield group(
        "s STRING",
        product(["", "abc", "Zoë€", "é", "😀", " a\n"]),
        each("@(s)", "MD5; SHA1; SHA224; SHA256; SHA384; SHA512; HEX; ASCII; TO_BASE64")
        + each("SHA2(s, @)", "224; 512")
        + each("ENCODE(s, '@')", charsets)
        + "TO_BASE64(CAST(s AS BYTES))",
    )
    values = ["", "YWJj", "YWI=", "YWI", "w6k=", "/w==", "/v8AYQ==", "//5hAA==", "AGEA", "2D3eAA=="]
    yield group("s STRING", product([*values, "Y", "a b", "YW-j"]), "FROM_BASE64(s)")
    yield group("b BYTES", product([it for it in values if it != "YWI"]), each("DECODE(b, '@')", charsets))
    yield group("n BIGINT", product([0, 5, 65, 233, 256, 353, -1, -256, 2**40]), "BIN(n); HEX(n); CHR(n)")
    yield group("n INT", product([0, 255, -2]), "BIN(n); HEX(n); CHR(n)")


def searches() -> Iterator[Group]:
    yield group(
        "s STRING, t STRING, n INT",
        product(["", "abcabcab", "aaaé😀a"], ["", "ab", "a", "aa"], [-9, -2, -1, 0, 1, 2, 9]),
        "LOCATE(t, s, n); INSTR(s, t, n); INSTR(s, t, n, 2); INSTR(s, t, 1, n)",
    )
    yield group("s STRING, t STRING", product(["", "-"], ["", "b"]), "CONCAT_WS(s, 'a', t, 'c'); CONCAT_WS(s, t)")
    values = [
        "",
        " ",
        "abc",
        "Zoë",
        "a b",
        "a1",
        "12",
        "-12",
        "+1",
        "1.5",
        ".5",
        "1e3",
        "1.5f",
        " 7 ",
        "NaN",
        "0x1F",
        "٣",
    ]
    yield group("s STRING", product(values), "IS_ALPHA(s); IS_DIGIT(s); IS_DECIMAL(s)")
    urls = """https://me:key@Shop.example:8443/a/b%20c.html?id=7&q=x+y&id=8&e=#top?no; http://example.org; HTTP://a/?q
        http://a?id=1; http://a/b/../c#; http://[::1]:80/x; http://a:x/; http://a:/; http://a@b@c/; ftp://a/b; s3://a/b
        file:/tmp/x; file:///tmp/x; mailto:me@example.org; example.org/a; //a/b; http:; http://a/?xid=1&id
        http://é/ü b"""
    parts = "PROTOCOL; AUTHORITY; USERINFO; HOST; PATH; FILE; QUERY; REF; host"
    yield group(
        "s STRING",
        product(["", " http://a/b ", *items(urls)]),
        each("PARSE_URL(s, '@')", parts)
        + each("PARSE_URL(s, 'QUERY', '@')", "id; q; e")
        + "PARSE_URL(s, 'HOST', 'id')",
    )


def calendar() -> Iterator[Group]:
    moments = """2026-03-01 09:05:07.25; 2024-02-29 23:59:59.999; 2024-12-30 00:00:00; 2021-01-03 12:00:00.007
        2025-01-31 13:30:00; 2000-01-01 00:00:00; 2001-01-01 00:00:00; 2023-10-01 00:00:00; 2020-12-31 00:00:00"""
    units = "WEEK; QUARTER; DECADE; CENTURY; MILLENNIUM"
    expressions = each("@(t)", "WEEK; DAYOFYEAR; DAYOFWEEK")
    expressions += each("EXTRACT(@ FROM t)", f"{units}; DOY; DOW; ISODOW; ISOYEAR")
    expressions += each("FLOOR(t TO @)", units) + each("CEIL(t TO @)", units)
    expressions += each("TIMESTAMPADD(@, 13, t); TIMESTAMPADD(@, -1, t)", "WEEK; MONTH; QUARTER; YEAR; SQL_TSI_DAY")
    expressions += each("t + INTERVAL @", "'1' MONTH; '-2' YEAR; '1-1' YEAR TO MONTH; '3' MONTHS")
    expressions += "t - INTERVAL '1' MONTH + INTERVAL '1' DAY\n"
    fractions = each("EXTRACT(@ FROM t)", "MILLISECOND; MICROSECOND; NANOSECOND")
    fractions += "FLOOR(t TO MILLISECOND); CAST((CAST(t AS TIMESTAMP(0))) AS STRING)"
    yield group("t TIMESTAMP(3)", product(items(moments)), expressions + fractions)
    dates = [moment[:10] for moment in items(moments)]
    yield group("t DATE", product(dates), expressions)
    differences = each("TIMESTAMPDIFF(@, t, u)", "WEEK; MONTH; QUARTER; YEAR")
    overlaps = "(t, u) OVERLAPS (TIMESTAMP '2025-01-31 13:30:00', INTERVAL '2' DAY); (u, t) OVERLAPS (t, t) AND t < u"
    others = ["2025-02-28 00:00:00", "2025-02-28 23:59:59.999", "2024-03-29 12:00:00", "2026-03-01 09:05:07.25"]
    yield group("t TIMESTAMP(3), u TIMESTAMP(3)", product(items(moments)[:5], others), differences + overlaps)
    yield group("t DATE, u DATE", product(dates[:5], [other[:10] for other in others]), differences)
    zones = (
        "UTC; Europe/Berlin; America/St_Johns; Asia/Kolkata; GMT+8; GMT-03:30; GMT+0545; PST; EST; +02:00; utc; Mars"
    )
    times = "2026-01-15 10:00:00; 2026-03-29 02:30:00; 2026-10-25 02:30:00; 2026-07-01 23:59:59.9; 2026-07-01; x"
    yield group(
        "s STRING, z STRING", product(items(times), items(zones)), "CONVERT_TZ(s, z, 'UTC'); CONVERT_TZ(s, 'UTC', z)"
    )
    pairs = """dd/MM/yyyy|01/03/2026; dd/MM/yyyy|1/3/2026; dd/MM/yyyy|31/04/2026; yyyyMMdd|20260301; yyyy|2026; yyyy|x
        yyyy-MM-dd HH:mm|2026-03-01 23:30; MMM d, yyyy|Mar 1, 2026; dd.MM.yy|01.03.99; yyyy-MM-dd|2026-03-01 rest"""
    rows: list[tuple[Value, ...]] = [tuple(pair.split("|")) for pair in items(pairs)]
    yield group("p STRING, s STRING", [*rows, ("yyyy", None), (None, "2026")], "TO_DATE(s, p)")


def json_functions() -> Iterator[Group]:
    documents = """{"a": "x", "n": 3, "d": 1.50, "t": true, "z": null, "l": [1, {"k": 2, "b": "é\\n"}, [], null]}
        {"a": {"z": 1e3, "b": [0.00001, {"k": 7}]}, "n": "4", "d": 2, "t": "true", "l": []}; {"n": 3000000000, "l": 5}
        [5, 6, 7]; "a"; 7; null; {}; {"a"; [1] x"""
    rows = product(["", *items(documents)])
    paths = "$; $.a; lax $.a; $.z; lax $.z; $.l; $.l[1]; $.l[*]; lax $.l[*]; $.l[*].k; $..k; $.*; $[0,2]; $[1:]; $[:-1]"
    expressions = each("JSON_QUERY(s, '@')", f"{paths}; $.l.length()") + each("JSON_EXISTS(s, '@')", paths)
    for mode in ["", "lax "]:
        clauses = (
            "DEFAULT 'e' ON EMPTY DEFAULT 'f' ON ERROR; ERROR ON EMPTY; ERROR ON ERROR; NULL ON EMPTY NULL ON ERROR"
        )
        expressions += each(f"JSON_VALUE(s, '{mode}$.a' @)", clauses)
        expressions += f"JSON_VALUE(s, '{mode}$.n' RETURNING INTEGER DEFAULT 0 ON EMPTY DEFAULT -1 ON ERROR)\n"
        clauses = """WITH ARRAY WRAPPER; WITH CONDITIONAL ARRAY WRAPPER; WITH UNCONDITIONAL WRAPPER
            WITHOUT ARRAY WRAPPER
            EMPTY ARRAY ON EMPTY EMPTY OBJECT ON ERROR; ERROR ON EMPTY; ERROR ON ERROR; RETURNING STRING"""
        expressions += each(f"JSON_QUERY(s, '{mode}$.a' @)", clauses)
        expressions += each(f"JSON_EXISTS(s, '{mode}$.a' @ ON ERROR)", "TRUE; FALSE; UNKNOWN; ERROR")
    expressions += each("JSON_QUERY(s, '$.l' WITH @ WRAPPER)", "CONDITIONAL; UNCONDITIONAL")
    expressions += each("JSON_VALUE(s, @)", "'$.n' RETURNING INT; '$.d' RETURNING DOUBLE; '$.t' RETURNING BOOLEAN")
    expressions += each("s IS JSON @", "VALUE; SCALAR; ARRAY; OBJECT") + "s IS JSON; s IS NOT JSON"
    yield group("s STRING", rows, expressions)
    constructors = """JSON_OBJECT(); JSON_ARRAY(); JSON_ARRAY(v, 1, v); JSON_ARRAY(v NULL ON NULL)
        JSON_ARRAY((JSON_ARRAY(v)))
        JSON_OBJECT('b' VALUE v, KEY 'a"' VALUE 1); JSON_OBJECT('b': v, 'a': 1 ABSENT ON NULL)
        JSON_OBJECT('a' VALUE 1, 'a' VALUE v); JSON_OBJECT('a' VALUE 1, 'a' VALUE v ABSENT ON NULL)
        JSON_OBJECT('o' VALUE JSON_OBJECT('l' VALUE JSON_ARRAY(v))); JSON_ARRAY(JSON_STRING(v))"""
    yield group("v STRING", product(["", 'a"\\\n\x01/é😀']), f"JSON_STRING(v); {constructors}")
    values: dict[str, list[Value]] = {
        "BOOLEAN": [True, False],
        "BIGINT": [0, -7],
        "DOUBLE": [1.5, 1e7, 1e-5],
        "FLOAT": [0.1, 2],
        "DECIMAL(12,8)": [100, 1.5, 0, 0.0000001],
        "BYTES": ["", "/wA="],
        "TIMESTAMP(3)": ["2026-03-01 09:00:00", "2026-03-01 09:00:10.25"],
    }
    for kind, some in values.items():
        yield group(f"v {kind}", product(some), "JSON_STRING(v); JSON_OBJECT('v' VALUE v)")
