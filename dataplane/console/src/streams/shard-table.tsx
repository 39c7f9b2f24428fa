import type { VNode } from "preact";
import { formatCount, formatRate, formatShare, shardNumber } from "../ui/format";
import { usePage } from "../ui/pages";
import type { ShardLoad } from "./load";

interface Props {
  shards: ShardLoad[];
  selectedId?: string;
  onSelect: (id: string) => void;
}

export function ShardTable({ shards, selectedId, onSelect }: Props): VNode {
  const page = usePage(shards, 10);
  return (
    <section class="card flush">
      <h2>Shards, busiest first</h2>
      <table>
        <thead>
          <tr>
            <th>Shard</th>
            <th class="number">Records/s</th>
            <th class="number">Stored</th>
            <th class="number wide-only">Key space</th>
            <th class="number wide-only">Parents</th>
          </tr>
        </thead>
        <tbody>
          {page.items.map((shard) => (
            <tr key={shard.id} class={shard.id === selectedId ? "selected" : undefined}>
              <th scope="row">
                <button
                  type="button"
                  class="link"
                  aria-pressed={shard.id === selectedId}
                  onClick={() => onSelect(shard.id)}
                >
                  Shard {shardNumber(shard.id)}
                </button>{" "}
                {shard.error && <span class="badge bad">Unavailable</span>}
                {shard.isHot && <span class="badge hot">Hot</span>}
                {!shard.isOpen && <span class="badge">Closed</span>}
              </th>
              <td class="number">{shard.error ? "–" : formatRate(shard.rate)}</td>
              <td class="number">{shard.storedRecords === undefined ? "–" : formatCount(shard.storedRecords)}</td>
              <td class="number wide-only">{formatShare(shard.width)}</td>
              <td class="number wide-only">{shard.parents.map(shardNumber).join(" and ") || "–"}</td>
            </tr>
          ))}
        </tbody>
      </table>
      {page.pager}
    </section>
  );
}
