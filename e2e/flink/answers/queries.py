"""Queries for each function, operator and format, over ordinary, edge and NULL values."""

import itertools
import json
import random
from collections.abc import Iterable, Iterator

from e2e.flink.answers.avro import avro_format
from e2e.flink.answers.changes import changes
from e2e.flink.answers.group import CSV, JSON, Group, Value, each, group, items, product
from e2e.flink.answers.library import calendar, encodings, json_functions, searches, trigonometry
from e2e.flink.answers.nested import nested
from e2e.flink.answers.zones import zones


def texts() -> Iterator[Group]:
    values = [
        "",
        " ",
        "abc",
        "Hello World",
        "  pad  ",
        "aBc dEf-gh_1x 2nD",
        "Zoë ÜNÏ",
        "straße",
        "😀x",
        "a\tb\n",
        "ΟΔΟΣ",
    ]
    yield group(
        "s STRING",
        product(values),
        each("@(s)", "UPPER; LOWER; INITCAP; CHAR_LENGTH; CHARACTER_LENGTH; TRIM; LTRIM; RTRIM; REVERSE; CONCAT")
        + each("CAST(s AS @)", "VARCHAR(4); CHAR(4); STRING; VARCHAR; CHAR")
        + """CAST(s AS CHAR(4)) = 'abc'; CAST(s AS CHAR(4)) || '|'; s IN ('abc', 'straße', ''); s NOT IN ('abc', NULL)
        CASE WHEN s = 'abc' THEN 'yes' ELSE 'no' END; IF(s = 'abc', 'yes', 'no'); IFNULL(s, 'none')
        CASE s WHEN 'abc' THEN 1 WHEN '' THEN 2 END; s BETWEEN 'a' AND 'b'; s IS NULL; COALESCE(s, 'a', 'bcd')""",
    )
    yield group(
        "s STRING, n INT",
        product(["", "abc", "a,b,,c", "Zoë😀x"], [-9, -2, -1, 0, 1, 2, 3, 4, 9]),
        """LEFT(s, n); RIGHT(s, n); SUBSTRING(s, n); SUBSTRING(s FROM n FOR 2); SUBSTRING(s, 2, n); SUBSTR(s, n, 2)
        LPAD(s, n, 'xy'); RPAD(s, n, 'xy'); LPAD(s, n, ''); RPAD(s, n, ''); REPEAT(s, n); SPLIT_INDEX(s, ',', n)
        OVERLAY(s PLACING 'XY' FROM n); OVERLAY(s PLACING 'XY' FROM n FOR 1); OVERLAY(s PLACING 'XY' FROM 2 FOR n)""",
    )
    yield group(
        "s STRING, t STRING",
        product(["", "abcab", "a b  c", "ab ", "😀é😀b"], ["", "ab", "b", " ", "😀", "ba"]),
        """POSITION(t IN s); INSTR(s, t); LOCATE(t, s); REPLACE(s, t, '-'); REPLACE(s, 'b', t); CONCAT(s, t); s || t
        TRIM(BOTH t FROM s); TRIM(LEADING t FROM s); TRIM(TRAILING t FROM s); SPLIT_INDEX(s, t, 0); SPLIT_INDEX(s, t, 1)
        s = t; s < t; s >= t; GREATEST(s, t); LEAST(s, t); NULLIF(s, t); COALESCE(s, t); s IS DISTINCT FROM t""",
    )
    values = ["", "abc", "a.c", "a%c", "a_c", "a\\c", "a\nc", "ABC", "aéc", "abbc", "50%", "a|c"]
    patterns = r"''; '%'; 'a%'; '%c'; '%b%'; 'a_c'; 'a.c'; 'a\%c'; 'a\_c'; 'a\\c'; 'a%b%c'; '_'; 'a!%c' ESCAPE '!'"
    similar = "'a(b|.)c'; 'a_c'; 'ab+c'; '[a-c]%'; '[[:ALPHA:]]+'; '[[:DIGIT:]]+%'; 'ab{2}c'; 'a!|c' ESCAPE '!'"
    yield group("s STRING", product(values), each("s LIKE @", patterns) + each("s SIMILAR TO @", similar))
    yield group("s STRING, p STRING", product(values[:7], ["a_c", "a\\%c", "%"]), "s LIKE p")
    patterns = r"""\d+; \w+; \s; \W; [\w.]+@(\w+); [^\d]+; \bcaf\b; (a)|(b); ^a.*c$; c$; (?i)É; (?i)ABC
        \p{Alpha}+; \p{L}+
        \p{Punct}; a*; b*+c; (?<=a)b; (?<n>b)\k<n>; [a-c&&[^b]]; \Q.\E; \<a\>; .; (; [[:alpha:]]; \h; \/; \u0061; \R"""
    values = ["", "abc", "abbc\n", "café 12 ٣", "me.x@host <a>/", "é\u00a0\r"]
    yield group(
        "s STRING, p STRING",
        product(values, [*items(patterns), ""]),
        "REGEXP(s, p); REGEXP_EXTRACT(s, p); REGEXP_EXTRACT(s, p, 1); REGEXP_REPLACE(s, p, '-')",
    )
    yield group("s STRING, r STRING", product(["abc"], ["$1", "<$0>", "\\", "\\$", ""]), "REGEXP_REPLACE(s, '(b)', r)")
    documents = """{"a": "x", "b c": 1, "l": [1, {"k": true}, null], "o": {"p": 1.50, "a.b": 2}}; {"a": 1e3}; {"a": 1.0}
        {"a": 12345678901234567890}; {"a": 0.00001}; {"a": 123456789.25}; {"a": null}; {"a": [1]}; [5, 6]; "a"; 7; {"a"
        {"a": "\\u00e9\\n"}; {"a": 1, "a": 2}; {"a": 1} x; {"a": -0}"""
    paths = """$; $.a; $.[''b c'']; $[''b c'']; $["b c"]; $.l[0]; $.l[1].k; $.l[-2].k; $.l[9]; $.l.[0]
        $.o.p; $.o[''a.b'']
        $[1]; $.l[*]; $..k; lax $.a; strict $.o; LAX $.l[0]; a; $.l.length(); $.*; $.l[?(@.k)].k"""
    yield group("s STRING", product(["", *items(documents)]), each("JSON_VALUE(s, '@')", paths))


