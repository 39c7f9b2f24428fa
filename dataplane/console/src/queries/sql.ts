// Reads and writes the text of queries.

import { type Json, type Manifest, newManifest } from "../api/manifests";
import type { QueryInput, ResultColumn } from "../api/replies";

export function isNumber({ Type }: ResultColumn): boolean {
  return /^(?:\w*INT(?:EGER)?$|DECIMAL|REAL|DOUBLE)/.test(Type);
}

export function isText({ Type }: ResultColumn): boolean {
  return /CHAR/.test(Type);
}

function quoted(name: string): string {
  return `"${name.replaceAll('"', '""')}"`;
}

/** The name of a stream as a query writes it. */
export function streamInSql(name: string): string {
  return /^[a-z_]\w*$/i.test(name) ? name : quoted(name);
}

/** The streams after FROM and JOIN. Without a list of all streams, the names count as they are written. */
export function streamsOf(sql: string, all?: string[]): string[] {
  const written = [...sql.matchAll(/\b(?:FROM|JOIN)\s+"?([\w.-]+)/gi)].flatMap((match) => match[1] ?? []);
  const find = (name: string): string | undefined =>
    !all || all.includes(name) ? name : all.find((known) => known.toLowerCase() === name.toLowerCase());
  return [...new Set(written.flatMap((name) => find(name) ?? []))];
}

/** Queries to begin with, by their titles. */
export function examplesOf({ Stream, Columns }: QueryInput): [title: string, sql: string][] {
  const stream = streamInSql(Stream);
  const per = (interval: string, values: string, key = ""): string =>
    `SELECT ${key}${values}\nFROM ${stream}\nGROUP BY ${key}STEP(${stream}.ROWTIME BY INTERVAL ${interval})`;
  const count = "COUNT(*) AS records";
  // A path that begins with the name of the stream would be read as a column of the stream.
  const qualified = (sql: string): string =>
    sql.replaceAll('"', "").toLowerCase().startsWith(`${Stream.toLowerCase()}.`) ? `${stream}.${sql}` : sql;
  const visible = Columns.filter((it) => !it.IsHidden).map((it) => ({ ...it, Sql: qualified(it.Sql) }));
  const sums = visible
    .filter(isNumber)
    .map(({ Name, Sql }): [string, string] => [`Sum of ${Name} per minute`, per("'1' MINUTE", `SUM(${Sql}) AS total`)]);
  const groups = visible
    .filter(isText)
    .map(({ Name, Sql }): [string, string] => [`Records by ${Name}`, per("'10' SECOND", count, `${Sql}, `)]);
  return [
    ["All records", `SELECT *\nFROM ${stream}`],
    ["Records per second", per("'1' SECOND", count)],
    ["Records per minute", per("'1' MINUTE", count)],
    ...sums.slice(0, 3),
    ...groups.slice(0, 3),
  ];
}

/** An application that runs a query, and the streams for its results and its errors. */
export function toApplication(name: string, code: string, used: QueryInput[]): [Manifest, ...Manifest[]] {
  const inputs = used.map(({ Stream, Delimiter, Columns }, at): Json => {
    // The name of a column of CSV has its position.
    const columns = Columns.map(({ Name, Type, Mapping }) => ({
      name: Name,
      sqlType: Type,
      mapping: Mapping ?? Name.replace("COL_", ""),
    }));
    const format: Json = Delimiter ? { csv: { recordColumnDelimiter: Delimiter } } : { json: {} };
    // A schema needs a column, also for COUNT(*).
    const schema = { format, columns: columns.length > 0 ? columns : [{ name: "unused", sqlType: "VARCHAR" }] };
    return { namePrefix: `INPUT${at + 1}`, stream: { name: Stream }, schema };
  });
  const outputs = [
    { name: "RESULT", stream: { name: `${name}-results` } },
    { name: "error_stream", stream: { name: `${name}-errors` } },
  ];
  return [
    newManifest("AnalyticsApp", name, { runtime: "SQL", sql: { dialect: "Query", code, inputs, outputs } }),
    ...outputs.map(({ stream }) => newManifest("Stream", stream.name, { shardCount: 1 })),
  ];
}
