// The selected shard: its range, and the most frequent keys among its newest records.

import type { VNode } from "preact";
import { useCallback } from "preact/hooks";
import type { StreamApi } from "../api/streams";
import { link } from "../frame/route";
import { type ShardRecord, toUserRecords } from "../records/record";
import { ShardTail } from "../records/shard-tail";
import { formatBytes, formatCountOf, formatShare, shardNumber } from "../ui/format";
import { ErrorNotice, Loading } from "../ui/notices";
import { useStreamQuery } from "../ui/use-stream";
import type { ShardLoad } from "./load";

const SAMPLE_RECORDS = 500;
const KEYS_MAX = 6;
const REFRESH_MILLIS = 15_000;

interface KeySample {
  records: number;
  bytes: number;
  /** The most frequent keys, with their numbers of records. */
  keys: [string, number][];
}

async function sampleKeys(stream: StreamApi, shardId: string): Promise<KeySample> {
  const sample: ShardRecord[] = [];
  await new ShardTail(stream, shardId, SAMPLE_RECORDS).readInto(sample);
  const records = sample.flatMap(toUserRecords);
  const counts = new Map<string, number>();
  let bytes = 0;
  for (const { key, data } of records) {
    counts.set(key, (counts.get(key) ?? 0) + 1);
    bytes += data.length;
  }
  return { records: records.length, bytes, keys: [...counts].sort((a, b) => b[1] - a[1]).slice(0, KEYS_MAX) };
}

export function ShardDetails({ name, shard }: { name: string; shard: ShardLoad }): VNode {
  const load = useCallback((stream: StreamApi) => sampleKeys(stream, shard.id), [shard.id]);
  const { data: sample, error } = useStreamQuery(name, load, REFRESH_MILLIS);
  const recordsLink = (key?: string): string => link(["streams", name, "records"], { shard: shard.id, key });
  return (
    <section class="card shard-details">
      <div class="title-row">
        <h2>Hot keys of shard {shardNumber(shard.id)}</h2>
        <a href={recordsLink()}>Show its records</a>
      </div>
      <ErrorNotice error={error} />
      {!sample && !error && <Loading />}
      {sample?.records === 0 && <p class="muted">The shard has no records.</p>}
      {sample && sample.records > 0 && (
        <>
          <ol class="hot-keys">
            {sample.keys.map(([key, count]) => (
              <li key={key}>
                {key ? (
                  <a href={recordsLink(key)} aria-label={`Records with the key ${key}`}>
                    {key}
                  </a>
                ) : (
                  <span class="muted">no key</span>
                )}
                <span class="share" style={{ width: `${(100 * count) / sample.records}%` }} />
                <span class="number">{formatShare(count / sample.records)}</span>
              </li>
            ))}
          </ol>
          <p class="muted small">
            In a sample of {formatCountOf(sample.records, "recent record")}, with{" "}
            {formatBytes(sample.bytes / sample.records)} on average.
          </p>
        </>
      )}
      <dl class="properties">
        <dt>ID</dt>
        <dd>{shard.id}</dd>
        <dt>First hash key</dt>
        <dd>{shard.hashKeys.StartingHashKey}</dd>
        <dt>Last hash key</dt>
        <dd>{shard.hashKeys.EndingHashKey}</dd>
      </dl>
    </section>
  );
}
