id: f03-texts
title: Functions of texts
dialect: Flink
input:
  records:
    - {at: '2024-05-06 12:00:00.000', stream: clicks, data: '{"id": 1, "user": "ada", "page": "/", "amount": 1.5, "ts": "2024-05-06 10:00:05.000"}'}
    - {at: '2024-05-06 12:00:00.001', stream: clicks, data: '{"id": 2, "user": "bob", "page": "/", "amount": 2.0, "ts": "2024-05-06 10:00:07.500"}'}
    - {at: '2024-05-06 12:00:00.002', stream: clicks, data: '{"id": 3, "user": "ada", "page": "/buy", "amount": 10.25, "ts": "2024-05-06 10:00:06.000"}'}
    - {at: '2024-05-06 12:00:00.003', stream: clicks, data: '{"id": 4, "user": "ada", "page": "/", "amount": null, "ts": "2024-05-06 10:00:59.999"}'}
    - {at: '2024-05-06 12:00:00.004', stream: clicks, data: '{"id": 5, "user": "bob", "page": "/buy", "amount": 4.0, "ts": "2024-05-06 10:01:00.000"}'}
    - {at: '2024-05-06 12:00:00.005', stream: clicks, data: '{"id": 6, "user": "cyd", "page": "/", "amount": 0.5, "ts": "2024-05-06 10:01:30.000"}'}
    - {at: '2024-05-06 12:00:00.006', stream: clicks, data: '{"id": 7, "user": "ada", "page": "/buy", "amount": 3.0, "ts": "2024-05-06 10:01:30.000"}'}
    - {at: '2024-05-06 12:00:00.007', stream: clicks, data: '{"id": 8, "user": "bob", "page": "/", "amount": 7.75, "ts": "2024-05-06 10:02:10.000"}'}
    - {at: '2024-05-06 12:00:00.008', stream: clicks, data: '{"id": 9, "user": "ada", "page": "/", "amount": 1.0, "ts": "2024-05-06 10:05:00.000"}'}
  clock: '2024-05-07 12:00:00.000'
sql: |
  CREATE TABLE clicks (
    id INT, `user` STRING, page STRING, amount DECIMAL(9, 2), ts TIMESTAMP(3),
    WATERMARK FOR ts AS ts - INTERVAL '5' SECOND
  ) WITH ('connector' = 'kinesis', 'stream' = 'clicks', 'format' = 'json');
  CREATE TABLE OUT1 (a STRING, b STRING, c STRING, d STRING, e STRING, f STRING, g STRING, h STRING, i STRING, j STRING, k INT, l STRING, m STRING, n STRING, o STRING, p STRING, q STRING, r STRING);
  INSERT INTO OUT1
    SELECT CONCAT(`user`, '-', page), UPPER(`user`), SUBSTRING(page, -2), SUBSTRING(page, 2, 2), SUBSTRING(page
      FROM 2), TRIM(BOTH '/y'
      FROM page), LPAD(`user`, 5, '*'), RPAD(`user`, 2, '*'), REPLACE(page, 'buy', 'sell'), REGEXP_REPLACE(page, '[bu]', '.'), CHAR_LENGTH(page), REGEXP_EXTRACT(page, '/(b)(.*)', 2), SPLIT_INDEX(page, '/', 1), LEFT(page, 2), RIGHT(page, 2), REVERSE(`user`), IF(page = '/', 'home', page), INITCAP(`user` || ' x')
      FROM clicks;
expected:
  streams:
    OUT1:
      order: any
      rows:
        - {a: 'ada-/', b: 'ADA', c: '', d: '', e: '', f: '', g: '**ada', h: 'ad', i: '/', j: '/', k: 1, l: null, m: '', n: '/', o: '/', p: 'ada', q: 'home', r: 'Ada X'}
        - {a: 'bob-/', b: 'BOB', c: '', d: '', e: '', f: '', g: '**bob', h: 'bo', i: '/', j: '/', k: 1, l: null, m: '', n: '/', o: '/', p: 'bob', q: 'home', r: 'Bob X'}
        - {a: 'ada-/buy', b: 'ADA', c: 'uy', d: 'bu', e: 'buy', f: 'bu', g: '**ada', h: 'ad', i: '/sell', j: '/..y', k: 4, l: 'uy', m: 'buy', n: '/b', o: 'uy', p: 'ada', q: '/buy', r: 'Ada X'}
        - {a: 'ada-/', b: 'ADA', c: '', d: '', e: '', f: '', g: '**ada', h: 'ad', i: '/', j: '/', k: 1, l: null, m: '', n: '/', o: '/', p: 'ada', q: 'home', r: 'Ada X'}
        - {a: 'bob-/buy', b: 'BOB', c: 'uy', d: 'bu', e: 'buy', f: 'bu', g: '**bob', h: 'bo', i: '/sell', j: '/..y', k: 4, l: 'uy', m: 'buy', n: '/b', o: 'uy', p: 'bob', q: '/buy', r: 'Bob X'}
        - {a: 'cyd-/', b: 'CYD', c: '', d: '', e: '', f: '', g: '**cyd', h: 'cy', i: '/', j: '/', k: 1, l: null, m: '', n: '/', o: '/', p: 'dyc', q: 'home', r: 'Cyd X'}
        - {a: 'ada-/buy', b: 'ADA', c: 'uy', d: 'bu', e: 'buy', f: 'bu', g: '**ada', h: 'ad', i: '/sell', j: '/..y', k: 4, l: 'uy', m: 'buy', n: '/b', o: 'uy', p: 'ada', q: '/buy', r: 'Ada X'}
        - {a: 'bob-/', b: 'BOB', c: '', d: '', e: '', f: '', g: '**bob', h: 'bo', i: '/', j: '/', k: 1, l: null, m: '', n: '/', o: '/', p: 'bob', q: 'home', r: 'Bob X'}
        - {a: 'ada-/', b: 'ADA', c: '', d: '', e: '', f: '', g: '**ada', h: 'ad', i: '/', j: '/', k: 1, l: null, m: '', n: '/', o: '/', p: 'ada', q: 'home', r: 'Ada X'}