def numbers() -> Iterator[Group]:
    chance = random.Random(1)
    prices = [round(chance.uniform(-1000, 1000), 3) for _ in range(8)]
    edges = [0, -0.0, 0.5, -0.5, 2.5, -1.5, 1.005, 4.35, 0.285, 0.001, 0.0009, 100, 9999999.5, 1e7, 12345678.9]
    functions = each("@(n)", "ABS; CEIL; CEILING; FLOOR; ROUND; TRUNCATE; SQRT; EXP; LN; LOG10; -")
    functions += each("ROUND(n, @)", "0; 1; 2; 5; -1; -2") + each("TRUNCATE(n, @)", "0; 2; 5; -1") + "POWER(n, 2)\n"
    functions += each("CAST(n AS @)", "STRING; TINYINT; INT; BIGINT; FLOAT; DOUBLE; DECIMAL(6, 2); DECIMAL; BOOLEAN")
    functions += each("TRY_CAST(n AS @)", "TINYINT; INT; DECIMAL(6, 2)") + each(
        "CAST(@ AS STRING)", "n * n; ROUND(n, 1)"
    )
    functions += "n / 3; n * 1.5; n + 0.25; n * 1e0; n / 7.0; n % 3; n = 0; n > 0.285; IF(n > 1, n, 0); COALESCE(n, 0)"
    yield group("n DOUBLE", product([*edges, *prices, 1e21, 1.5e-10, 2e300]), functions)
    yield group("n FLOAT", product([*edges, *prices[:3], 3e38]), functions)
    yield group("n DECIMAL(12,3)", product([*edges, *prices]), functions)
    yield group("n INT", product([0, 1, -1, 15, -25, 149, 300, 16777217, 2**31 - 1, -(2**31)]), functions)
    yield group("n BIGINT", product([0, -7, 55, 2**53 + 1, 2**63 - 1, -(2**63)]), functions)
    operators = each("a @ b", "+; -; *; /; %; =; <") + each("@(a, b)", "MOD; POWER; GREATEST; LEAST; NULLIF; COALESCE")
    operators += each("CAST(@ AS STRING)", "a / b; a * b; a + b; IFNULL(a, b); CASE WHEN a < b THEN a ELSE b END")
    whole, broken = [7, -7, 0, 100], [7.25, -0.1, 0, 3]
    operands: list[tuple[str, str, Iterable[Value], Iterable[Value]]] = [
        ("INT", "BIGINT", whole, [2, -3, 0]),
        ("TINYINT", "TINYINT", whole, [2, -3]),
        ("DECIMAL(9,2)", "DECIMAL(5,3)", broken, broken),
        ("DECIMAL(38,18)", "DECIMAL(38,18)", broken, [0.7, 3]),
        ("DECIMAL(38,2)", "BIGINT", broken, [3, -7]),
        ("INT", "DECIMAL(9,2)", whole, [0.7, 3]),
        ("FLOAT", "INT", broken, [3, -7]),
        ("FLOAT", "DECIMAL(9,2)", broken, [-0.1, 3]),
        ("FLOAT", "DOUBLE", broken, [-0.1, 3]),
    ]
    for one, other, ones, others in operands:
        yield group(f"a {one}, b {other}", product(ones, others), operators)
    values = [
        "",
        "1",
        " 12 ",
        "+5",
        "-0",
        "1.9",
        "-1.5",
        ".5",
        "5.",
        "1e2",
        "1E-2",
        "0.125",
        "300",
        "3000000000",
        "1,000",
    ]
    values += [
        "0x1F",
        "1d",
        "1.5f",
        "NaN",
        "Infinity",
        "true",
        "T",
        "yes",
        "no",
        " true",
        "x",
        "1." + "3" * 45,
        "1e-50",
    ]
    kinds = "INT; TINYINT; BIGINT; DOUBLE; FLOAT; DECIMAL(5, 2); BOOLEAN"
    yield group("s STRING", product(values), each("CAST(s AS @)", kinds) + each("TRY_CAST(s AS @)", kinds))
    yield group(
        "a BOOLEAN, b BOOLEAN",
        itertools.product([True, False, None], repeat=2),
        """a AND b; a OR b; NOT a; a = b; a < b; a IS TRUE; a IS NOT FALSE; a IS UNKNOWN; IF(a, 1, 2); CAST(a AS STRING)
        CAST(a AS INT); CAST(a AS DOUBLE); CAST(a AS VARCHAR(2)); a IS NOT DISTINCT FROM b""",
    )
    yield group("s STRING", product(["", "abc", "é"]), "CAST(s AS BYTES); CAST(CAST(s AS BYTES) AS STRING)")


