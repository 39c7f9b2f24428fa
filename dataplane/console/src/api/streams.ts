// The operations on streams. Sequence numbers and hash keys are too large for `number`, and stay strings.

import { type Client, hasCode, type Service, targetOf } from "./client";
import { allPages } from "./pages";
import type { RecordCountsPage, SearchProgress, StreamSizes } from "./replies";

const KINESIS: Service = { signingName: "kinesis", targetPrefix: "Kinesis_20131202" };
const INSPECTION: Service = { signingName: "kinesis", targetPrefix: "LeatStreams_v1" };

export interface ListedStream {
  StreamName: string;
  StreamStatus: string;
}

export interface StreamSummary extends ListedStream {
  StreamARN: string;
  StreamModeDetails: { StreamMode: string };
  RetentionPeriodHours: number;
  OpenShardCount: number;
  KeyId?: string;
}

export interface Shard {
  ShardId: string;
  ParentShardId?: string;
  AdjacentParentShardId?: string;
  HashKeyRange: { StartingHashKey: string; EndingHashKey: string };
  SequenceNumberRange: { EndingSequenceNumber?: string };
}

export interface Tag {
  Key: string;
  Value?: string;
}

export interface Consumer {
  ConsumerName: string;
  ConsumerCreationTimestamp: number;
}

type CountsWith<Member extends string> = Extract<RecordCountsPage["Shards"][number], Record<Member, unknown>>;

/** A shard has either counts or an error. */
export type ShardCounts = { ShardId: string } & Partial<CountsWith<"Records"> & CountsWith<"ErrorMessage">>;

export interface RecordCounts {
  EndTimestamp: number;
  Shards: ShardCounts[];
}

export interface ApiRecord {
  SequenceNumber: string;
  ApproximateArrivalTimestamp: number;
  PartitionKey?: string;
  Data: string;
  /** The parts of an aggregated record that match. */
  SubSequenceNumbers?: number[];
}

export interface Conditions {
  PartitionKey?: string;
  Text?: string;
  Jq?: string;
}

export type RecordPage = SearchProgress & { Records: ApiRecord[] };

export interface StoredPosition {
  ShardId: string;
  SequenceNumber: string;
}

/** Where a read of a shard begins. `millis` is a Unix time. */
export type Position =
  | { type: "TRIM_HORIZON" }
  | { type: "AT_TIMESTAMP"; millis: number }
  | { type: "AT_SEQUENCE_NUMBER" | "AFTER_SEQUENCE_NUMBER"; sequenceNumber: string }
  | { type: "RECENT"; records: number };

export function listStreams(client: Client, signal?: AbortSignal): Promise<ListedStream[]> {
  type Output = { StreamSummaries: ListedStream[]; NextToken?: string };
  return allPages(async (NextToken) => {
    const page = await client.call<Output>(KINESIS, "ListStreams", { Limit: 10_000, NextToken }, signal);
    return { items: page.StreamSummaries, next: page.NextToken };
  });
}

export async function deleteStream(client: Client, StreamName: string): Promise<void> {
  await client.post(targetOf(KINESIS, "DeleteStream"), { StreamName, EnforceConsumerDeletion: true });
}

/** Fails unless the server knows the key. The key needs no permission. */
export async function checkKey(client: Client): Promise<void> {
  try {
    await client.call(KINESIS, "ListStreams", { Limit: 1 });
  } catch (error) {
    if (!hasCode(error, "AccessDeniedException")) throw error;
  }
}

/** The operations on one stream, until `signal` aborts them. */
export class StreamApi {
  constructor(
    readonly client: Client,
    /** A name, or the ARN of a stream of any account. */
    readonly name: string,
    readonly signal?: AbortSignal,
  ) {}

  async describe(): Promise<StreamSummary> {
    type Output = { StreamDescriptionSummary: StreamSummary };
    return (await this.#call<Output>(KINESIS, "DescribeStreamSummary")).StreamDescriptionSummary;
  }

  async listShards(): Promise<Shard[]> {
    const shards: Shard[] = [];
    for (;;) {
      // A NextToken does not name the account of the stream.
      const input = { ExclusiveStartShardId: shards.at(-1)?.ShardId };
      const page = await this.#call<{ Shards: Shard[]; NextToken?: string }>(KINESIS, "ListShards", input);
      shards.push(...page.Shards);
      if (!page.NextToken) return shards;
    }
  }

  async listTags(): Promise<Tag[]> {
    return (await this.#call<{ Tags: Tag[] }>(KINESIS, "ListTagsForStream", { Limit: 50 })).Tags;
  }

  /** The consumers with enhanced fan-out. */
  async listConsumers(): Promise<Consumer[]> {
    type Output = { Consumers: Consumer[]; NextToken?: string };
    const { StreamARN } = await this.describe();
    return allPages(async (NextToken) => {
      const input = NextToken ? { NextToken } : { StreamARN };
      const page = await this.client.call<Output>(KINESIS, "ListStreamConsumers", input, this.signal);
      return { items: page.Consumers, next: page.NextToken };
    });
  }

  /** Counts the records of each shard in the last `periods`. */
  async countRecords(periodSeconds: number, periods = 1): Promise<RecordCounts> {
    const shards: ShardCounts[] = [];
    let end: number | undefined;
    for (;;) {
      const page = await this.#call<RecordCountsPage>(INSPECTION, "GetRecordCounts", {
        PeriodSeconds: periodSeconds,
        Periods: periods,
        EndTimestamp: end,
        ExclusiveStartShardId: shards.at(-1)?.ShardId,
      });
      shards.push(...page.Shards);
      end = page.EndTimestamp;
      if (!page.HasMoreShards) return { EndTimestamp: end, Shards: shards };
    }
  }

  getSizes(): Promise<StreamSizes> {
    return this.#call(INSPECTION, "GetStreamSizes");
  }

  async getIterator(ShardId: string, position: Position): Promise<string> {
    type Output = { ShardIterator: string };
    const output =
      position.type === "RECENT"
        ? this.#call<Output>(INSPECTION, "GetRecentShardIterator", { ShardId, Records: position.records })
        : this.#call<Output>(KINESIS, "GetShardIterator", {
            ShardId,
            ShardIteratorType: position.type,
            Timestamp: "millis" in position ? position.millis / 1000 : undefined,
            StartingSequenceNumber: "sequenceNumber" in position ? position.sequenceNumber : undefined,
          });
    return (await output).ShardIterator;
  }

  searchRecords(ShardIterator: string, Limit: number, conditions: Conditions): Promise<RecordPage> {
    return this.#call(INSPECTION, "SearchRecords", { ShardIterator, Limit, ...conditions, StreamName: undefined });
  }

  /** `Data` is in Base64. */
  putRecord(PartitionKey: string, Data: string): Promise<StoredPosition> {
    return this.#call(KINESIS, "PutRecord", { PartitionKey: PartitionKey || undefined, Data });
  }

  #call<Output>(service: Service, operation: string, input: object = {}): Promise<Output> {
    const stream = this.name.startsWith("arn:") ? { StreamARN: this.name } : { StreamName: this.name };
    return this.client.call(service, operation, { ...stream, ...input }, this.signal);
  }
}
