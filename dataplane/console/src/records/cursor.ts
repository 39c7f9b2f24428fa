import { hasCode } from "../api/client";
import type { Conditions, Position, RecordPage, StreamApi } from "../api/streams";
import type { ShardRecord } from "./record";

/** Reads one shard. After an error or a long pause, the next read continues at the same place. */
export class ShardCursor {
  /** True if the last read reached the newest record. */
  isAtEnd = false;
  /** True if the last read reached the end of a closed shard. */
  isExhausted = false;
  /** The arrival time of the last searched record, in Unix seconds. */
  reachedSeconds = 0;
  searchedRecords = 0;
  /** It is unknown whether these records match. */
  failedRecords = 0;
  lastError?: string;
  #position: Position;
  #iterator?: string;

  constructor(
    readonly stream: StreamApi,
    readonly shardId: string,
    position: Position,
    readonly conditions: Conditions = {},
  ) {
    this.#position = position;
  }

  moveTo(position: Position): void {
    this.#position = position;
    this.#iterator = undefined;
    this.isExhausted = false;
  }

  async read(limit: number): Promise<ShardRecord[]> {
    const page = await this.#getPage(limit).catch((error: unknown) => {
      if (!hasCode(error, "ExpiredIteratorException")) throw error;
      this.#iterator = undefined;
      return this.#getPage(limit);
    });
    if (page.LastSearched) {
      this.#position = { type: "AFTER_SEQUENCE_NUMBER", sequenceNumber: page.LastSearched.SequenceNumber };
      this.reachedSeconds = page.LastSearched.ApproximateArrivalTimestamp;
    }
    this.searchedRecords += page.SearchedRecords;
    this.failedRecords += page.FailedRecords;
    this.lastError = page.LastError ?? this.lastError;
    this.#iterator = page.NextShardIterator;
    this.isExhausted = !page.NextShardIterator;
    this.isAtEnd = this.isExhausted || page.MillisBehindLatest === 0;
    return page.Records.map((record) => ({ ...record, shardId: this.shardId }));
  }

  async #getPage(limit: number): Promise<RecordPage> {
    this.#iterator ??= await this.stream.getIterator(this.shardId, this.#position);
    return this.stream.searchRecords(this.#iterator, limit, this.conditions);
  }
}

export function byArrival(a: ShardRecord, b: ShardRecord): number {
  return a.ApproximateArrivalTimestamp - b.ApproximateArrivalTimestamp;
}

/** How many records of the size of these fit into `bytes`. At least one. */
export function countFitting(records: ShardRecord[], bytes: number): number {
  const base64Length = records.reduce((length, record) => length + record.Data.length, 0);
  return base64Length === 0 ? Infinity : Math.max(1, Math.floor((bytes * records.length) / (base64Length * 0.75)));
}
