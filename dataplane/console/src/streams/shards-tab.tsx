import type { VNode } from "preact";
import { useState } from "preact/hooks";
import type { StreamApi } from "../api/streams";
import { Figure } from "../ui/figure";
import { formatCount, formatCountOf, formatRate } from "../ui/format";
import { ErrorNotice, Loading } from "../ui/notices";
import { REFRESH_MILLIS } from "../ui/use-query";
import { useStreamQuery } from "../ui/use-stream";
import { KeySpace } from "./key-space";
import { loadOfShards, loadOfStream, RATE_SECONDS, type ShardLoad, type StreamLoad } from "./load";
import { ShardDetails } from "./shard-details";
import { ShardTable } from "./shard-table";
import { Throughput } from "./throughput";

type Loads = StreamLoad & { shards: ShardLoad[]; millis: number };

async function loadShards(stream: StreamApi): Promise<Loads> {
  const [shards, counts] = await Promise.all([stream.listShards(), stream.countRecords(RATE_SECONDS)]);
  return { ...loadOfStream(counts), shards: loadOfShards(shards, counts), millis: counts.EndTimestamp * 1000 };
}

export function ShardsTab({ name }: { name: string }): VNode {
  const { data, error } = useStreamQuery(name, loadShards, REFRESH_MILLIS);
  return (
    <>
      <ErrorNotice error={error} />
      {data ? <Shards name={name} loads={data} /> : !error && <Loading />}
    </>
  );
}

function Shards({ name, loads }: { name: string; loads: Loads }): VNode {
  const { shards, errors } = loads;
  // The selection does not follow the load, because each new selection reads records.
  const [selectedId, select] = useState(shards[0]?.id);
  const selected = shards.find((shard) => shard.id === selectedId);
  const open = shards.filter((shard) => shard.isOpen);
  const hotCount = open.filter((shard) => shard.isHot).length;
  return (
    <>
      <ErrorNotice error={errors[0]} title={`${formatCountOf(errors.length, "shard")} could not be counted`} />
      <dl class="figures">
        <Figure label="Records/s" value={formatRate(loads.rate)} />
        <Figure label="Stored records" value={formatCount(loads.storedRecords)} />
        <Figure label="Open shards" value={formatCount(open.length)} />
        <Figure label="Hot shards" value={formatCount(hotCount)} isHot={hotCount > 0} />
      </dl>
      <div class="columns">
        <section class="card">
          <h2>Load over the key space</h2>
          <KeySpace shards={open} millis={loads.millis} selectedId={selectedId} onSelect={select} />
        </section>
        <Throughput name={name} shardCount={shards.length} />
        <ShardTable shards={shards} selectedId={selectedId} onSelect={select} />
        {selected && <ShardDetails name={name} shard={selected} />}
      </div>
    </>
  );
}