def times() -> Iterator[Group]:
    moments = """2026-03-01 09:05:07.25; 2024-02-29 23:59:59.999; 2024-12-30 00:00:00; 2023-01-01 12:00:00.007
        2021-10-31 13:30:00; 1970-01-01 00:00:00; 1969-12-31 23:59:58.5; 0987-06-05 04:03:02"""
    units = "SECOND; MINUTE; HOUR; DAY"
    patterns = """yyyy-MM-dd HH:mm:ss; yyyy-MM-dd''T''HH:mm:ss.SSS''Z''; S SS SSSS SSSSSS
        y yy yyy yyyyy u uu uuuu; YYYY YY w ww W
        M MM MMM MMMM MMMMM L LLL; d dd D DDD F; E EEEE EEEEE e ee eee c; h hh K k H a; Q QQ QQQ QQQQ q G
        n A N; [HH]:mm
        h ''o''''clock''; HH:mm Z; XXX; ddd; b"""
    expressions = each("@(t)", "YEAR; QUARTER; MONTH; DAYOFMONTH; HOUR; MINUTE; SECOND")
    expressions += each("EXTRACT(@ FROM t)", f"{units}; MONTH; QUARTER; YEAR; EPOCH")
    expressions += each("FLOOR(t TO @)", f"{units}; MONTH; YEAR") + each("CEIL(t TO @)", f"{units}; MONTH; YEAR")
    expressions += each("TIMESTAMPADD(@, -25, t)", units) + "t + INTERVAL '1 02:03' DAY TO MINUTE; t > '2024-01-01'\n"
    expressions += each("TIMESTAMPDIFF(@, t, TIMESTAMP '2024-03-01 00:00:00.5')", units)
    expressions += each("CAST(t AS @)", "STRING; VARCHAR(10); DATE; TIME; TIMESTAMP(0); TIMESTAMP(1); TIMESTAMP_LTZ(3)")
    expressions += each("CAST(CAST(t AS @) AS STRING)", "DATE; TIME; TIMESTAMP(0); TIMESTAMP(6)")
    yield group("t TIMESTAMP(3)", product(items(moments)), expressions + each("DATE_FORMAT(t, '@')", patterns))
    yield group(
        "t DATE",
        product(["2026-03-01", "2024-02-29", "1969-12-31"]),
        """YEAR(t); HOUR(t); EXTRACT(EPOCH FROM t); FLOOR(t TO MONTH); CEIL(t TO MONTH); t + INTERVAL '1' DAY
        t - INTERVAL '1' HOUR; t + INTERVAL '25' HOUR; TIMESTAMPADD(DAY, 1, t); TIMESTAMPADD(HOUR, 1, t)
        CAST(t AS STRING)
        TIMESTAMPDIFF(DAY, t, DATE '2025-01-01'); CAST(t AS TIMESTAMP(3)); t < TIMESTAMP '2024-02-29 01:00:00'""",
    )
    yield group(
        "t TIME",
        product(["09:05:07", "23:59:59", "00:00:00", "12:00:00.75"]),
        """HOUR(t); SECOND(t); FLOOR(t TO HOUR); t + INTERVAL '1' MINUTE; TIMESTAMPADD(HOUR, 1, t); CAST(t AS STRING)
        CAST(t AS TIMESTAMP(3)); t < TIME '12:00:00'""",
    )
    values = """2026-03-01 09:05:07; 2026-03-01 09:05:07.5; 2026-03-01 09:05:07.250913; 2026-03-01
        2026-3-1 9:5:7; 2026-03
        2026; 2026-03-01T09:05:07; 2026-03-01 09:05:07Z; 2026-03-01 09:05; 2026-02-30; 2026-02-30 10:00:00; 2026-13-01
        2026-03-32; 2026-03-01 24:00:00; 2026-03-01 25:61:61; 26-03-01; 20260301; 01/03/2026; 09:05:07; 9:05
        09:05:07.25; x"""
    yield group(
        "s STRING",
        product(["", " 2026-03-01 09:05:07 ", *items(values)]),
        each("CAST(s AS @)", "TIMESTAMP(3); DATE; TIME")
        + each("TRY_CAST(s AS @)", "TIMESTAMP(3); DATE; TIME")
        + """TO_TIMESTAMP(s); TO_DATE(s); TO_DATE(s, 'yyyy-MM-dd'); UNIX_TIMESTAMP(s); UNIX_TIMESTAMP(s, 'yyyy-MM-dd')
        DATE_FORMAT(s, 'dd.MM.yy HH:mm S u'); TO_TIMESTAMP(s, 'yyyy-MM-dd HH:mm:ss'); TO_TIMESTAMP(s, 'dd/MM/yyyy')""",
    )
    pairs = """yyyy-MM-dd'T'HH:mm:ss.SSSSSS|2026-03-01T09:00:07.250913; yyyy-MM-dd'T'HH:mm:ss.SSS|2026-03-01T09:00:07.25
        yyyy-MM-dd'T'HH:mm:ss.S|2026-03-01T09:00:07.5; yyyy-MM-dd'T'HH:mm:ss|2026-03-01T09:00:07.5
        HH:mm|09:30; yyyy|2026
        yyyy-MM-dd'T'HH:mm:ss[.SSS]|2026-03-01T09:00:07; yyyy-MM-dd'T'HH:mm:ss[.SSS]['Z']|2026-03-01T09:00:07.120Z
        yyyy-MM-dd'T'HH:mm:ssX|2026-03-01T09:00:07Z; yyyy-MM-dd'T'HH:mm:ssXXX|2026-03-01T09:00:07+02:00; ss|07; HH|24
        yyyy-MM-dd'T'HH:mm:ssX|2026-03-01T09:00:07-0230; dd/MMM/yyyy:HH:mm:ss Z|01/Mar/2026:09:00:07 +0100; MM-dd|02-28
        dd/MMM/yyyy|01/mar/2026; dd MMMM yyyy|01 March 2026; dd MMM yyyy|01 March 2026; d/M/yy|1/3/99; d/M/yy|1/3/2026
        dd/MM/yyyy|1/3/2026; dd/MM/yyyy|31/04/2026; dd/MM/yyyy|32/01/2026; yyyyMMddHHmmss|20260301090007; yyMMdd|260301
        yyyyMMddHHmmssSSS|20260301090007250; yyyy/MM/dd hh:mm|2026/03/01 09:30; yyyy/MM/dd hh:mm a|2026/03/01 12:30 AM
        yyyy/MM/dd h:mm a|2026/03/01 1:30 PM; yyyy/MM/dd h:mm a|2026/03/01 1:30 pm; yyyy/MM/dd HH:mm|2026/03/01 24:00
        EEE MMM dd HH:mm:ss zzz yyyy|Sun Mar 01 09:00:07 UTC 2026
        EEE, dd MMM yyyy HH:mm:ss z|Sun, 01 Mar 2026 09:00:07 GMT
        EEE dd.MM.yyyy|Mon 01.03.2026; yyyy DDD|2026 060; uuuu/MM/dd|2026/03/01; YYYY/MM/dd|2026/03/01; yyyy/MM|2026/03
        yyyy/MM/dd kk|2026/03/01 24; yyyy/MM/dd mm|2026/03/01 30; yyyy/MM/dd HH ss|2026/03/01 09 07
        yyyy/MM/dd|2026/03/01 x
        yyyy/MM/dd HH:mm z|2026/03/01 09:00 PST; yyyy/MM/dd HH:mm z|2026/03/01 09:00 GMT+02:00; yyyy/MM/dd|26/03/01"""
    rows = [tuple(pair.split("|")) for pair in items(pairs)]
    yield group(
        "p STRING, s STRING", [*rows, ("yyyy", None), (None, "2026")], "TO_TIMESTAMP(s, p); UNIX_TIMESTAMP(s, p)"
    )
    epochs = "TO_TIMESTAMP_LTZ(n, 0); TO_TIMESTAMP_LTZ(n, 3); FROM_UNIXTIME(n)\n"
    patterns = "yyyy-MM-dd''T''HH:mm:ss.SSSXXX; S u F E; YYYY ww; z Z zzzz; G"
    values_of_seconds = [0, -1, 1772355907, 1735516800, 1772355907250]
    yield group("n BIGINT", product(values_of_seconds), epochs + each("FROM_UNIXTIME(n, '@')", patterns))
    yield group("n DOUBLE", product([1772355907.25, -0.5]), epochs + "TO_TIMESTAMP_LTZ(n, 6)")


