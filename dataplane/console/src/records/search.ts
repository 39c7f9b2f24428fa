// Searches a stream in steps, so that the user sees progress, and can stop and continue.

import { serverTime } from "../api/client";
import type { StreamApi } from "../api/streams";
import { type RecordQuery, shardOfQuery, startPosition } from "./query";
import { type FoundRecord, matchRecord, toUserRecords, type UserRecord } from "./record";
import { RecordScan } from "./scan";

/** The limits of the results in the memory of the browser. */
export const FOUND_RECORDS_MAX = 10_000;
export const FOUND_BYTES_MAX = 64 << 20;
/** Covers the difference between the server's clock and the console's estimate of it. */
const CLOCK_ERROR_MILLIS = 5000;
/** Above this number of shards, it is worth asking which ones are empty. */
const FEW_SHARDS = 32;
/** The time for previews after which a step ends. */
const STEP_MILLIS_MAX = 100;

export class RecordSearch {
  readonly found: FoundRecord[] = [];
  scan?: RecordScan;
  #foundBytes = 0;
  /** Matches that have no preview yet, newest first. */
  #waiting: UserRecord[] = [];

  constructor(
    readonly stream: StreamApi,
    readonly query: RecordQuery,
  ) {}

  get isComplete(): boolean {
    return this.scan?.isComplete === true && this.#waiting.length === 0;
  }

  get isFull(): boolean {
    return this.found.length >= FOUND_RECORDS_MAX || this.#foundBytes >= FOUND_BYTES_MAX;
  }

  /** Searches some more records, but stops at `wanted` results. After an error it can be called again. */
  async step(wanted: number): Promise<void> {
    this.scan ??= await this.#startScan();
    if (this.#waiting.length === 0) this.#waiting = (await this.scan.next()).flatMap(toUserRecords).reverse();
    const end = performance.now() + STEP_MILLIS_MAX;
    while (this.found.length < wanted && !this.isFull && performance.now() < end) {
      const record = this.#waiting.pop();
      if (!record) return;
      const match = await matchRecord(record, { key: "", text: "" });
      if (match) {
        this.found.push(match);
        this.#foundBytes += match.data.length;
      }
    }
    // The browser can draw, and handle clicks.
    await new Promise((resolve) => setTimeout(resolve));
  }

  async #startScan(): Promise<RecordScan> {
    const now = serverTime();
    const shard = shardOfQuery(this.query);
    const { key, text, jq } = this.query;
    const conditions = { PartitionKey: key || undefined, Text: text || undefined, Jq: jq || undefined };
    const [start, end] = [startPosition(this.query, now), now + CLOCK_ERROR_MILLIS];
    return new RecordScan(this.stream, shard ? [shard] : await this.#listShards(), start, end, conditions);
  }

  async #listShards(): Promise<string[]> {
    const shards = await this.stream.listShards();
    if (shards.length <= FEW_SHARDS) return shards.map((shard) => shard.ShardId);
    const { Shards } = await this.stream.countRecords(1);
    return Shards.filter((shard) => shard.StoredRecords !== 0).map((shard) => shard.ShardId);
  }
}
