"""Queries whose results change, joins without a limit in time, and temporal joins, over generated records."""

import json
import random
from collections.abc import Iterator

from e2e.flink.answers.group import CHANGES, Group

# No row is late.
COLUMNS = (
    "id INT, kind STRING, shop STRING, item INT, price DECIMAL(6,2), ts TIMESTAMP(3), "
    "WATERMARK FOR ts AS ts - INTERVAL '1' DAY"
)

GROUPS = """
SELECT shop, COUNT(*) AS n FROM given GROUP BY shop;
SELECT COUNT(*) AS n, SUM(price) AS total, MAX(ts) AS latest FROM given;
SELECT shop, item, SUM(price) AS total, AVG(price) AS mean, MIN(price) AS low FROM given GROUP BY shop, item;
SELECT shop, COUNT(DISTINCT item) AS items, SUM(DISTINCT item) AS total, COUNT(item) AS n FROM given GROUP BY shop;
SELECT DATE_FORMAT(ts, 'HH:mm') AS m, COUNT(*) FILTER (WHERE price < 30) AS cheap,
  COUNT(DISTINCT shop) FILTER (WHERE price < 30) AS shops FROM given GROUP BY DATE_FORMAT(ts, 'HH:mm');
SELECT item, COUNT(*) AS n FROM given GROUP BY item HAVING COUNT(*) > 8;
SELECT item, COUNT(*) AS n FROM given GROUP BY item HAVING COUNT(*) < 9;
SELECT COUNT(*) AS n FROM given GROUP BY shop, item;
SELECT shop, FIRST_VALUE(item) AS first_item, LAST_VALUE(price) AS last_price FROM given GROUP BY shop;
SELECT UPPER(shop) AS s, total / n AS mean
  FROM (SELECT shop, SUM(price) AS total, COUNT(*) AS n FROM given WHERE kind = 'sale' GROUP BY shop) WHERE n > 3;
SELECT shop, item FROM given GROUP BY shop, item;
SELECT item FROM given GROUP BY item HAVING item > 2;
SELECT k, COUNT(*) AS n FROM (SELECT shop AS k FROM given UNION ALL SELECT kind FROM given) GROUP BY k;
SELECT shop, MAX(n) AS peak FROM (
  SELECT shop, COUNT(*) AS n FROM TABLE(TUMBLE(TABLE given, DESCRIPTOR(ts), INTERVAL '1' MINUTE))
  GROUP BY shop, window_start, window_end) GROUP BY shop;
SELECT a.shop, SUM(b.price) AS total FROM given a JOIN given b ON a.item = b.id GROUP BY a.shop;
"""

SETS = """
SELECT shop, kind, COUNT(*) AS n FROM given GROUP BY ROLLUP (shop, kind);
SELECT shop, kind, GROUPING(shop) AS s, GROUPING(kind, shop) AS ks, SUM(price) AS total FROM given
  GROUP BY CUBE (shop, kind);
SELECT shop, item, COUNT(DISTINCT kind) AS kinds, MAX(item) AS high FROM given
  GROUP BY GROUPING SETS ((shop, item), (item), shop, ());
SELECT kind, shop, item, GROUPING_ID(kind, shop, item) AS level, COUNT(shop) AS n FROM given
  GROUP BY kind, ROLLUP ((shop, item));
SELECT shop, kind, COUNT(*) AS n FROM given GROUP BY ROLLUP (shop), CUBE (kind) HAVING GROUPING(shop) = 1;
SELECT CASE WHEN GROUPING(shop) = 1 THEN 'all' ELSE shop END AS name, AVG(price) AS mean FROM given
  GROUP BY GROUPING SETS (given.shop, ());
SELECT MOD(id, 3) AS rest, UPPER(kind) AS k, MIN(id) AS low FROM given GROUP BY CUBE (MOD(id, 3), kind);
SELECT shop, kind FROM given GROUP BY GROUPING SETS (shop, kind);
SELECT shop, COUNT(*) AS n FROM given GROUP BY GROUPING SETS (shop, shop, ());
SELECT shop, kind, item, COUNT(*) AS n FROM given GROUP BY GROUPING SETS (ROLLUP (shop, kind), item);
SELECT shop, item, GROUPING(item) AS g, COUNT(*) AS n FROM given GROUP BY (shop, item);
SELECT COUNT(*) AS n FROM given GROUP BY ();
SELECT window_end, shop, SUM(price) AS total FROM TABLE(TUMBLE(TABLE given, DESCRIPTOR(ts), INTERVAL '2' MINUTE))
  GROUP BY window_start, window_end, GROUPING SETS ((shop), ());
SELECT window_start, shop, kind, GROUPING(shop, kind) AS g, COUNT(DISTINCT item) AS items
  FROM TABLE(HOP(TABLE given, DESCRIPTOR(ts), INTERVAL '2' MINUTE, INTERVAL '4' MINUTE))
  GROUP BY window_start, window_end, CUBE (shop, kind);
SELECT window_end, kind, COUNT(*) AS n
  FROM TABLE(CUMULATE(TABLE given, DESCRIPTOR(ts), INTERVAL '2' MINUTE, INTERVAL '6' MINUTE))
  WHERE item > 1 GROUP BY window_start, window_end, ROLLUP (kind);
"""

