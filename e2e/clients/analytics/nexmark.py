"""The Nexmark benchmark: the events of an auction site, and queries over them for streams and for batches.

The generator has Nexmark's proportions and skew: of 50 events, 1 is a person, 3 are auctions and 46 are bids. Half of the
bids are for a hot auction, and three quarters of the bidders and sellers are hot ones.
"""

from pathlib import Path
from typing import NamedTuple

import datafusion
import duckdb

COLUMNS = {
    "person": "id BIGINT, name STRING, email STRING, card STRING, city STRING, state STRING, ts TIMESTAMP(3), extra STRING",
    "auction": "id BIGINT, item STRING, description STRING, initial_bid BIGINT, reserve BIGINT, ts TIMESTAMP(3), "
               "expires TIMESTAMP(3), seller BIGINT, category BIGINT, extra STRING",
    "bid": "auction BIGINT, bidder BIGINT, price BIGINT, channel STRING, url STRING, ts TIMESTAMP(3), extra STRING",
}
# Event n is at `ts`. `persons` and `auctions` are the newest ids, and r(n, k) is a random number.
EVENTS = {
    "person": ("n % 50 = 0", """persons AS id, 'name ' || r(n, 1) % 1000 AS name, noise(n, 7) || '@example.com' AS email,
        (r(n, 2) % 10000000000000000)::VARCHAR AS card, 'city ' || r(n, 3) % 10 AS city,
        ['AZ', 'CA', 'ID', 'OR', 'WA', 'WY'][1 + r(n, 4) % 6] AS state, text(ts) AS ts, noise(n, 130) AS extra"""),
    "auction": ("n % 50 BETWEEN 1 AND 3", """auctions AS id, noise(n, 20) AS item, noise(n, 60) AS description,
        price(n) AS initial_bid, 2 * price(n) AS reserve, text(ts) AS ts, text(ts + INTERVAL 1 MINUTE) AS expires,
        pick(n, 1, persons, 4, 1000) AS seller, 10 + r(n, 5) % 5 AS category, noise(n, 370) AS extra"""),
    "bid": ("n % 50 > 3", """pick(n, 1, auctions, 2, 100) AS auction, pick(n, 3, persons, 4, 1000) AS bidder, price(n) AS price,
        coalesce(['Apple', 'Google', 'Baidu'][1 + r(n, 6) % 12], 'channel-' || r(n, 5) % 100) AS channel,
        printf('https://example.com/%s/%d/item?%s=%d', noise(n, 3), r(n, 7) % 10, ['id', 'x'][1 + r(n, 8) % 2], r(n, 5) % 100) AS url,
        text(ts) AS ts, noise(n, 30) AS extra"""),
}
MACROS = """
    CREATE MACRO r(n, k) AS (hash(n * 10 + k) >> 1)::BIGINT;
    CREATE MACRO noise(n, length) AS left(repeat(md5(n::VARCHAR), 1 + length // 32), length);
    CREATE MACRO text(ts) AS strftime(ts, '%Y-%m-%d %H:%M:%S.%g');
    CREATE MACRO price(n) AS (100 * pow(10, r(n, 9) % 6000000 / 1e6))::BIGINT;
    CREATE MACRO pick(n, k, newest, hot, active) AS
        CASE WHEN r(n, k) % hot > 0 THEN newest // 100 * 100 ELSE newest - r(n, k + 1) % least(newest + 1, active) END;
"""


class Query(NamedTuple):
    tables: list[str]
    columns: str
    # Flink SQL, for Leat and for Flink.
    streaming: str
    # For DataFusion, if it differs.
    batch: str | None = None
    has_batch: bool = True
    # True if later rows replace earlier ones.
    changes: bool = False
    # The query with the joins of Nexmark, whose state has no limit, if `streaming` avoids them.
    unlimited: str | None = None


def window(function: str, table: str, lengths: str = "INTERVAL '10' SECOND") -> str:
    return f"TABLE({function}(TABLE {table}, DESCRIPTOR(ts), {lengths}))"


