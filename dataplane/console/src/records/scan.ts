// Reads all records of several shards from a position on, merged in the order of their arrival.

import { hasCode } from "../api/client";
import type { Position, StreamApi } from "../api/streams";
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
const THROTTLED_PAUSE_MILLIS = 1000;

interface ShardBuffer {
  cursor: ShardCursor;
  records: ShardRecord[];
  /** The next page is read when no more than this number of records are left. */
  refillAt: number;
  isComplete: boolean;
}

export class RecordScan {
  readonly #buffers: ShardBuffer[];
  #pageRecords = PAGE_RECORDS_MIN;

  /** `shardIds` has parents before their children. The scan leaves out records after `endMillis`, so that it ends. */
  constructor(
    stream: StreamApi,
    shardIds: string[],
    start: Position,
    readonly endMillis: number,
  ) {
    this.#buffers = shardIds.map((id) => ({
      cursor: new ShardCursor(stream, id, start),
      records: [],
      refillAt: 0,
      isComplete: false,
    }));
  }

  get isComplete(): boolean {
    return this.#buffers.every((buffer) => buffer.isComplete && buffer.records.length === 0);
  }

  /** Returns the next records. The result can be empty before the scan is complete. */
  async next(): Promise<ShardRecord[]> {
    const reading = this.#buffers.filter((buffer) => !buffer.isComplete);
    const low = reading.filter((buffer) => buffer.records.length <= buffer.refillAt);
    low.sort((a, b) => a.records.length - b.records.length);
    await forEachLimited(low.slice(0, READS_MAX), (buffer) => this.#refill(buffer, reading.length));

    // Only those records are returned that no unread page can precede.
    const limiting = reading.filter((buffer) => !buffer.isComplete);
    const horizon = Math.min(...limiting.map((buffer) => buffer.records.at(-1)?.ApproximateArrivalTimestamp ?? 0));
    const take = ({ records }: ShardBuffer): ShardRecord[] =>
      records.splice(0, records.findLastIndex((record) => record.ApproximateArrivalTimestamp <= horizon) + 1);
    return this.#buffers.flatMap(take).sort(byArrival);
  }

  async #refill(buffer: ShardBuffer, shardCount: number): Promise<void> {
    let page: ShardRecord[];
    try {
      page = await buffer.cursor.read(this.#pageRecords);
    } catch (error) {
      if (!hasCode(error, "ProvisionedThroughputExceededException")) throw error;
      return new Promise((resolve) => setTimeout(resolve, THROTTLED_PAUSE_MILLIS));
    }
    const inTime = page.filter((record) => record.ApproximateArrivalTimestamp * 1000 <= this.endMillis);
    buffer.records.push(...inTime);
    buffer.refillAt = page.length / 2;
    buffer.isComplete = buffer.cursor.isAtEnd || inTime.length < page.length;
    if (page.length > 0) {
      const share = Math.max(PAGE_RECORDS_MIN, Math.floor(BUFFERED_RECORDS / shardCount));
      this.#pageRecords = Math.min(share, PAGE_RECORDS_MAX, countFitting(page, BUFFERED_BYTES / shardCount));
    }
  }
}
