// The operations on delivery streams.

import { type Client, type Service, targetOf } from "./client";
import { allPages } from "./pages";
import type { DeliveryStatus, DryRunReply } from "./replies";
import { RESOURCES } from "./resources";

const FIREHOSE: Service = { signingName: "firehose", targetPrefix: "Firehose_20150804" };

/** Without a member, it is the newest record of the source. */
export interface DryRunInput {
  Data?: string;
  SequenceNumber?: string;
}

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

export function testDelivery(
  client: Client,
  Name: string,
  input: DryRunInput,
  signal: AbortSignal,
): Promise<DryRunReply> {
  return client.call(RESOURCES, "TestDelivery", { Name, ...input }, signal);
}

export async function deleteDelivery(client: Client, DeliveryStreamName: string): Promise<void> {
  await client.post(targetOf(FIREHOSE, "DeleteDeliveryStream"), { DeliveryStreamName });
}