# The columns of the results, the partition and the order, and the condition.
TOPS = [
    ("shop, id, n", "PARTITION BY shop ORDER BY price DESC", "n <= 3"),
    ("shop, id", "PARTITION BY shop ORDER BY price DESC", "n <= 3"),
    ("shop, id", "PARTITION BY shop ORDER BY price", "n < 3"),
    ("id, n", "ORDER BY item DESC, price ASC NULLS LAST", "n <= 5"),
    ("id, item, n", "PARTITION BY kind ORDER BY item", "4 >= n"),
    ("shop, id", "PARTITION BY shop ORDER BY id DESC", "n = 2"),
    ("shop, id, n", "PARTITION BY shop ORDER BY id DESC", "n BETWEEN 2 AND 3"),
    ("shop, id", "PARTITION BY shop ORDER BY id DESC", "n <= 4 AND price > 40"),
    ("id, n * 10 AS points", "PARTITION BY MOD(id, 2) ORDER BY price * item DESC", "n <= 2"),
    ("shop, item, id, ts", "PARTITION BY shop, item ORDER BY ts DESC", "n = 1"),
    ("item, id", "PARTITION BY item ORDER BY PROCTIME() DESC", "n = 1"),
    ("kind, id, n", "PARTITION BY kind ORDER BY ts DESC", "n <= 4"),
]

SIDES = """
WITH sales AS (SELECT * FROM given WHERE kind = 'sale'), offers AS (SELECT * FROM given WHERE kind = 'offer'),
  keyed AS (SELECT * FROM offers WHERE item IS NOT NULL AND shop IS NOT NULL),
  prices AS (SELECT id, item, shop, price, ts FROM (
    SELECT *, ROW_NUMBER() OVER (PARTITION BY item ORDER BY ts DESC) AS n FROM keyed) WHERE n = 1),
  local_prices AS (SELECT id, item, shop, price, ts FROM (
    SELECT *, ROW_NUMBER() OVER (PARTITION BY shop, item ORDER BY ts DESC) AS n FROM keyed) WHERE n = 1)
"""

