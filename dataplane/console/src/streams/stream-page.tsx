import type { VNode } from "preact";
import { useState } from "preact/hooks";
import type { StreamApi, StreamSummary } from "../api/streams";
import { link } from "../frame/route";
import { PutDialog } from "../records/put-dialog";
import { RecordsTab } from "../records/records-tab";
import { formatConstant, formatHours } from "../ui/format";
import { REFRESH_MILLIS, useStreamQuery } from "../ui/use-stream";
import { useTitle } from "../ui/use-title";
import { ShardsTab } from "./shards-tab";
import { StatusBadge } from "./status-badge";

interface Props {
  name: string;
  tab: "shards" | "records";
  parameters: URLSearchParams;
}

function describe(stream: StreamApi): Promise<StreamSummary> {
  return stream.describe();
}

export function StreamPage({ name, tab, parameters }: Props): VNode {
  useTitle(name);
  // The tabs report errors. A key can have their permissions without this one.
  const { data: summary } = useStreamQuery(name, describe, REFRESH_MILLIS);
  const [isPutting, setPutting] = useState(false);
  return (
    <>
      <div class="title-row">
        <div>
          <h1>
            {summary?.StreamName ?? name} {summary && <StatusBadge status={summary.StreamStatus} />}
          </h1>
          <ul class="facts">{summary && facts(summary).map((fact) => <li key={fact}>{fact}</li>)}</ul>
        </div>
        <button type="button" onClick={() => setPutting(true)}>
          Put a record
        </button>
      </div>
      <nav class="tabs" aria-label="Views of the stream">
        <a href={link(["streams", name])} aria-current={tab === "shards" && "page"}>
          Shards
        </a>
        <a href={link(["streams", name, "records"])} aria-current={tab === "records" && "page"}>
          Records
        </a>
      </nav>
      {tab === "shards" ? <ShardsTab name={name} /> : <RecordsTab name={name} parameters={parameters} />}
      {isPutting && <PutDialog name={name} onClose={() => setPutting(false)} />}
    </>
  );
}

function facts(summary: StreamSummary): string[] {
  return [
    formatConstant(summary.StreamModeDetails.StreamMode),
    `Keeps records for ${formatHours(summary.RetentionPeriodHours)}`,
    summary.KeyId ? `Encrypted with ${summary.KeyId}` : "Not encrypted",
    summary.StreamARN,
  ];
}