HOP = window("HOP", "bid", "INTERVAL '2' SECOND, INTERVAL '10' SECOND")
BUCKET = "date_bin(INTERVAL '10 seconds', ts)"
DAY = "DATE_FORMAT(ts, 'yyyy-MM-dd')"
PRICE_RANGES = ["", *(f" FILTER (WHERE {it})" for it in ["price < 10000", "price BETWEEN 10000 AND 999999", "price >= 1000000"])]
BID_COUNTS = ", ".join(f"COUNT(*){it}" for it in PRICE_RANGES)
ALL_COUNTS = ", ".join(f"COUNT({what}){it}" for what in ["*", "DISTINCT bidder", "DISTINCT auction"] for it in PRICE_RANGES)
AUCTION_VALUES = "a.item, a.description, a.initial_bid, a.reserve, a.ts AS opens, a.expires, a.seller, a.category, a.extra AS terms"
AUCTION_TYPES = ("item STRING, description STRING, initial_bid BIGINT, reserve BIGINT, opens TIMESTAMP(3), expires TIMESTAMP(3), "
                 "seller BIGINT, category BIGINT, terms STRING")
BID = "auction BIGINT, bidder BIGINT, price BIGINT"
CHANNEL_ID = "REGEXP_EXTRACT(url, '([?&])id=([^&]*)', 2)"


def counts(number: int) -> str:
    return ", ".join(f"n{at} BIGINT" for at in range(number))


