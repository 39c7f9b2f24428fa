"""Queries with values of the types ARRAY, MAP and ROW."""

import itertools
import json
from collections.abc import Iterator

from e2e.flink.answers.group import CHANGES, CSV, JSON, Group, each, group, items, product

EVERYTHING = ["SELECT * FROM given"]


def selects(expressions: str) -> list[str]:
    return [f"SELECT {expression} AS x FROM given" for expression in items(expressions)]


def arrays() -> Iterator[Group]:
    values: list[list[int | None] | None] = [[3, 1, None, 3, 2], [], [7], [None], None]
    records = [json.dumps({"a": a, "n": n}) for a, n in itertools.product(values, [-9, -2, 0, 1, 3, 7, None])]
    with_number = each("@(a, n)", "ARRAY_CONTAINS; ARRAY_POSITION; ARRAY_REMOVE; ARRAY_APPEND; ARRAY_PREPEND")
    with_number += "a[n]; ARRAY_SLICE(a, n); ARRAY_SLICE(a, 2, n); ARRAY_SLICE(a, n, -2); ARRAY[n, 1.5]; ROW(n, a)"
    yield Group("a ARRAY<INT>, n INT", records, selects(with_number))
    alone = each("@(a)", "CARDINALITY; ELEMENT; ARRAY_DISTINCT; ARRAY_REVERSE; ARRAY_SORT; ARRAY_MIN; ARRAY_MAX")
    alone += each("CAST(a AS @)", "STRING; ARRAY<STRING>; DOUBLE ARRAY") + each(
        "ARRAY_SORT(a, @)", "FALSE; TRUE, FALSE"
    )
    alone += "a IS NULL; COALESCE(a, ARRAY[0]); ARRAY[a, a][2][1]; CASE WHEN a[1] > 5 THEN a END"
    yield Group("a ARRAY<INT>", [json.dumps({"a": a}) for a in values], selects(alone))
    records = [json.dumps({"a": a, "b": b}) for a, b in itertools.product(values, [[3, None, 9], [], [7], None])]
    pairs = each("@(a, b)", "ARRAY_UNION; ARRAY_CONCAT; ARRAY_EXCEPT; ARRAY_INTERSECT") + "a = b; a <> b"
    yield Group("a ARRAY<INT>, b ARRAY<INT>", records, selects(pairs))
    records = [json.dumps({"a": a, "s": s}) for a, s in itertools.product([["b", None, "a"], [], None], ["-", None])]
    yield Group("a ARRAY<STRING>, s STRING", records, selects("ARRAY_JOIN(a, s); ARRAY_JOIN(a, ', ', s)"))
    yield group("s STRING, t STRING", product(["", "a,b,,c,", "aé"], [",", "", ",,"]), "SPLIT(s, t)")


def maps() -> Iterator[Group]:
    values: list[dict[str, int | None] | None] = [{"a": 1, "b": None, "c": 3}, {}, None]
    records = [json.dumps({"m": m, "k": k}) for m, k in itertools.product(values, ["a", "b", "z", None])]
    expressions = each("@(m)", "CARDINALITY; MAP_KEYS; MAP_VALUES; MAP_ENTRIES")
    expressions += """m[k]; CAST(m AS STRING); CAST(m AS MAP<STRING, STRING>); MAP['a', k, 'b', 'x']
        MAP_UNION(m, MAP['a', 9]); MAP_FROM_ARRAYS(ARRAY['a', 'b'], ARRAY[k, 'x']); MAP[1, k, 1, 'later'][1]"""
    yield Group("m MAP<STRING, INT>, k STRING", records, selects(expressions))
    texts = ["", "a=1,b=2", "a=1,a=2", "a,b=", "a=1=2,", "a:1|b:2"]
    yield group("s STRING", product(texts), r"STR_TO_MAP(s); STR_TO_MAP(s, '\|', ':'); STR_TO_MAP(s)['a']")


