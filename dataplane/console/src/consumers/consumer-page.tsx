// The lag of a KCL application or a fan-out consumer, by shard and worker.

import type { VNode } from "preact";
import { getLagOfShards } from "../api/consumers";
import type { ConsumerLag, StreamLag } from "../api/replies";
import { Figure } from "../ui/figure";
import { formatCount, formatDuration, shardNumber } from "../ui/format";
import { LinkList } from "../ui/links";
import { usePage } from "../ui/pages";
import { ResourcePage } from "../ui/resource-page";
import { healthOfConsumer, totalLag } from "./health";

export function ConsumerPage({ name }: { name: string }): VNode {
  return (
    <ResourcePage name={name} load={getLagOfShards} healthOf={healthOfConsumer}>
      {(status) => <ConsumerStreams status={status} />}
    </ResourcePage>
  );
}

function ConsumerStreams({ status }: { status: ConsumerLag }): VNode {
  const lag = totalLag(status);
  const page = usePage(status.Streams, 5);
  return (
    <>
      {status.ErrorMessage && <p class="notice">Not measured: {status.ErrorMessage}</p>}
      {lag && (
        <dl class="figures">
          <Figure label="Lag" value={formatDuration(lag.Seconds)} />
          <Figure label="Unread records" value={formatCount(lag.Records)} />
          <Figure label="Expired unread" value={formatCount(lag.ExpiredRecords)} isHot={lag.ExpiredRecords > 0} />
        </dl>
      )}
      {page.items.map((stream) => (
        <ShardLags key={stream.StreamName} stream={stream} />
      ))}
      {page.pager}
    </>
  );
}

function ShardLags({ stream }: { stream: StreamLag }): VNode {
  const page = usePage(stream.Shards, 25);
  return (
    <section class="card flush">
      <h2>
        <LinkList links={[{ Type: "stream", Name: stream.StreamName }]} otherwise="" />
      </h2>
      {stream.Shards.length < stream.ShardCount && (
        <p class="muted">Of {formatCount(stream.ShardCount)} shards, these have the largest lag.</p>
      )}
      {stream.ErrorMessage && <p class="muted">Not measured in {stream.ErrorMessage}</p>}
      <table>
        <thead>
          <tr>
            <th>Shard</th>
            <th>Worker</th>
            <th class="number">Lag</th>
            <th class="number">Unread</th>
          </tr>
        </thead>
        <tbody>
          {page.items.map(({ ShardId, Worker, Lag }) => (
            <tr key={ShardId}>
              <th scope="row">{shardNumber(ShardId)}</th>
              <td class="name">{Worker ?? "–"}</td>
              <td class="number">{Lag ? formatDuration(Lag.Seconds) : "–"}</td>
              <td class="number">{Lag ? formatCount(Lag.Records) : "–"}</td>
            </tr>
          ))}
        </tbody>
      </table>
      {page.pager}
    </section>
  );
}