def aggregates() -> Iterator[Group]:
    values: dict[str, list[int | None]]
    values = {"a": [1, 2, 2, 6], "b": [-7, None, 4], "c": [None], "d": [5], "e": [0, 1, 1]}
    calls = each("@(n)", "COUNT; SUM; AVG; MIN; MAX; STDDEV_POP; STDDEV_SAMP; STDDEV; VAR_POP; VAR_SAMP; VARIANCE")
    calls += each("@(DISTINCT n)", "COUNT; SUM; AVG") + "SUM(n) FILTER (WHERE n > 1); CAST(AVG(n) AS STRING)"
    for kind, factor in [("INT", 1), ("DOUBLE", 1.25), ("FLOAT", 1.1), ("DECIMAL(9,2)", 1.25)]:
        rows = [{"k": key, "n": n and n * factor, "t": "2026-03-01 09:00:00"} for key in values for n in values[key]]
        yield Group(
            f"k STRING, n {kind}, t TIMESTAMP(3), WATERMARK FOR t AS t",
            list(map(json.dumps, rows)),
            [f"SELECT k, {call} AS x FROM given GROUP BY k, TUMBLE(t, INTERVAL '1' HOUR)" for call in items(calls)],
        )


def earlier_rows() -> Iterator[Group]:
    values = [None, 1, None, None, 4, 5, None, 7]
    calls = each("LAG(n) @; LAG(n, 2) @", "RESPECT NULLS; IGNORE NULLS")
    yield Group(
        "k INT, n INT, t TIMESTAMP(3), WATERMARK FOR t AS t - INTERVAL '1' HOUR",
        [json.dumps({"k": at, "n": n, "t": f"2026-03-01 09:00:0{at}"}) for at, n in enumerate(values)],
        [f"SELECT k, {call} OVER (ORDER BY t) AS x FROM given" for call in items(calls)],
    )