def rows() -> Iterator[Group]:
    columns = "id INT, p ROW<city STRING, geo ROW<x INT, y INT>>, l ARRAY<ROW<k STRING, tags ARRAY<INT>>>"
    records = items("""{"id": 1, "p": {"city": "Kiel", "geo": {"x": 1}}, "l": [{"k": "a", "tags": [1, 2]}, {"k": "b"}]}
        {"id": 2, "p": {"city": "Jena"}, "l": []}; {"id": 3}""")
    expressions = """p; p.geo; p IS NULL; p.geo IS NOT NULL; given.p; CAST(p AS STRING); l[1].k; l[1].tags[2]; l[2]
        given.l[1].k; ARRAY[p]; (id, p.city); CAST(ROW(id, p.city) AS ROW<n BIGINT, s STRING>); CAST(l AS STRING)
        (id, p.city) IN ((1, 'Kiel'), (2, 'Ulm')) IS TRUE; MAP['p', p.geo]"""
    queries = """SELECT q.geo.x, q.city FROM (SELECT p AS q FROM given)
        SELECT id, k, tags FROM given CROSS JOIN UNNEST(l)
        SELECT id, t.name FROM given, UNNEST(given.l) AS t (name, tags) WHERE t.name > 'a'
        SELECT id, t.k FROM given LEFT JOIN UNNEST(l) AS t ON TRUE
        SELECT id, tag FROM given CROSS JOIN UNNEST(l) AS t CROSS JOIN UNNEST(t.tags) AS u (tag)
        SELECT id, k, v FROM given CROSS JOIN UNNEST(MAP['id', id, 'x', p.geo.x]) AS t (k, v)"""
    yield Group(columns, records, selects(expressions) + items(queries) + EVERYTHING)


def formats() -> Iterator[Group]:
    values = """[1, "2", null]; [1, "x"]; []; 5; {"a": 1}; {"a": "x", "b": 2}; [{"a": 1}, {}, null]; [[1], []]"""
    records = [f'{{"x": {value}}}' for value in items(values)]
    for options in [JSON, f"{JSON}, 'json.ignore-parse-errors' = 'true'"]:
        for kind in ["ARRAY<INT>", "ARRAY<STRING>", "MAP<STRING, INT>", "MULTISET<STRING>"]:
            yield Group(f"x {kind}", records, EVERYTHING, options)
    columns = "t ARRAY<TIMESTAMP(3)>, m ARRAY<DECIMAL(5,2)>, d ARRAY<DOUBLE>, b ARRAY<BOOLEAN>, s ARRAY<STRING>"
    record = '{"t": ["2026-03-01 09:00:07.5"], "m": [100, 1.5], "d": [1e7], "b": [true], "s": ["a b", null, "c"]}'
    for options in [JSON, CSV]:
        yield Group(columns, [record], EVERYTHING, write=options)
    yield Group("a ARRAY<INT>, s ARRAY<STRING>", ["1;2,a;;b", "3,", "x,a"], EVERYTHING, CSV)


def aggregates() -> Iterator[Group]:
    values = [("a", "x"), ("a", None), ("b", None), ("a", "y"), ("a", "x"), ("c", "z")]
    records = [json.dumps({"k": key, "s": text, "t": "2026-03-01 09:00:00"}) for key, text in values]
    calls = """LISTAGG(s); LISTAGG(s, ' | '); LISTAGG(DISTINCT s); LISTAGG(s) FILTER (WHERE s > 'x'); COLLECT(s)
        ARRAY_AGG(s); ARRAY_AGG(s) IGNORE NULLS; ARRAY_AGG(DISTINCT s) IGNORE NULLS; ARRAY_AGG(ROW(k, s))"""
    keys = ["k", "k, TUMBLE(t, INTERVAL '1' HOUR)"]
    queries = [f"SELECT k, {call} AS x FROM given GROUP BY {key}" for call in items(calls) for key in keys]
    queries.append("SELECT ARRAY[k, s] AS pair, COUNT(*) AS n FROM given GROUP BY ARRAY[k, s]")
    columns = "k STRING, s STRING, t TIMESTAMP(3), WATERMARK FOR t AS t - INTERVAL '1' DAY"
    yield Group(columns, records, queries, write=CHANGES)


def nested() -> Iterator[Group]:
    return itertools.chain(arrays(), maps(), rows(), formats(), aggregates())
