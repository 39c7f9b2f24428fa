// Draws each open shard over its range of hash keys, with its rate as the height.

import type { TargetedMouseEvent, VNode } from "preact";
import { useSession } from "../frame/session";
import { formatCountOf, formatRate, formatTime, shardNumber } from "../ui/format";
import type { ShardLoad } from "./load";

/** The part of the key space below which a shard is drawn wider than it is, and without gaps and labels. */
const WIDTH_MIN = 0.004;
const LABELLED_WIDTH_MIN = 0.06;

interface Props {
  shards: ShardLoad[];
  /** The time of the count. */
  millis: number;
  selectedId?: string;
  onSelect: (id: string) => void;
}

export function KeySpace({ shards, millis, selectedId, onSelect }: Props): VNode {
  const time = formatTime(millis, useSession().isUtc).slice(11, 19);
  const highest = shards.reduce((rate, shard) => Math.max(rate, shard.rate), 0);
  const select = (event: TargetedMouseEvent<SVGSVGElement>): void => {
    const id = (event.target as Element).closest("g")?.dataset.shard;
    if (id) onSelect(id);
  };
  const description = `${formatCountOf(shards.length, "open shard")}. The table of shards has their figures.`;
  return (
    <>
      {/* biome-ignore lint/a11y/useKeyWithClickEvents: the table of shards has the same action for keyboards */}
      <svg class="key-space" role="img" aria-label={description} onClick={select}>
        {/* The busiest shards are drawn last, so that narrow ones stay visible. */}
        {shards.toReversed().map((shard) => (
          <Column key={shard.id} shard={shard} highest={highest} isSelected={shard.id === selectedId} />
        ))}
      </svg>
      <div class="axis-ends muted small">
        <span>0</span>
        <span>Records per second by hash key, at {time}</span>
        <span>
          2<sup>128</sup>
        </span>
      </div>
    </>
  );
}

function percent(part: number): string {
  return `${part * 100}%`;
}

function Column({ shard, highest, isSelected }: { shard: ShardLoad; highest: number; isSelected: boolean }): VNode {
  const width = Math.max(shard.width, WIDTH_MIN);
  const range = { x: percent(Math.min(shard.start, 1 - width)), width: percent(width) };
  const load = shard.error ? 1 : shard.rate / (highest || 1);
  const height = 0.02 + load * 0.76;
  const classes = [
    shard.error && "failed",
    shard.isHot && "hot",
    isSelected && "selected",
    width > WIDTH_MIN && "wide",
  ];
  const middle = percent(shard.start + width / 2);
  const rate = shard.error ? "unavailable" : formatRate(shard.rate);
  return (
    <g class={classes.filter(Boolean).join(" ")} data-shard={shard.id}>
      <title>{`Shard ${shardNumber(shard.id)}: ${rate}`}</title>
      <rect class="lane" {...range} height="90%" />
      <rect class="bar" {...range} y={percent(0.9 - height)} height={percent(height)} fill-opacity={0.4 + load * 0.6} />
      {shard.width >= LABELLED_WIDTH_MIN && (
        <>
          <text x={middle} y={percent(0.87 - height)}>
            {shard.error ? "!" : rate}
          </text>
          <text class="shard-number" x={middle} y="99%">
            {shardNumber(shard.id)}
          </text>
        </>
      )}
    </g>
  );
}
