// Reads and writes the text of queries.

import { type Json, type Manifest, newManifest } from "../api/manifests";
import type { Column, QueryInput, QueryStart } from "../api/queries";

const HIDDEN_COLUMNS: Column[] = [
  { Name: "APPROXIMATE_ARRIVAL_TIME", Type: "TIMESTAMP" },
  { Name: "SHARD_ID", Type: "VARCHAR(64)" },
  { Name: "PARTITION_KEY", Type: "VARCHAR(256)" },
  { Name: "SEQUENCE_NUMBER", Type: "VARCHAR(64)" },
];

export function isNumber({ Type }: Column): boolean {
  return /^(?:\w*INT(?:EGER)?$|DECIMAL|REAL|DOUBLE)/.test(Type);
}

export function isText({ Type }: Column): boolean {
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
  const sums = Columns.filter(isNumber).map(({ Name }): [string, string] => [
    `Sum of ${Name} per minute`,
    per("'1' MINUTE", `SUM(${Name}) AS total`),
  ]);
  const groups = Columns.filter(isText).map(({ Name }): [string, string] => [
    `Records by ${Name}`,
    per("'10' SECOND", count, `${Name}, `),
  ]);
  return [
    ["All records", `SELECT *\nFROM ${stream}`],
    ["Records per second", per("'1' SECOND", count)],
    ["Records per minute", per("'1' MINUTE", count)],
    ...sums.slice(0, 3),
    ...groups.slice(0, 3),
  ];
}

/** The stream for the results of a query, and an application that runs the query. */
export function toApplication(name: string, sql: string, { Inputs, Columns }: QueryStart): [Manifest, Manifest] {
  // A query finds names in any case. In an application, a name without quotes is in upper case.
  const asUsed = (written: string): string => (sql.includes(quoted(written)) ? written : written.toUpperCase());
  const stream = (target: string, columns: Column[], query: string): string =>
    `CREATE STREAM ${quoted(target)} (${columns.map((it) => `${quoted(it.Name)} ${it.Type}`).join(", ")});\n` +
    `CREATE PUMP ${quoted(`TO_${target}`)} AS INSERT INTO ${quoted(target)}\n${query};\n`;
  const hidden = HIDDEN_COLUMNS.filter((column) => sql.toUpperCase().includes(column.Name));
  const sources = Inputs.map((input, at) => {
    const own = input.Columns.map((column) => ({ ...column, Name: asUsed(column.Name) }));
    const [prefix, all] = [`INPUT${at + 1}`, [...own, ...hidden]];
    const columns = own.map(({ Name, Type, Mapping }) => ({
      name: Name,
      sqlType: Type,
      ...(Mapping && { mapping: Mapping }),
    }));
    const format: Json = input.Delimiter ? { csv: { recordColumnDelimiter: input.Delimiter } } : { json: {} };
    const select = `SELECT STREAM ${all.map((it) => quoted(it.Name)).join(", ")} FROM "${prefix}_001"`;
    return {
      code: stream(asUsed(input.Stream), all, select),
      input: { namePrefix: prefix, stream: { name: input.Stream }, schema: { format, columns } },
    };
  });
  const results = Columns.map((column) => ({ ...column, Name: column.Name === "ROWTIME" ? "ROW_TIME" : column.Name }));
  // A comment at the end would hide the semicolon.
  const query = sql.replace(/[\s;]+$/, "").replace(/--.*$/, "$&\n");
  const code = [...sources.map((source) => source.code), stream("RESULTS", results, query)].join("\n");
  const output = `${name}-results`;
  const [inputs, outputs] = [sources.map((source) => source.input), [{ name: "RESULTS", stream: { name: output } }]];
  return [
    newManifest("Stream", output, { shardCount: 1 }),
    newManifest("AnalyticsApp", name, { runtime: "SQL", sql: { inputs, code, outputs } }),
  ];
}
