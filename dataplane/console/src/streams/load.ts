// The load of shards and streams, computed from counts of records.

import type { RecordCounts, Shard } from "../api/streams";

/** Current rates are averages over this time. */
export const RATE_SECONDS = 10;
/** A hot shard receives this multiple of the average of the others, and at least one record per second. */
const HOT_FACTOR = 3;

export interface ShardLoad {
  id: string;
  parents: string[];
  isOpen: boolean;
  hashKeys: Shard["HashKeyRange"];
  /** The start and the width of the shard in the key space, which reaches from 0 to 1. */
  start: number;
  width: number;
  /** Records per second. */
  rate: number;
  storedRecords?: number;
  isHot: boolean;
  error?: string;
}

export interface StreamLoad {
  rate: number;
  storedRecords: number;
  /** The errors of the shards that the sums lack. */
  errors: string[];
}

export function sum(numbers: number[]): number {
  return numbers.reduce((total, number) => total + number, 0);
}

export function loadOfStream({ Shards }: RecordCounts): StreamLoad {
  return {
    rate: sum(Shards.flatMap((shard) => shard.Records ?? [])) / RATE_SECONDS,
    storedRecords: sum(Shards.map((shard) => shard.StoredRecords ?? 0)),
    errors: Shards.flatMap((shard) => shard.ErrorMessage ?? []),
  };
}

/** Returns failed shards first, then open ones, each by descending rate. */
export function loadOfShards(shards: Shard[], counts: RecordCounts): ShardLoad[] {
  const countsById = new Map(counts.Shards.map((shard) => [shard.ShardId, shard]));
  const loads = shards.map((shard): ShardLoad => {
    const counted = countsById.get(shard.ShardId);
    const [first, last] = [BigInt(shard.HashKeyRange.StartingHashKey), BigInt(shard.HashKeyRange.EndingHashKey)];
    return {
      id: shard.ShardId,
      parents: [shard.ParentShardId ?? [], shard.AdjacentParentShardId ?? []].flat(),
      isOpen: shard.SequenceNumberRange.EndingSequenceNumber === undefined,
      hashKeys: shard.HashKeyRange,
      start: Number(first) / 2 ** 128,
      width: Number(last - first + 1n) / 2 ** 128,
      rate: sum(counted?.Records ?? []) / RATE_SECONDS,
      storedRecords: counted?.StoredRecords,
      isHot: false,
      error: counted?.ErrorMessage,
    };
  });
  const serving = loads.filter((shard) => shard.isOpen && !shard.error);
  const total = sum(serving.map((shard) => shard.rate));
  for (const shard of serving) {
    const othersAverage = (total - shard.rate) / (serving.length - 1);
    shard.isHot = serving.length > 1 && shard.rate >= 1 && shard.rate >= HOT_FACTOR * othersAverage;
  }
  const rank = (shard: ShardLoad): number => (shard.error ? 0 : shard.isOpen ? 1 : 2);
  return loads.sort((a, b) => rank(a) - rank(b) || b.rate - a.rate);
}

/** Returns the end of each period in Unix seconds, and the stream's records per second in it. */
export function ratesOverTime(counts: RecordCounts, periodSeconds: number, periods: number): [number[], number[]] {
  const indexes = Array.from({ length: periods }, (_, index) => index);
  return [
    indexes.map((index) => counts.EndTimestamp - (periods - 1 - index) * periodSeconds),
    indexes.map((index) => sum(counts.Shards.map((shard) => shard.Records?.[index] ?? 0)) / periodSeconds),
  ];
}
