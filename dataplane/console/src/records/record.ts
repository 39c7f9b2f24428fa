// Records as users wrote them, and their content.

import type { ApiRecord } from "../api/streams";
import { type Bytes, fromBase64, toHex, toText } from "./bytes";
import { type Compression, decompress } from "./decompress";
import { unescapeJson, withReadableLetters } from "./json";
import { deaggregate } from "./kpl";

const PREVIEW_BYTES_MAX = 240;

export type ShardRecord = ApiRecord & { shardId: string };

export interface UserRecord {
  shardId: string;
  sequenceNumber: string;
  /** The position within an aggregated record. */
  subSequenceNumber?: number;
  /** The time of arrival in Unix milliseconds. */
  millis: number;
  key: string;
  data: Bytes;
}

export interface Content {
  /** The data after decompression. */
  bytes: Bytes;
  compression?: Compression;
  /** Absent if the bytes are not UTF-8. */
  text?: string;
}

/** An empty member matches every record. */
export interface RecordFilter {
  key: string;
  text: string;
}

export interface FoundRecord extends UserRecord {
  preview: string;
  compression?: Compression;
}

export function toUserRecords(record: ShardRecord): UserRecord[] {
  const whole = {
    shardId: record.shardId,
    sequenceNumber: record.SequenceNumber,
    millis: Math.round(record.ApproximateArrivalTimestamp * 1000),
    key: record.PartitionKey ?? "",
    data: fromBase64(record.Data),
  };
  const parts = deaggregate(whole.data);
  if (!parts) return [whole];
  const numbers = record.SubSequenceNumbers ?? [...parts.keys()];
  return numbers.map((subSequenceNumber) => ({ ...whole, ...parts[subSequenceNumber], subSequenceNumber }));
}

export function recordId(record: UserRecord): string {
  return `${record.sequenceNumber}.${record.subSequenceNumber ?? ""}`;
}

export async function readContent(data: Bytes): Promise<Content> {
  const content = (await decompress(data)) ?? { bytes: data };
  return { ...content, text: toText(content.bytes) };
}

/** Returns the record if it has exactly the key of the filter, and contains its text, ignoring case. */
export async function matchRecord(record: UserRecord, filter: RecordFilter): Promise<FoundRecord | undefined> {
  if (filter.key && record.key !== filter.key) return undefined;
  const { bytes, text, compression } = await readContent(record.data);
  // Binary formats, such as protobuf, contain text too.
  if (filter.text && !contains(text ?? new TextDecoder().decode(bytes), filter.text)) return undefined;
  // A slice of `text` would keep all of it in memory.
  const start = bytes.subarray(0, PREVIEW_BYTES_MAX);
  const preview = text === undefined ? toHex(start.subarray(0, 64)) : new TextDecoder().decode(start, { stream: true });
  return { ...record, preview: withReadableLetters(preview), compression };
}

/** Ignores case, the escapes of JSON, and the doubled quotes of CSV, as a search on the server does. */
function contains(content: string, text: string): boolean {
  const fold = (it: string): string => it.toLowerCase().replaceAll("ς", "σ");
  const once = unescapeJson(content);
  const twice = unescapeJson(once);
  const forms = new Set([content, content.replaceAll('""', '"'), once, twice, unescapeJson(twice)]);
  return [...forms].some((form) => fold(form).includes(fold(text)));
}