# Not here: q4 and q6, which aggregate results that change; q12 and q13, which depend on the time of processing.
QUERIES = {
    "q0": Query(["bid"], "auction BIGINT, bidder BIGINT, price BIGINT, ts TIMESTAMP(3), extra STRING",
                "SELECT auction, bidder, price, ts, extra FROM bid"),
    "q1": Query(["bid"], "auction BIGINT, bidder BIGINT, price DECIMAL(23, 3), ts TIMESTAMP(3), extra STRING",
                "SELECT auction, bidder, CAST(0.908 AS DECIMAL(4, 3)) * price, ts, extra FROM bid"),
    "q2": Query(["bid"], "auction BIGINT, price BIGINT", "SELECT auction, price FROM bid WHERE auction % 123 = 0"),
    # Nexmark has no limit in time. This one is longer than the events last.
    "q3": Query(["person", "auction"], "name STRING, city STRING, state STRING, id BIGINT",
                """SELECT p.name, p.city, p.state, a.id FROM (SELECT id, seller, ts FROM auction WHERE category = 10) a
                JOIN (SELECT id, name, city, state, ts FROM person WHERE state IN ('OR', 'ID', 'CA')) p
                ON a.seller = p.id AND a.ts BETWEEN p.ts - INTERVAL '1' DAY AND p.ts + INTERVAL '1' DAY""",
                unlimited="""SELECT p.name, p.city, p.state, a.id FROM auction a JOIN person p ON a.seller = p.id
                WHERE a.category = 10 AND p.state IN ('OR', 'ID', 'CA')"""),
    "q5": Query(["bid"], "auction BIGINT, bids BIGINT",
                f"""WITH counts AS (SELECT auction, COUNT(*) AS bids, window_start, window_end FROM {HOP}
                    GROUP BY auction, window_start, window_end)
                SELECT auction, bids FROM (SELECT *, ROW_NUMBER() OVER (PARTITION BY window_start, window_end
                    ORDER BY bids DESC, auction) AS n FROM counts) WHERE n <= 1""",
                """WITH slices AS (SELECT auction, date_bin(INTERVAL '2 seconds', ts) AS slice, COUNT(*) AS bids FROM bid GROUP BY 1, 2),
                counts AS (SELECT auction, CAST(slice AS BIGINT) - back AS start, SUM(bids) AS bids
                    FROM slices, (VALUES (0), (2000), (4000), (6000), (8000)) AS hops(back) GROUP BY 1, 2)
                SELECT auction, bids FROM (SELECT *, ROW_NUMBER() OVER (PARTITION BY start
                    ORDER BY bids DESC, auction) AS n FROM counts) WHERE n <= 1""",
                unlimited=f"""WITH counts AS (SELECT auction, COUNT(*) AS bids, window_start AS opens, window_end AS closes FROM {HOP}
                    GROUP BY auction, window_start, window_end)
                SELECT c.auction, c.bids FROM counts c JOIN (SELECT MAX(bids) AS bids, opens, closes FROM counts GROUP BY opens, closes) m
                ON c.opens = m.opens AND c.closes = m.closes AND c.bids >= m.bids"""),
    "q7": Query(["bid"], "auction BIGINT, price BIGINT, bidder BIGINT, ts TIMESTAMP(3), extra STRING",
                f"""SELECT b.auction, b.price, b.bidder, CAST(b.ts AS TIMESTAMP(3)), b.extra FROM bid b
                JOIN (SELECT MAX(price) AS price, window_time AS ts FROM {window("TUMBLE", "bid")}
                    GROUP BY window_start, window_end, window_time) m
                ON b.price = m.price AND b.ts BETWEEN m.ts - INTERVAL '9.999' SECOND AND m.ts""",
                f"""SELECT b.auction, b.price, b.bidder, b.ts, b.extra FROM bid b
                JOIN (SELECT MAX(price) AS price, {BUCKET} AS start FROM bid GROUP BY 2) m
                ON b.price = m.price AND date_bin(INTERVAL '10 seconds', b.ts) = m.start""",
                unlimited=f"""SELECT b.auction, b.price, b.bidder, b.ts, b.extra FROM bid b
                JOIN (SELECT MAX(price) AS price, window_end FROM {window("TUMBLE", "bid")} GROUP BY window_start, window_end) m
                ON b.price = m.price WHERE b.ts BETWEEN m.window_end - INTERVAL '10' SECOND AND m.window_end"""),
    "q8": Query(["person", "auction"], "id BIGINT, name STRING, ts TIMESTAMP(3)",
                f"""SELECT p.id, p.name, p.window_start
                FROM (SELECT id, name, window_start, window_end FROM {window("TUMBLE", "person")}
                    GROUP BY id, name, window_start, window_end) p
                JOIN (SELECT seller, window_start, window_end FROM {window("TUMBLE", "auction")}
                    GROUP BY seller, window_start, window_end) a
                ON p.id = a.seller AND p.window_start = a.window_start AND p.window_end = a.window_end""",
                f"""SELECT p.id, p.name, p.start FROM (SELECT DISTINCT id, name, {BUCKET} AS start FROM person) p
                JOIN (SELECT DISTINCT seller, {BUCKET} AS start FROM auction) a ON p.id = a.seller AND p.start = a.start"""),
    "q11": Query(["bid"], "bidder BIGINT, bids BIGINT, first_ts TIMESTAMP(3), end_ts TIMESTAMP(3)",
                 """SELECT bidder, COUNT(*), SESSION_START(ts, INTERVAL '10' SECOND), SESSION_END(ts, INTERVAL '10' SECOND)
                 FROM bid GROUP BY bidder, SESSION(ts, INTERVAL '10' SECOND)""",
                 """WITH gaps AS (SELECT bidder, ts, CASE WHEN ts <= LAG(ts) OVER (PARTITION BY bidder ORDER BY ts)
                     + INTERVAL '10 seconds' THEN 0 ELSE 1 END AS is_first FROM bid),
                 sessions AS (SELECT bidder, ts, SUM(is_first) OVER (PARTITION BY bidder ORDER BY ts) AS session FROM gaps)
                 SELECT bidder, COUNT(*), MIN(ts), MAX(ts) + INTERVAL '10 seconds' FROM sessions GROUP BY bidder, session"""),
    "q9": Query(["auction", "bid"], f"{AUCTION_TYPES}, {BID}, ts TIMESTAMP(3), extra STRING",
                f"""SELECT item, description, initial_bid, reserve, opens, expires, seller, category, terms, auction, bidder, price, ts, extra
                FROM (SELECT {AUCTION_VALUES}, b.auction, b.bidder, b.price, b.ts, b.extra,
                    ROW_NUMBER() OVER (PARTITION BY b.auction ORDER BY b.price DESC, b.ts) AS n
                    FROM auction a, bid b WHERE a.id = b.auction AND b.ts BETWEEN a.ts AND a.expires) WHERE n <= 1""",
                has_batch=False, changes=True),
    "q10": Query(["bid"], f"{BID}, ts TIMESTAMP(3), extra STRING, dt STRING, hm STRING",
                 f"SELECT auction, bidder, price, ts, extra, {DAY}, DATE_FORMAT(ts, 'HH:mm') FROM bid", has_batch=False),
    # Nexmark counts the letters with a function in Java.
    "q14": Query(["bid"], "auction BIGINT, bidder BIGINT, price DECIMAL(23, 3), phase STRING, ts TIMESTAMP(3), extra STRING, n BIGINT",
                 """SELECT auction, bidder, 0.908 * price, CASE WHEN HOUR(ts) BETWEEN 8 AND 18 THEN 'day'
                     WHEN HOUR(ts) NOT BETWEEN 7 AND 19 THEN 'night' ELSE 'other' END,
                     ts, extra, CHAR_LENGTH(extra) - CHAR_LENGTH(REPLACE(extra, 'c', ''))
                 FROM bid WHERE 0.908 * price > 1000000 AND 0.908 * price < 50000000""", has_batch=False),
    "q15": Query(["bid"], f"dt STRING, {counts(12)}", f"SELECT {DAY}, {ALL_COUNTS} FROM bid GROUP BY {DAY}", has_batch=False, changes=True),
    "q16": Query(["bid"], f"channel STRING, dt STRING, hm STRING, {counts(12)}",
                 f"SELECT channel, {DAY}, MAX(DATE_FORMAT(ts, 'HH:mm')), {ALL_COUNTS} FROM bid GROUP BY channel, {DAY}",
                 has_batch=False, changes=True),
    "q17": Query(["bid"], f"auction BIGINT, dt STRING, {counts(8)}",
                 f"SELECT auction, {DAY}, {BID_COUNTS}, MIN(price), MAX(price), AVG(price), SUM(price) FROM bid GROUP BY auction, {DAY}",
                 has_batch=False, changes=True),
    "q18": Query(["bid"], COLUMNS["bid"],
                 """SELECT auction, bidder, price, channel, url, ts, extra
                 FROM (SELECT *, ROW_NUMBER() OVER (PARTITION BY bidder, auction ORDER BY ts DESC) AS n FROM bid) WHERE n <= 1""",
                 has_batch=False, changes=True),
    "q19": Query(["bid"], f"{COLUMNS['bid']}, n BIGINT",
                 "SELECT * FROM (SELECT *, ROW_NUMBER() OVER (PARTITION BY auction ORDER BY price DESC) AS n FROM bid) WHERE n <= 10",
                 has_batch=False, changes=True),
    "q20": Query(["auction", "bid"], f"{COLUMNS['bid']}, {AUCTION_TYPES}",
                 f"SELECT b.*, {AUCTION_VALUES} FROM bid b JOIN auction a ON b.auction = a.id WHERE a.category = 10"),
    "q21": Query(["bid"], f"{BID}, channel STRING, id STRING",
                 f"""SELECT auction, bidder, price, channel, CASE LOWER(channel) WHEN 'apple' THEN '0' WHEN 'google' THEN '1'
                     WHEN 'facebook' THEN '2' WHEN 'baidu' THEN '3' ELSE {CHANNEL_ID} END
                 FROM bid WHERE {CHANNEL_ID} IS NOT NULL OR LOWER(channel) IN ('apple', 'google', 'facebook', 'baidu')""", has_batch=False),
    "q22": Query(["bid"], f"{BID}, channel STRING, d1 STRING, d2 STRING, d3 STRING",
                 """SELECT auction, bidder, price, channel, SPLIT_INDEX(url, '/', 3), SPLIT_INDEX(url, '/', 4), SPLIT_INDEX(url, '/', 5)
                 FROM bid""", has_batch=False),
}