def read_formats() -> Iterator[Group]:
    everything = ["SELECT * FROM given"]
    values = """7; -0; 1.9; 1e2; 300; 3000000000; 19.995; 0.30000000000000004; 1e-60; "7"; " 7 "; "1.5"; ""
        "x"; "TRUE"; true
        null; "NORTHEAST"; "aGk="; [1, "é"]; {"b": 1.50, "a": [ ]}; "2026-03-01"; "09:05:07"; "2026-03-01 09:05:07.25"
        "2026-03-01T09:05:07.25"; "2026-03-01T09:05"; "2026-03-01T09:05:07Z"; "2026-03-01 09:05:07Z"; "NaN\""""
    records = [f'{{"x": {value}}}' for value in items(values)]
    kinds = "BOOLEAN; TINYINT; INT; BIGINT; FLOAT; DOUBLE; DECIMAL(5,2); VARCHAR(4); CHAR(4); BYTES; DATE; TIME"
    lenient, iso = (
        f"{JSON}, 'json.ignore-parse-errors' = 'true'",
        f"{JSON}, 'json.timestamp-format.standard' = 'ISO-8601'",
    )
    for kind in items(kinds):
        yield Group(f"x {kind}", records, everything)
    for kind, options in itertools.product(["TIMESTAMP(3)", "TIMESTAMP_LTZ(3)"], [JSON, iso]):
        yield Group(f"x {kind}", records[-9:], everything, options, options)
    records = items("""{"a": 1, "r": {"b": 2, "c": "d"}}; {"a": "x", "r": {"b": "y", "c": "d"}}
        {"a": null, "r": null}; {}
        {"a": 1, "r": {"b": 2}}; {"a": 1, "r": 5}; {"A": 1, "r": {"b": 2, "c": null}}; {"a": 1; text; 5""")
    for options in [JSON, lenient, f"{JSON}, 'json.fail-on-missing-field' = 'true'"]:
        yield Group("a INT, r ROW<b INT, c STRING>", ["", *records], everything, options)
    records = [
        "a,1,b",
        "a;1;b",
        "a\t1\tb",
        " a , 1 , b ",
        '"a,""q""",1,"b"',
        "'a,b',1,c",
        "a\\,b,1,c\\n",
        ",,",
        '"",1,""',
    ]
    records += [
        "none,none,none",
        '"none",1,b',
        "a,x,b",
        "a,1",
        "a,1,b,c",
        "a,1,b,",
        "a,1,b\n",
        "a,1,b\r\n",
        "#a,1,b",
        "",
    ]
    records += ['a"b,1,c', ' "a",1,b', '"a" ,1,b', '"a,1,b', "a,1.5,b"]
    options_of_csv = r"""'csv.field-delimiter' = '\t'; 'csv.field-delimiter' = '\u003B'; 'csv.null-literal' = 'none'
        'csv.null-literal' = ''; 'csv.quote-character' = ''''; 'csv.disable-quote-character' = 'true'
        'csv.escape-character' = '\'; 'csv.allow-comments' = 'true'; 'csv.ignore-parse-errors' = 'true'"""
    for options in [CSV, *items(each(f"{CSV}, @", options_of_csv))]:
        yield Group("a STRING, n INT, b STRING", records, everything, options)
    records = ["true,1.005,1e3,2026-03-01 09:05:07.25,2026-03-01", "1,12345,-1.5,2026-03-01 09:05:07,2026-3-1"]
    yield Group("b BOOLEAN, m DECIMAL(5,2), d DOUBLE, t TIMESTAMP(3), e DATE", records, everything, CSV)
    for options in [CSV, f"{CSV}, 'csv.array-element-delimiter' = '|'"]:
        yield Group("a INT, r ROW<b INT, c STRING>, d INT", ["1,2;x,3", "1,2|x,3", "1,,3"], everything, options)


