// The operations on delivery streams.

import type { Client, Service } from "./client";
import { allPages } from "./pages";
import { type Link, RESOURCES, type ResourceStatus } from "./resources";

const FIREHOSE: Service = { signingName: "firehose", targetPrefix: "Firehose_20150804" };

export interface DeliveryStatus extends ResourceStatus {
  Status: string;
  Backup: { Location: Link; Prefix: string } | null;
  BufferSeconds: number;
  Timestamp: number;
  Progress: { Backlog: number; OldestTimestamp: number | null; RecordsPerSecond: number; UnavailableShards: number };
  Refusals: Refusals[];
}

export interface Refusals {
  Code: string;
  Records: number;
  LastTimestamp: number;
  LastSequenceNumber: string | null;
}

/** Without a member, it is the newest record of the source. */
export interface DryRunInput {
  Data?: string;
  SequenceNumber?: string;
}

export interface DryRun {
  Data: string;
  Results: DryRunResult[];
  Dropped: number;
  IsIncomplete: boolean;
}

export type DryRunResult =
  | { Type: "PASSED" | "SENT"; Data: string; Bytes: number; ObjectKey: string | null }
  | { Type: "REFUSED"; Code: string; Message: string };

export function listDeliveries(client: Client, signal: AbortSignal): Promise<string[]> {
  type Output = { DeliveryStreamNames: string[]; HasMoreDeliveryStreams: boolean };
  return allPages(async (after) => {
    const input = { Limit: 10_000, ExclusiveStartDeliveryStreamName: after };
    const page = await client.call<Output>(FIREHOSE, "ListDeliveryStreams", input, signal);
    const items = page.DeliveryStreamNames;
    return { items, next: page.HasMoreDeliveryStreams ? items.at(-1) : undefined };
  });
}

export function getDeliveryStatus(client: Client, Name: string, signal: AbortSignal): Promise<DeliveryStatus> {
  return client.call(RESOURCES, "GetDeliveryStatus", { Name }, signal);
}

export function testDelivery(client: Client, Name: string, input: DryRunInput, signal: AbortSignal): Promise<DryRun> {
  return client.call(RESOURCES, "TestDelivery", { Name, ...input }, signal);
}
