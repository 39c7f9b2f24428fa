import type { VNode } from "preact";
import { useState } from "preact/hooks";
import type { StreamSizes } from "../api/replies";
import type { StreamApi, StreamSummary, Tag } from "../api/streams";
import { link } from "../frame/route";
import { DeleteButton } from "../manifests/delete-button";
import { PutDialog } from "../records/put-dialog";
import { RecordsTab } from "../records/records-tab";
import { formatBytes, formatConstant, formatHours } from "../ui/format";
import { HealthBadge } from "../ui/health";
import { REFRESH_MILLIS } from "../ui/use-query";
import { useStreamQuery } from "../ui/use-stream";
import { useTitle } from "../ui/use-title";
import { ConsumersTab } from "./consumers-tab";
import { healthOfStream } from "./health";
import { ShardsTab } from "./shards-tab";

export const STREAM_TABS = ["shards", "records", "consumers"];

interface Props {
  name: string;
  tab: string;
  parameters: URLSearchParams;
}

function describe(stream: StreamApi): Promise<StreamSummary> {
  return stream.describe();
}

function getSizes(stream: StreamApi): Promise<StreamSizes> {
  return stream.getSizes();
}

function listTags(stream: StreamApi): Promise<Tag[]> {
  return stream.listTags();
}

export function StreamPage({ name, tab, parameters }: Props): VNode {
  useTitle(name);
  // The tabs report errors. A key can have their permissions without these.
  const { data: summary } = useStreamQuery(name, describe, REFRESH_MILLIS);
  const { data: sizes } = useStreamQuery(name, getSizes, REFRESH_MILLIS);
  const { data: tags = [] } = useStreamQuery(name, listTags);
  const [isPutting, setPutting] = useState(false);
  return (
    <>
      <div class="title-row">
        <div>
          <h1>
            {summary?.StreamName ?? name} {summary && <HealthBadge health={healthOfStream(summary.StreamStatus)} />}
          </h1>
          <ul class="facts">{summary && facts(summary, sizes).map((fact) => <li key={fact}>{fact}</li>)}</ul>
          {tags.length > 0 && (
            <ul class="tags" aria-label="Tags">
              {tags.map(({ Key, Value }) => (
                <li key={Key} class="badge">
                  {Value ? `${Key}: ${Value}` : Key}
                </li>
              ))}
            </ul>
          )}
        </div>
        <div class="actions">
          {!name.startsWith("arn:") && (
            <>
              <a class="button" href={link(["query"], { stream: name })}>
                Query with SQL
              </a>
              <a class="button" href={link(["edit", "streams", name])}>
                Edit
              </a>
              <DeleteButton section="streams" name={name} />
            </>
          )}
          <button type="button" onClick={() => setPutting(true)}>
            Put a record
          </button>
        </div>
      </div>
      {sizes?.BucketProblem && (
        <p class="notice warning" role="alert">
          Tiered storage: {sizes.BucketProblem}
        </p>
      )}
      <nav class="tabs" aria-label="Views of the stream">
        <a href={link(["streams", name])} aria-current={tab === "shards" && "page"}>
          Shards
        </a>
        <a href={link(["streams", name, "records"])} aria-current={tab === "records" && "page"}>
          Records
        </a>
        <a href={link(["streams", name, "consumers"])} aria-current={tab === "consumers" && "page"}>
          Consumers
        </a>
      </nav>
      {tab === "shards" && <ShardsTab name={name} />}
      {tab === "records" && <RecordsTab name={name} parameters={parameters} />}
      {tab === "consumers" && <ConsumersTab name={name} />}
      {isPutting && <PutDialog name={name} onClose={() => setPutting(false)} />}
    </>
  );
}

function describeSizes({ RecordBytes, DiskBytes, ReclaimableBytes, BucketBytes }: StreamSizes): string {
  const advice = ReclaimableBytes > 0 ? ` (format level 2 would free ${formatBytes(ReclaimableBytes)})` : "";
  const bucket = BucketBytes > 0 ? `, ${formatBytes(BucketBytes)} in the bucket` : "";
  return `${formatBytes(RecordBytes)} of data, ${formatBytes(DiskBytes)} on disk${advice}${bucket}`;
}

function facts(summary: StreamSummary, sizes?: StreamSizes): string[] {
  return [
    formatConstant(summary.StreamModeDetails.StreamMode),
    `Keeps records for ${formatHours(summary.RetentionPeriodHours)}`,
    ...(sizes?.UnavailableShards === 0 ? [describeSizes(sizes)] : []),
    summary.KeyId ? `Encrypted with ${summary.KeyId}` : "Not encrypted",
    summary.StreamARN,
  ];
}
