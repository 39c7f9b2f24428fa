// Records as users wrote them, and their content.

import type { ApiRecord } from "../api/streams";
import { type Bytes, fromBase64, startsWith, toHex, toText } from "./bytes";
import { deaggregate } from "./kpl";

const GZIP_MAGIC = [0x1f, 0x8b];
/** Larger content stays compressed. */
const DECOMPRESSED_BYTES_MAX = 16 << 20;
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
  isCompressed: boolean;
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
  isCompressed: boolean;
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
  const decompressed = startsWith(data, GZIP_MAGIC) ? await decompress(data) : undefined;
  const bytes = decompressed ?? data;
  return { bytes, isCompressed: decompressed !== undefined, text: toText(bytes) };
}

/** Returns the record if it has exactly the key of the filter, and contains its text, ignoring case. */
export async function matchRecord(record: UserRecord, filter: RecordFilter): Promise<FoundRecord | undefined> {
  if (filter.key && record.key !== filter.key) return undefined;
  const { bytes, text, isCompressed } = await readContent(record.data);
  // Binary formats, such as protobuf, contain text too.
  const searched = (): string => (text ?? new TextDecoder().decode(bytes)).toLowerCase();
  if (filter.text && !searched().includes(filter.text.toLowerCase())) return undefined;
  // A slice of `text` would keep all of it in memory.
  const start = bytes.subarray(0, PREVIEW_BYTES_MAX);
  const preview = text === undefined ? toHex(start.subarray(0, 64)) : new TextDecoder().decode(start, { stream: true });
  return { ...record, preview, isCompressed };
}

async function decompress(data: Bytes): Promise<Bytes | undefined> {
  let total = 0;
  const limit = new TransformStream<Bytes, Bytes>({
    transform(chunk, output): void {
      total += chunk.length;
      if (total > DECOMPRESSED_BYTES_MAX) output.error(new RangeError());
      else output.enqueue(chunk);
    },
  });
  // A browser decompresses a whole chunk at once, and a chunk can grow a thousandfold.
  let at = 0;
  const chunks = new ReadableStream<BufferSource>({
    pull(output): void {
      if (at < data.length) output.enqueue(data.subarray(at, at + 8192));
      else output.close();
      at += 8192;
    },
  });
  try {
    const content = chunks.pipeThrough(new DecompressionStream("gzip")).pipeThrough(limit);
    return new Uint8Array(await new Response(content).arrayBuffer());
  } catch {
    return undefined;
  }
}
