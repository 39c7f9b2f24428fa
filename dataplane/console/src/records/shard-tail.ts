import type { StreamApi } from "../api/streams";
import { countFitting, ShardCursor } from "./cursor";
import type { ShardRecord } from "./record";

const PAGE_BYTES = 1 << 20;

/** Reads the newest records of a shard. When it falls behind by more than a page, it skips to the end. */
export class ShardTail {
  hasSkipped = false;
  /** True if older records were left out because of the size of the newest ones. */
  hasLargeRecords = false;
  readonly #cursor: ShardCursor;
  /** Unknown until the newest record has shown how large records are. */
  #pageRecords?: number;
  #lastSequenceNumber = 0n;

  constructor(
    stream: StreamApi,
    shardId: string,
    readonly pageRecordsMax: number,
  ) {
    this.#cursor = new ShardCursor(stream, shardId, { type: "RECENT", records: 1 });
  }

  /** True once all records of a closed shard have been returned. */
  get isExhausted(): boolean {
    return this.#cursor.isExhausted;
  }

  /** Adds the newest stored records at first, and later at most two pages of those since the last call. */
  async readInto(records: ShardRecord[]): Promise<void> {
    if (this.#pageRecords === undefined) return this.#readStored(records);
    const page = await this.#cursor.read(this.#pageRecords);
    records.push(...this.#keepNew(page));
    this.#pageRecords = this.#countFitting(page);
    if (this.#cursor.isAtEnd) return;

    // One more record, whose repetition shows that there is no gap.
    const count = this.#pageRecords + 1;
    this.#cursor.moveTo({ type: "RECENT", records: count });
    const newest = await this.#cursor.read(count);
    const added = this.#keepNew(newest);
    records.push(...added);
    if (added.length > 0 && added.length === newest.length) this.hasSkipped = true;
  }

  /** Goes back from the newest record in growing steps, because one large record says little about the others. */
  async #readStored(records: ShardRecord[]): Promise<void> {
    let newest: ShardRecord[] = [];
    for (let count = 1; ; count = Math.min(this.pageRecordsMax, Math.max(4 * count, this.#countFitting(newest)))) {
      this.#cursor.moveTo({ type: "RECENT", records: count });
      const page = await this.#cursor.read(count);
      // A response can end before the newest record, if the older ones are large.
      const isCut = page.length < count && !this.#cursor.isAtEnd;
      if (!isCut) newest = page;
      const isWhole = !isCut && (page.length < count || count === this.pageRecordsMax);
      this.hasLargeRecords = !isWhole && (isCut || countFitting(page, 2 * PAGE_BYTES) < page.length);
      if (isWhole || this.hasLargeRecords) break;
    }
    records.push(...this.#keepNew(newest));
    this.#pageRecords = this.#countFitting(newest);
  }

  #countFitting(page: ShardRecord[]): number {
    return Math.min(this.pageRecordsMax, countFitting(page, PAGE_BYTES));
  }

  #keepNew(page: ShardRecord[]): ShardRecord[] {
    const added = page.filter((record) => BigInt(record.SequenceNumber) > this.#lastSequenceNumber);
    this.#lastSequenceNumber = BigInt(added.at(-1)?.SequenceNumber ?? this.#lastSequenceNumber);
    return added;
  }
}
