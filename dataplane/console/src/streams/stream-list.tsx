import type { VNode } from "preact";
import { type ListedStream, listStreams, type StreamApi, type StreamSummary } from "../api/streams";
import { link } from "../frame/route";
import { formatCount, formatHours, formatRate } from "../ui/format";
import { HealthBadge } from "../ui/health";
import { type ListedKind, Missing, ResourceList } from "../ui/resource-list";
import { REFRESH_MILLIS } from "../ui/use-query";
import { useStreamQuery } from "../ui/use-stream";
import { healthOfStream } from "./health";
import { loadOfStream, RATE_SECONDS, type StreamLoad } from "./load";

const STREAMS: ListedKind<ListedStream> = {
  section: "streams",
  plural: "streams",
  list: listStreams,
  nameOf: (stream) => stream.StreamName,
  pageSize: 25,
  takesArn: true,
};

export function StreamList(): VNode {
  return (
    <ResourceList kind={STREAMS}>
      {(streams, pager) => (
        <div class="card flush">
          <StreamTable streams={streams} />
          {pager}
        </div>
      )}
    </ResourceList>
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
  const missing = <Missing error={error} />;
  return (
    <tr>
      <th scope="row" class="name">
        <a href={link(["streams", stream.StreamName])}>{stream.StreamName}</a>
      </th>
      <td>
        <HealthBadge health={healthOfStream(stream.StreamStatus, figures?.errors)} />
      </td>
      <td class={figures?.rate ? "number strong" : "number muted"}>{figures ? formatRate(figures.rate) : missing}</td>
      <td class="number wide-only">{figures ? formatCount(figures.storedRecords) : missing}</td>
      <td class="number wide-only">{figures ? formatCount(figures.OpenShardCount) : missing}</td>
      <td class="number wide-only">{figures ? formatHours(figures.RetentionPeriodHours) : missing}</td>
    </tr>
  );
}
