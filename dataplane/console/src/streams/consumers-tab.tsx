// Who reads a stream, and how far behind they are.

import type { VNode } from "preact";
import type { Client } from "../api/client";
import type { Consumer, StreamApi } from "../api/streams";
import { useSession } from "../frame/session";
import {
  APPLICATIONS,
  DELIVERIES,
  FAN_OUT_CONSUMERS,
  type Inventory,
  KCL_APPLICATIONS,
  loadInventory,
} from "../overview/inventory";
import { formatCount, formatDuration, formatSecond } from "../ui/format";
import { HealthBadge } from "../ui/health";
import { addressOf, labelOf } from "../ui/links";
import { ErrorNotice, Loading } from "../ui/notices";
import { REFRESH_MILLIS } from "../ui/use-query";
import { useResourceQuery } from "../ui/use-resource";
import { useStreamQuery } from "../ui/use-stream";

async function loadReaders(client: Client, name: string, signal: AbortSignal): Promise<Inventory> {
  const list = async (): Promise<string[]> =>
    (await FAN_OUT_CONSUMERS.list(client, signal)).filter((it) => it.startsWith(`${name}/`));
  const kinds = [DELIVERIES, APPLICATIONS, KCL_APPLICATIONS, { ...FAN_OUT_CONSUMERS, list }];
  const { resources, ...rest } = await loadInventory(kinds, client, signal);
  const readers = resources.filter(({ inputs }) => inputs.some(({ Type, Name }) => Type === "stream" && Name === name));
  return { resources: readers, ...rest };
}

function listConsumers(stream: StreamApi): Promise<Consumer[]> {
  return stream.listConsumers();
}

export function ConsumersTab({ name }: { name: string }): VNode {
  return (
    <>
      {/* Only the consumers in the key's own account can be listed. */}
      {!name.startsWith("arn:") && <Readers name={name} />}
      <RegisteredConsumers name={name} />
    </>
  );
}

function Readers({ name }: { name: string }): VNode {
  const { data, error } = useResourceQuery(name, loadReaders, REFRESH_MILLIS);
  return (
    <section class="card flush">
      <h2>Who reads this stream</h2>
      <ErrorNotice error={error} />
      {!data && !error && <Loading />}
      {data?.gaps.map((gap) => (
        <p key={gap} class="muted">
          {gap}
        </p>
      ))}
      {data?.resources.length === 0 && <p class="muted">No consumer is known.</p>}
      {data && data.resources.length > 0 && (
        <table>
          <thead>
            <tr>
              <th>Name</th>
              <th class="wide-only">Kind</th>
              <th>Status</th>
              <th class="number">Lag</th>
              <th class="number wide-only">Backlog</th>
            </tr>
          </thead>
          <tbody>
            {data.resources.map(({ link, health, lagSeconds, backlog }) => (
              <tr key={addressOf(link)}>
                <th scope="row" class="name">
                  <a href={addressOf(link)}>{link.Name}</a>
                </th>
                <td class="wide-only">{labelOf(link.Type)}</td>
                <td>
                  <HealthBadge health={health} />
                </td>
                <td class="number">{lagSeconds === undefined ? "–" : formatDuration(lagSeconds)}</td>
                <td class="number wide-only">{backlog === undefined ? "–" : formatCount(backlog)}</td>
              </tr>
            ))}
          </tbody>
        </table>
      )}
    </section>
  );
}

function RegisteredConsumers({ name }: { name: string }): VNode {
  const { isUtc } = useSession();
  const { data: consumers, error } = useStreamQuery(name, listConsumers, REFRESH_MILLIS);
  return (
    <section class="card flush">
      <h2>Registered for enhanced fan-out</h2>
      <ErrorNotice error={error} />
      {consumers && consumers.length > 0 && (
        <table>
          <thead>
            <tr>
              <th>Name</th>
              <th class="number">Registered</th>
            </tr>
          </thead>
          <tbody>
            {consumers.map(({ ConsumerName, ConsumerCreationTimestamp }) => (
              <tr key={ConsumerName}>
                <th scope="row" class="name">
                  {ConsumerName}
                </th>
                <td class="number">{formatSecond(ConsumerCreationTimestamp * 1000, isUtc)}</td>
              </tr>
            ))}
          </tbody>
        </table>
      )}
      {consumers?.length === 0 && <p class="muted">None is registered.</p>}
    </section>
  );
}