def generate(directory: Path, events: int, per_second: int, files: int) -> None:
    """Writes the events of each table as lines of JSON to directory/TABLE/0.json and so on. Each file is in time order."""
    duck = duckdb.connect()
    duck.execute(f"SET enable_progress_bar = false; {MACROS}")
    for table, (condition, values) in EVENTS.items():
        (directory / table).mkdir(parents=True)
        for file in range(files):
            duck.execute(f"""COPY (SELECT {values} FROM (SELECT n, n // 50 AS persons, n // 50 * 3 + least(n % 50, 3) AS auctions,
                TIMESTAMP '2024-01-01' + to_milliseconds(n * 1000 // {per_second}) AS ts FROM range({events}) AS events(n)
                WHERE {condition} AND n // 50 % {files} = {file})) TO '{directory / table}/{file}.json'""")


def source_table(table: str, options: str) -> str:
    return f"CREATE TABLE {table} ({COLUMNS[table]}, WATERMARK FOR ts AS ts - INTERVAL '4' SECOND) WITH ({options});\n"


def file_options(directory: Path) -> str:
    """The options of a table of Flink in files."""
    return f"'connector' = 'filesystem', 'format' = 'json', 'path' = 'file://{directory}'"


def batch_context(directory: Path) -> datafusion.SessionContext:
    """DataFusion with the tables in the files of `generate`."""
    context = datafusion.SessionContext()
    for table, columns in COLUMNS.items():
        context.sql(f"CREATE EXTERNAL TABLE {table} ({columns}) STORED AS JSON LOCATION '{directory / table}/'")
    return context
