import type { VNode } from "preact";
import { useCallback, useState } from "preact/hooks";
import { type ListedStream, listStreams, type StreamApi, type StreamSummary } from "../api/streams";
import { link } from "../frame/route";
import { useSession } from "../frame/session";
import { formatCount, formatHours, formatRate } from "../ui/format";
import { onSubmit } from "../ui/forms";
import { EmptyState, ErrorNotice, Loading } from "../ui/notices";
import { usePage } from "../ui/pages";
import { useQuery } from "../ui/use-query";
import { REFRESH_MILLIS, useStreamQuery } from "../ui/use-stream";
import { useTitle } from "../ui/use-title";
import { loadOfStream, RATE_SECONDS, type StreamLoad } from "./load";
import { StatusBadge } from "./status-badge";

const MANIFEST = `apiVersion: leat.dev/v1alpha1
kind: Stream
metadata: {name: clicks}
spec: {shardCount: 2}`;

export function StreamList(): VNode {
  useTitle("Streams");
  const { client } = useSession();
  const list = useCallback((signal: AbortSignal) => listStreams(client, signal), [client]);
  const { data: streams, error } = useQuery(list, REFRESH_MILLIS);
  const [typed, setTyped] = useState("");
  const filter = typed.trim();
  const matches = (streams ?? []).filter((stream) => stream.StreamName.toLowerCase().includes(filter.toLowerCase()));
  const page = usePage(matches, 25);
  const open = (): void => {
    const only = matches.length === 1 ? matches[0]?.StreamName : undefined;
    if (filter) location.hash = link(["streams", only ?? filter]);
  };
  return (
    <>
      <div class="title-row">
        <h1>Streams {streams && <span class="muted">{formatCount(streams.length)}</span>}</h1>
        <form class="finder" onSubmit={onSubmit(open)}>
          <input
            type="search"
            aria-label="Name or ARN of a stream"
            placeholder="Filter, or open a name or ARN"
            autocapitalize="off"
            value={typed}
            onInput={(event) => {
              setTyped(event.currentTarget.value);
              page.reset();
            }}
          />
        </form>
      </div>
      <ErrorNotice error={error} />
      {matches.length > 0 ? (
        <div class="card flush">
          <StreamTable streams={page.items} />
          {page.pager}
        </div>
      ) : filter ? (
        <EmptyState title="No listed stream matches">
          <p>
            <a href={link(["streams", filter])}>Open {filter}</a>. A stream of another account needs its ARN.
          </p>
        </EmptyState>
      ) : streams ? (
        <EmptyState title="There are no streams yet">
          <p>
            Create one with an AWS SDK, or save this as <code>clicks.yaml</code>:
          </p>
          <pre>{MANIFEST}</pre>
          <p>
            Then run <code>leat apply -f clicks.yaml</code>, or <code>kubectl apply -f clicks.yaml</code> on Kubernetes.
          </p>
        </EmptyState>
      ) : error ? (
        <p class="muted">You can still open a stream by its name or ARN.</p>
      ) : (
        <Loading />
      )}
    </>
  );
}

function StreamTable({ streams }: { streams: ListedStream[] }): VNode {
  return (
    <table>
      <thead>
        <tr>
          <th>Name</th>
          <th>Status</th>
          <th class="number">Records/s</th>
          <th class="number wide-only">Stored records</th>
          <th class="number wide-only">Shards</th>
          <th class="number wide-only">Retention</th>
        </tr>
      </thead>
      <tbody>
        {streams.map((stream) => (
          <StreamRow key={stream.StreamName} stream={stream} />
        ))}
      </tbody>
    </table>
  );
}

async function loadFigures(stream: StreamApi): Promise<StreamSummary & StreamLoad> {
  const [summary, counts] = await Promise.all([stream.describe(), stream.countRecords(RATE_SECONDS)]);
  return { ...summary, ...loadOfStream(counts) };
}

function StreamRow({ stream }: { stream: ListedStream }): VNode {
  const { data, error } = useStreamQuery(stream.StreamName, loadFigures, REFRESH_MILLIS);
  const figures = error ? undefined : data;
  const missing = <span title={error instanceof Error ? error.message : undefined}>{error ? "–" : ""}</span>;
  return (
    <tr>
      <th scope="row" class="name">
        <a href={link(["streams", stream.StreamName])}>{stream.StreamName}</a>
      </th>
      <td>
        <StatusBadge status={stream.StreamStatus} failedShards={figures?.errors.length} />
      </td>
      <td class={figures?.rate ? "number strong" : "number muted"}>{figures ? formatRate(figures.rate) : missing}</td>
      <td class="number wide-only">{figures ? formatCount(figures.storedRecords) : missing}</td>
      <td class="number wide-only">{figures ? formatCount(figures.OpenShardCount) : missing}</td>
      <td class="number wide-only">{figures ? formatHours(figures.RetentionPeriodHours) : missing}</td>
    </tr>
  );
}