def written_formats() -> Iterator[Group]:
    everything = ["SELECT * FROM given"]
    values = [
        "",
        "a",
        "a b",
        "a,b",
        'a"b',
        "a'b",
        "a;b",
        "a\\b",
        "a\nb\t\x01\x1f\x7f",
        "#a",
        "é😀/",
        "a-b",
        "a+b",
        "x" * 25,
    ]
    records = [json.dumps({"s": value, "n": 1, "t": value}) for value in [*values, "none", None]]
    options_of_csv = r"""'csv.field-delimiter' = '\t'; 'csv.field-delimiter' = '|'; 'csv.null-literal' = 'none'
        'csv.quote-character' = ''''; 'csv.disable-quote-character' = 'true'; 'csv.escape-character' = '\'
        'csv.allow-comments' = 'true'"""
    without_nulls = f"{JSON}, 'json.encode.ignore-null-fields' = 'true'"
    for options in [JSON, CSV, *items(each(f"{CSV}, @", options_of_csv))]:
        yield Group("s STRING, n INT, t STRING", records, everything, write=options)
    # Flink repeats a value of the row before in place of NULL, so NULL comes first.
    yield Group("a INT, r ROW<b INT, c INT>", ["{}", '{"r": {"c": 1}}'], everything, write=without_nulls)
    rows = [(1.5, 1e7, 0.1), (100, 1e-4, 1e10), (0, -0.0, 2), (0.0000001, 123456.789, 1.5e-5), (None, None, None)]
    records = [json.dumps(dict(zip("mdf", row, strict=True))) for row in rows]
    plain = f"{JSON}, 'json.encode.decimal-as-plain-number' = 'true'"
    notations = items(each(f"{CSV}, 'csv.write-bigdecimal-in-scientific-notation' = '@'", "true; false"))
    for options in [JSON, plain, CSV, *notations]:
        yield Group("m DECIMAL(12,8), d DOUBLE, f FLOAT", records, everything, write=options)
    columns = "t TIMESTAMP(3), z TIMESTAMP_LTZ(3), d DATE, c TIME, b BOOLEAN, y BYTES, r ROW<a INT, s STRING>"
    records = items("""{"t": "2026-03-01 09:00:00", "z": "2026-03-01 09:00:00Z", "d": "2026-03-01", "c": "09:00:00"}
        {"t": "2026-03-01 09:00:07.25", "z": "2026-03-01 09:00:07.001Z", "b": true, "y": "/wA=", "r": {"a": 1,"s":"x"}}
        {"r": {"s": "x y"}}""")
    for options in [JSON, f"{JSON}, 'json.timestamp-format.standard' = 'ISO-8601'", CSV]:
        yield Group(columns, records, everything, write=options)
    nested = '{"a": {"b": {"c": 1}, "d": 2}, "e.f": 3}'
    yield Group("a ROW<b ROW<c INT>, d INT>, `e.f` INT", [nested, '{"a": {"d": 2}}'], everything)
    result = "s VARCHAR(2), m DECIMAL(5,1), d DOUBLE, t TIMESTAMP(0)"
    record = '{"s": "abc", "m": 1.25, "t": "2026-03-01 09:00:07.75"}'
    select = ["SELECT s, m, m, t FROM given"]
    yield Group("s STRING, m DECIMAL(5,2), t TIMESTAMP(3)", [record], select, result=result)
    # A text is cut only if its type is longer than the column.
    records = [json.dumps({"s": text, "v": text, "c": text}) for text in ["abcdefg", "a"]]
    texts_of_types = """s; v; c; UPPER(v); v || v; SUBSTRING(v FROM 2); TRIM(v); REPLACE(v, 'a', 'b'); COALESCE(v, 'z')
        CONCAT(v, 'z'); IF(s = 'a', 'z', v); 'abcdefg'; CAST(v AS VARCHAR(4)); CAST(s AS VARCHAR(4)); LPAD(v, 9, 'x')"""
    select = items(each("SELECT @ AS x FROM given", texts_of_types))
    for result in ["x VARCHAR(3)", "x VARCHAR(4)", "x VARCHAR(8)"]:
        yield Group("s STRING, v VARCHAR(4), c CHAR(4)", records, select, result=result)


def raw_format() -> Iterator[Group]:
    raw = "'format' = 'raw'"
    records = ["GET /a 200", "", " two\nlines\n", '\ufeff{"a": 1}', '{"a": "é"}', "null"]
    select = items(each("SELECT @ AS x FROM given", "s; CHAR_LENGTH(s); SPLIT_INDEX(s, ' ', 1)"))
    yield Group("s STRING", records, select, read=raw)
    yield Group("s BYTES", records, ["SELECT s AS x FROM given"], read=raw)
    for column in ["s STRING", "s BYTES"]:
        yield Group(column, records, ["SELECT s AS x FROM given"], read=raw, write=raw)
    yield Group("s STRING", ['{"s": "a\\"b"}', "{}"], ["SELECT s AS x FROM given"], write=raw)


def groups() -> Iterator[Group]:
    for part in [texts, numbers, times, aggregates, read_formats, written_formats, earlier_rows]:
        yield from part()
    for part in [trigonometry, encodings, searches, calendar, json_functions, changes, nested, raw_format]:
        yield from part()
    for part in [zones, avro_format]:
        yield from part()
