// What the user searches for. The URL has it, so that a search can be shared and revisited.

import type { Position } from "../api/streams";
import type { RecordFilter } from "./record";

const AGE_MINUTES: Record<string, number> = { "15m": 15, "1h": 60, "24h": 24 * 60 };

export const STARTS = {
  newest: "Newest, live",
  "15m": "15 minutes ago",
  "1h": "1 hour ago",
  "24h": "24 hours ago",
  oldest: "Oldest record",
  time: "A time",
  number: "A sequence number",
};

export type Start = keyof typeof STARTS;

export interface RecordQuery extends RecordFilter {
  from: Start;
  /** The time in ISO 8601, or the sequence number. */
  at: string;
  /** Empty for all shards. */
  shard: string;
  /** A program whose result is true for the wanted records. Only the server runs it, so the live view has none. */
  jq: string;
}

export function parseQuery(parameter: (name: string) => string): RecordQuery {
  const from = parameter("from");
  const shard = parameter("shard").trim();
  const jq = parameter("jq").trim();
  const start = Object.hasOwn(STARTS, from) ? (from as Start) : "newest";
  return {
    from: jq && start === "newest" ? "1h" : start,
    jq,
    at: parameter("at").trim(),
    shard: /^\d+$/.test(shard) ? `shardId-${shard.padStart(12, "0")}` : shard,
    key: parameter("key"),
    text: parameter("text"),
  };
}

export function startPosition({ from, at }: RecordQuery, nowMillis: number): Position {
  if (from === "number") return { type: "AT_SEQUENCE_NUMBER", sequenceNumber: at };
  if (from === "time") {
    const millis = Date.parse(at);
    if (Number.isNaN(millis)) throw new Error(`"${at}" is not a time. Use a time such as 2026-03-01T09:00:00Z.`);
    return { type: "AT_TIMESTAMP", millis: Math.max(0, millis) };
  }
  const minutes = AGE_MINUTES[from];
  return minutes ? { type: "AT_TIMESTAMP", millis: nowMillis - minutes * 60_000 } : { type: "TRIM_HORIZON" };
}

/** The shard that a search reads. Empty for all shards. */
export function shardOfQuery({ from, at, shard }: RecordQuery): string {
  if (shard || from !== "number") return shard;
  if (!/^\d{56}$/.test(at)) throw new Error(`"${at}" is not a sequence number, which has 56 digits.`);
  // `shared/model/src/sequence_number.rs` has the layout.
  return `shardId-${((BigInt(at) >> 4n) & 0xffff_ffffn).toString().padStart(12, "0")}`;
}
