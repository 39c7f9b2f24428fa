// Files with records.

import { toBase64, toText } from "./bytes";
import type { UserRecord } from "./record";

const CSV_COLUMNS = ["time", "shard", "sequenceNumber", "partitionKey", "data", "dataBase64"] as const;

type Row = Partial<Record<(typeof CSV_COLUMNS)[number], string>>;

/** The members are those of `leat tail --json`. */
function toRow(record: UserRecord): Row {
  const text = toText(record.data);
  return {
    shard: record.shardId,
    sequenceNumber: record.sequenceNumber,
    time: new Date(record.millis).toISOString(),
    partitionKey: record.key,
    ...(text === undefined ? { dataBase64: toBase64(record.data) } : { data: text }),
  };
}

export function toJsonLines(records: UserRecord[]): string[] {
  return records.map((record) => `${JSON.stringify(toRow(record))}\n`);
}

export function toCsvLines(records: UserRecord[]): string[] {
  const rows = records.map(toRow).map((row) => CSV_COLUMNS.map((column) => toCell(row[column] ?? "")));
  // Spreadsheets recognise UTF-8 by the byte order mark.
  return ["\ufeff", ...[CSV_COLUMNS, ...rows].map((cells) => `${cells.join(",")}\r\n`)];
}

/** The apostrophe keeps a spreadsheet from running a formula, and from rounding a long number. `leat put` removes it. */
function toCell(text: string): string {
  const isInterpreted = /^'*(?:[\t\r\n]|\s*[=+\-@＝＋－＠]|[\d.]{16,}$)/.test(text);
  return `"${isInterpreted ? "'" : ""}${text.replaceAll('"', '""')}"`;
}

export function download(name: string, parts: BlobPart[]): void {
  const anchor = document.createElement("a");
  // With this type, a browser never shows the file as a page.
  anchor.href = URL.createObjectURL(new Blob(parts, { type: "application/octet-stream" }));
  anchor.download = name;
  anchor.click();
  setTimeout(() => URL.revokeObjectURL(anchor.href), 60_000);
}
