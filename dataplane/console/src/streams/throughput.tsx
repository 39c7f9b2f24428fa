import type { VNode } from "preact";
import { useCallback } from "preact/hooks";
import type { StreamApi } from "../api/streams";
import { formatRate } from "../ui/format";
import { ErrorNotice, Loading } from "../ui/notices";
import { TimeChart } from "../ui/time-chart";
import { useStreamQuery } from "../ui/use-stream";
import { loadOfStream, ratesOverTime, sum } from "./load";

const REFRESH_MILLIS = 10_000;
const LABELS = ["Records per second"];
const HOUR = { seconds: 3600, name: "hour" };
/** For a new stream, whose records would be a single line at the end of an hour. */
const MINUTES = { seconds: 300, name: "5 minutes" };

interface History {
  span: string;
  points: [number[], number[]];
}

async function loadHistory(stream: StreamApi, periods: number): Promise<History> {
  const recent = await stream.countRecords(MINUTES.seconds);
  // Records that arrive during the call are stored, but not in its period.
  const isNew = sum(recent.Shards.flatMap((shard) => shard.Records ?? [])) > 0.95 * loadOfStream(recent).storedRecords;
  const span = isNew ? MINUTES : HOUR;
  const seconds = span.seconds / periods;
  return { span: span.name, points: ratesOverTime(await stream.countRecords(seconds, periods), seconds, periods) };
}

export function Throughput({ name, shardCount }: { name: string; shardCount: number }): VNode {
  // Each period of each shard costs the server a read.
  const periods = shardCount <= 32 ? 60 : shardCount <= 256 ? 12 : 4;
  const load = useCallback((stream: StreamApi) => loadHistory(stream, periods), [periods]);
  const { data, error } = useStreamQuery(name, load, REFRESH_MILLIS);
  return (
    <section class="card">
      <h2>Records per second{data && `, last ${data.span}`}</h2>
      <ErrorNotice error={error} />
      {data ? (
        <TimeChart
          labels={LABELS}
          description={`The highest rate was ${formatRate(Math.max(...data.points[1]))} records per second.`}
          points={data.points}
          format={formatRate}
        />
      ) : (
        !error && <Loading />
      )}
    </section>
  );
}