JOINS = """
SELECT s.id, o.id AS offer FROM sales s JOIN offers o ON s.item = o.item AND s.shop = o.shop;
SELECT s.id, o.id AS offer FROM sales s, offers o WHERE s.item = o.item AND s.price > o.price + 40;
SELECT s.id, o.id AS offer FROM sales s JOIN offers o ON s.item = o.item AND s.shop = o.shop AND s.id < o.id;
SELECT a.id, c.id AS other FROM sales a JOIN offers b ON a.item = b.id JOIN given c ON b.item = c.id;
SELECT id, offer FROM (
  SELECT s.id, o.id AS offer, ROW_NUMBER() OVER (PARTITION BY s.id ORDER BY o.price, o.id) AS n
  FROM sales s JOIN offers o ON s.item = o.item) WHERE n <= 1;
SELECT s.id, p.id AS offer FROM sales s JOIN prices FOR SYSTEM_TIME AS OF s.ts AS p ON s.item = p.item;
SELECT s.id, p.id AS offer, p.ts FROM sales s LEFT JOIN prices FOR SYSTEM_TIME AS OF s.ts AS p ON p.item = s.item;
SELECT s.id, p.id AS offer FROM sales s LEFT JOIN prices FOR SYSTEM_TIME AS OF s.ts AS p
  ON s.item = p.item AND s.shop <> p.shop;
SELECT s.id, p.id AS replaced FROM sales s JOIN prices FOR SYSTEM_TIME AS OF s.ts AS p
  ON s.item = p.item AND s.shop = p.shop;
SELECT s.id, p.id AS offer FROM sales s JOIN local_prices FOR SYSTEM_TIME AS OF s.ts AS p
  ON s.item = p.item AND s.shop = p.shop AND s.price < p.price;
SELECT TUMBLE_START(s.ts, INTERVAL '2' MINUTE) AS began, SUM(p.price) AS total
  FROM sales s JOIN prices FOR SYSTEM_TIME AS OF s.ts AS p ON s.item = p.item
  GROUP BY TUMBLE(s.ts, INTERVAL '2' MINUTE);
"""

WINDOWED = """,
  sold AS (SELECT * FROM TABLE(TUMBLE(TABLE sales, DESCRIPTOR(ts), INTERVAL '1' MINUTE))),
  offered AS (SELECT * FROM TABLE(TUMBLE(TABLE offers, DESCRIPTOR(ts), INTERVAL '1' MINUTE)))
"""
SAME_WINDOW = "s.window_start = o.window_start AND s.window_end = o.window_end"

SUBQUERIES = f"""
SELECT id FROM given WHERE id IN (SELECT item FROM given WHERE given.kind = 'offer');
SELECT id, shop FROM sales WHERE price > 20 AND item IN (SELECT item FROM offers WHERE price > 70) AND id <> 7;
SELECT id FROM sales WHERE (shop, item) IN (SELECT shop, item FROM offers);
SELECT id FROM sales WHERE id + 1 IN (SELECT DISTINCT item * 2 FROM offers UNION ALL SELECT id FROM offers);
SELECT id FROM sales s WHERE EXISTS (SELECT 1 FROM offers WHERE item = s.item AND price > s.price + 30);
SELECT id FROM sales WHERE item IN (SELECT id FROM offers) AND id IN (SELECT id - 1 FROM offers);
SELECT id FROM given WHERE item IN (SELECT id FROM offers WHERE id IN (SELECT item FROM sales));
SELECT shop, COUNT(*) AS n FROM sales WHERE item IN (SELECT item FROM offered
  GROUP BY window_start, window_end, item HAVING COUNT(*) > 1) GROUP BY shop;
SELECT id FROM sales s WHERE EXISTS (SELECT * FROM offers o
  WHERE o.item = s.item AND o.ts BETWEEN s.ts - INTERVAL '20' SECOND AND s.ts + INTERVAL '10' SECOND);
SELECT id FROM sales s WHERE NOT EXISTS (SELECT * FROM offers o
  WHERE o.item = s.item AND o.ts BETWEEN s.ts AND s.ts + INTERVAL '30' SECOND);
SELECT id, window_end FROM sold s WHERE s.item IN (SELECT item FROM offered o WHERE {SAME_WINDOW});
SELECT id FROM sold s WHERE item NOT IN (SELECT item FROM offered o WHERE {SAME_WINDOW});
SELECT id FROM sold s WHERE NOT item IN (SELECT item FROM offered o WHERE {SAME_WINDOW} AND item > 3);
SELECT id FROM sold s WHERE EXISTS (SELECT * FROM offered o WHERE s.shop = o.shop AND {SAME_WINDOW});
SELECT id FROM sold s WHERE NOT EXISTS (SELECT * FROM offered o WHERE s.item = o.item AND {SAME_WINDOW});
SELECT window_end, COUNT(*) AS n FROM sold s WHERE NOT EXISTS (
  SELECT * FROM offered o WHERE s.item = o.item AND {SAME_WINDOW}) GROUP BY window_start, window_end;
SELECT id FROM sales WHERE item IN (1, 2) AND price BETWEEN 10 AND 50 OR NOT id NOT IN (3, 4) AND shop LIKE 'n%';
"""


