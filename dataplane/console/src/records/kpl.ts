// Splits the aggregated records of the Kinesis Producer Library. `platform/processing/src/kpl.rs` describes the format.

import { md5 } from "@noble/hashes/legacy.js";
import { type Bytes, startsWith, toText } from "./bytes";

const MAGIC = [0xf3, 0x89, 0x9a, 0xc2];
const CHECKSUM_BYTES = 16;

export interface KeyedData {
  key: string;
  data: Bytes;
}

/** Returns `undefined` for an ordinary record, and for a malformed one. */
export function deaggregate(blob: Bytes): KeyedData[] | undefined {
  if (!startsWith(blob, MAGIC)) return undefined;
  const message = blob.subarray(MAGIC.length, -CHECKSUM_BYTES);
  if (!startsWith(blob.subarray(-CHECKSUM_BYTES), md5(message))) return undefined;
  const fields = readFields(message);
  if (!fields) return undefined;
  const keys = bytesOf(fields, 1).map(toText);
  const records = [];
  for (const encoded of bytesOf(fields, 3)) {
    const record = readFields(encoded) ?? [];
    const index = record.findLast(([number]) => number === 1)?.[1];
    const key = typeof index === "number" ? keys[index] : undefined;
    const data = bytesOf(record, 3).at(-1);
    if (key === undefined || data === undefined) return undefined;
    // A copy, so that a kept record does not keep the whole blob.
    records.push({ key, data: data.slice() });
  }
  return records.length > 0 ? records : undefined;
}

type Field = [number: number, value: number | Bytes];

function bytesOf(fields: Field[], wanted: number): Bytes[] {
  return fields.flatMap(([number, value]) => (number === wanted && typeof value !== "number" ? [value] : []));
}

/** Reads a protobuf message with the two wire types that the format uses. */
function readFields(message: Bytes): Field[] | undefined {
  let at = 0;
  const readVarint = (): number => {
    let value = 0;
    for (let shift = 0; shift < 70; shift += 7) {
      const byte = message[at++] ?? Number.NaN;
      value += (byte % 128) * 2 ** shift;
      if (byte < 128) return value;
    }
    return Number.NaN;
  };
  const fields: Field[] = [];
  while (at < message.length) {
    const [tag, value] = [readVarint(), readVarint()];
    const number = Math.floor(tag / 8);
    if (tag % 8 === 0 && value >= 0) {
      fields.push([number, value]);
    } else if (tag % 8 === 2 && at + value <= message.length) {
      fields.push([number, message.subarray(at, at + value)]);
      at += value;
    } else {
      return undefined;
    }
  }
  return fields;
}
