// Follows the newest records of a stream. To limit the cost, it reads only the busiest shards.

import type { ShardCounts, StreamApi } from "../api/streams";
import { forEachLimited } from "../ui/concurrency";
import { byArrival } from "./cursor";
import type { ShardRecord } from "./record";
import { ShardTail } from "./shard-tail";

export const TAIL_SHARDS_MAX = 16;
const PAGE_RECORDS = 100;
/** While shards are left out, the choice is repeated after this time for each 1,000 shards. */
const CHOICE_MILLIS = 10_000;

export class StreamTail {
  hasSkippedShards = false;
  /** All shards that have been followed, so that no record is returned twice. */
  readonly #shards = new Map<string, ShardTail>();
  #followed: ShardTail[] = [];
  /** In the time of `performance.now`. */
  #nextChoice = 0;
  readonly #unreported: ShardRecord[] = [];

  /** Follows all shards, unless `onlyShardId` names one. */
  constructor(
    readonly stream: StreamApi,
    readonly onlyShardId?: string,
  ) {}

  get hasSkippedRecords(): boolean {
    return [...this.#shards.values()].some((shard) => shard.hasSkipped);
  }

  get hasLargeRecords(): boolean {
    return [...this.#shards.values()].some((shard) => shard.hasLargeRecords);
  }

  /** Reads new records for `take`; at first, the newest stored ones. A shard that fails does not stop the others. */
  async poll(): Promise<void> {
    if (this.#nextChoice <= performance.now()) await this.#chooseShards();
    await forEachLimited(this.#followed, async (shard) => {
      await shard.readInto(this.#unreported);
      // The shard has children now.
      if (shard.isExhausted) this.#nextChoice = 0;
    });
  }

  /** Returns the records that were read since the last call, oldest first. */
  take(): ShardRecord[] {
    return this.#unreported.splice(0).sort(byArrival);
  }

  /** Forgets all positions. */
  restart(): void {
    this.#shards.clear();
    this.#unreported.length = 0;
    this.#nextChoice = 0;
  }

  async #chooseShards(): Promise<void> {
    const isUnfinished = (id: string): boolean => !this.#shards.get(id)?.isExhausted;
    const all = this.onlyShardId ? [this.onlyShardId] : (await this.stream.listShards()).map((it) => it.ShardId);
    let ids = all.filter(isUnfinished);
    this.hasSkippedShards = ids.length > TAIL_SHARDS_MAX;
    if (this.hasSkippedShards) ids = (await this.#busiestFirst()).filter(isUnfinished).slice(0, TAIL_SHARDS_MAX);
    this.#followed = ids.map((id) => {
      const shard = this.#shards.get(id) ?? new ShardTail(this.stream, id, PAGE_RECORDS);
      this.#shards.set(id, shard);
      return shard;
    });
    // A stream that is being created has no shards yet.
    const pause = this.hasSkippedShards ? CHOICE_MILLIS * Math.ceil(all.length / 1000) : all.length ? Infinity : 0;
    this.#nextChoice = performance.now() + pause;
  }

  /** Without recent records, shards with stored records come first, and among them the newer ones. */
  async #busiestFirst(): Promise<string[]> {
    const shards = (await this.stream.countRecords(60)).Shards.toReversed();
    const weight = (shard: ShardCounts): number => (shard.Records?.[0] ?? 0) + (shard.StoredRecords ? 1 : 0);
    return shards.sort((a, b) => weight(b) - weight(a)).map((shard) => shard.ShardId);
  }
}