RANKS = """
SELECT id, RANK() OVER w AS r, DENSE_RANK() OVER w AS d FROM given WINDOW w AS (ORDER BY ts);
SELECT id, RANK() OVER (PARTITION BY shop ORDER BY ts) AS r FROM given WHERE id % 6 = 0;
SELECT id, DENSE_RANK() OVER (PARTITION BY kind ORDER BY ts) AS d FROM given WHERE id % 6 = 1;
SELECT id, COUNT(DISTINCT shop) OVER (ORDER BY ts) AS n FROM given;
SELECT id, COUNT(DISTINCT item) OVER (PARTITION BY kind ORDER BY ts
  RANGE BETWEEN INTERVAL '30' SECOND PRECEDING AND CURRENT ROW) AS n FROM given;
SELECT id, COUNT(DISTINCT shop) OVER w AS n, COUNT(DISTINCT price) OVER w AS m, COUNT(*) OVER w AS c FROM given
  WINDOW w AS (ORDER BY ts ROWS BETWEEN 4 PRECEDING AND CURRENT ROW);
"""

JSON_GROUPS = """
SELECT shop, JSON_ARRAYAGG(item) AS items FROM given GROUP BY shop;
SELECT kind, JSON_ARRAYAGG(shop NULL ON NULL) AS shops FROM given GROUP BY kind;
SELECT item, JSON_ARRAYAGG(price ABSENT ON NULL) AS prices FROM given GROUP BY item;
SELECT id, JSON_ARRAYAGG(item) AS items FROM given GROUP BY id;
SELECT shop, JSON_ARRAYAGG(JSON_OBJECT('id' VALUE id, 'at' VALUE CAST(ts AS STRING))) AS sales FROM given GROUP BY shop;
SELECT shop, JSON_OBJECTAGG(KEY CAST(id AS STRING) VALUE item) AS items FROM given GROUP BY shop;
SELECT item, JSON_OBJECTAGG(KEY kind || CAST(id AS STRING) VALUE shop ABSENT ON NULL) AS shops FROM given GROUP BY item;
SELECT window_end, JSON_ARRAYAGG(id) AS ids, COUNT(*) AS n
  FROM TABLE(TUMBLE(TABLE given, DESCRIPTOR(ts), INTERVAL '2' MINUTE)) GROUP BY window_start, window_end;
"""


def record(number: int, chance: random.Random) -> str:
    """Times are a little out of order, and some are equal."""
    second = 10 * (number // 2 + chance.randrange(3))
    row = {
        "id": number,
        "kind": chance.choice(["sale", "offer"]),
        "shop": chance.choice(["north", "south", "west", "north", "south", "west", None]),
        "item": chance.choice([1, 2, 3, 4, 5, 6, None]),
        "price": chance.choice([None, *(chance.randrange(1, 40) * 2.25 for _ in range(9))]),
        "ts": f"2026-03-01 09:{second // 60:02}:{second % 60:02}",
    }
    return json.dumps(row)


def statements(text: str) -> list[str]:
    return [" ".join(statement.split()) for statement in text.split(";") if statement.strip()]


def changes() -> Iterator[Group]:
    chance = random.Random(2)
    records = [record(number, chance) for number in range(60)]
    numbered = "SELECT {} FROM (SELECT *, ROW_NUMBER() OVER ({}) AS n FROM given) WHERE {}"
    joins = [f"{statements(SIDES)[0]} {join}" for join in statements(JOINS)]
    yield Group(COLUMNS, records, statements(GROUPS) + [numbered.format(*top) for top in TOPS] + joins, write=CHANGES)
    views = statements(SIDES + WINDOWED)[0]
    subqueries = [f"{views} {query}" for query in statements(SUBQUERIES)]
    yield Group(COLUMNS, records, statements(SETS) + subqueries, write=CHANGES)
    yield Group(COLUMNS, records, statements(RANKS + JSON_GROUPS), write=CHANGES)
