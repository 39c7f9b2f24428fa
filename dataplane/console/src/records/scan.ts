// Reads the matching records of several shards from a position on, merged in the order of their arrival.

import { hasCode } from "../api/client";
import type { Conditions, Position, StreamApi } from "../api/streams";
import { forEachLimited } from "../ui/concurrency";
import { byArrival, countFitting, ShardCursor } from "./cursor";
import type { ShardRecord } from "./record";

/** The size of one page of each shard, over all shards. */
const BUFFERED_RECORDS = 10_000;
const BUFFERED_BYTES = 16 << 20;
/** The size of the first pages, which show how large the records are. */
const PAGE_RECORDS_MIN = 10;
const PAGE_RECORDS_MAX = 2000;
/** The reads of one call of `next`. The user can stop between calls. */
const READS_MAX = 32;
/** The pause while the server is busy with other searches. */
const THROTTLED_PAUSE_MILLIS = 300;

interface ShardBuffer {
  cursor: ShardCursor;
  records: ShardRecord[];
  /** The next page is read when no more than this number of records are left. */
  refillAt: number;
  isComplete: boolean;
}

export interface ScanProgress {
  searchedRecords: number;
  failedRecords: number;
  lastError?: string;
  /** All shards are searched until this time, once each has been read. */
  reachedMillis?: number;
  shards: number;
  completeShards: number;
}

export class RecordScan {
  /** The scan goes on without the rest of these shards. */
  readonly unavailableShards: string[] = [];
  readonly #buffers: ShardBuffer[];
  #pageRecords = PAGE_RECORDS_MIN;

  /** `shardIds` has parents before their children. The scan leaves out records after `endMillis`, so that it ends. */
  constructor(
    stream: StreamApi,
    shardIds: string[],
    start: Position,
    readonly endMillis: number,
    conditions: Conditions,
  ) {
    this.#buffers = shardIds.map((id) => ({
      cursor: new ShardCursor(stream, id, start, conditions),
      records: [],
      refillAt: 0,
      isComplete: false,
    }));
  }

  get isComplete(): boolean {
    return this.#buffers.every((buffer) => buffer.isComplete && buffer.records.length === 0);
  }

  get progress(): ScanProgress {
    const cursors = this.#buffers.map((buffer) => buffer.cursor);
    const reachedMillis = this.#horizon() * 1000;
    return {
      searchedRecords: cursors.reduce((count, cursor) => count + cursor.searchedRecords, 0),
      failedRecords: cursors.reduce((count, cursor) => count + cursor.failedRecords, 0),
      lastError: cursors.find((cursor) => cursor.lastError)?.lastError,
      reachedMillis: reachedMillis > 0 && reachedMillis < Infinity ? reachedMillis : undefined,
      shards: cursors.length,
      completeShards: this.#buffers.filter((buffer) => buffer.isComplete).length,
    };
  }

  /** Returns the next records. The result can be empty before the scan is complete. */
  async next(): Promise<ShardRecord[]> {
    const reading = this.#buffers.filter((buffer) => !buffer.isComplete);
    const low = reading.filter((buffer) => buffer.records.length <= buffer.refillAt);
    low.sort((a, b) => a.cursor.reachedSeconds - b.cursor.reachedSeconds);
    await forEachLimited(low.slice(0, READS_MAX), (buffer) => this.#refill(buffer, reading.length));

    // Only those records are returned that no unread page can precede.
    const horizon = this.#horizon();
    const take = ({ records }: ShardBuffer): ShardRecord[] =>
      records.splice(0, records.findLastIndex((record) => record.ApproximateArrivalTimestamp <= horizon) + 1);
    return this.#buffers.flatMap(take).sort(byArrival);
  }

  #horizon(): number {
    return Math.min(...this.#buffers.map(({ cursor, isComplete }) => (isComplete ? Infinity : cursor.reachedSeconds)));
  }

  async #refill(buffer: ShardBuffer, shardCount: number): Promise<void> {
    let page: ShardRecord[];
    try {
      page = await buffer.cursor.read(this.#pageRecords);
    } catch (error) {
      if (hasCode(error, "ServiceUnavailable")) {
        this.unavailableShards.push(buffer.cursor.shardId);
        buffer.isComplete = true;
        return;
      }
      if (!hasCode(error, "LimitExceededException")) throw error;
      return new Promise((resolve) => setTimeout(resolve, THROTTLED_PAUSE_MILLIS));
    }
    const inTime = page.filter((record) => record.ApproximateArrivalTimestamp * 1000 <= this.endMillis);
    buffer.records.push(...inTime);
    buffer.refillAt = page.length / 2;
    buffer.isComplete = buffer.cursor.isAtEnd || buffer.cursor.reachedSeconds * 1000 > this.endMillis;
    if (page.length > 0) {
      const share = Math.max(PAGE_RECORDS_MIN, Math.floor(BUFFERED_RECORDS / shardCount));
      this.#pageRecords = Math.min(share, PAGE_RECORDS_MAX, countFitting(page, BUFFERED_BYTES / shardCount));
    }
  }
}
