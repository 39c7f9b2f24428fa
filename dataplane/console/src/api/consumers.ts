// The operations on KCL applications and fan-out consumers.

import type { Client } from "./client";
import { allPages } from "./pages";
import type { ConsumerLag, ConsumerList, ConsumerType } from "./replies";
import { RESOURCES } from "./resources";

export function listConsumers(client: Client, Type: ConsumerType, signal: AbortSignal): Promise<string[]> {
  return allPages(async (NextToken) => {
    const page = await client.call<ConsumerList>(RESOURCES, "ListConsumers", { Type, NextToken }, signal);
    return { items: page.Names, next: page.NextToken ?? undefined };
  });
}

export function getConsumerLag(client: Client, Name: string, signal: AbortSignal): Promise<ConsumerLag> {
  return client.call(RESOURCES, "GetConsumerLag", { Name }, signal);
}

export function getLagOfShards(client: Client, Name: string, signal: AbortSignal): Promise<ConsumerLag> {
  return client.call(RESOURCES, "GetConsumerLag", { Name, WithShards: true }, signal);
}
