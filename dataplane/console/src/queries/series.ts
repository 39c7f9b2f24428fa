import type { QueryRow } from "../api/replies";

export const LINES_MAX = 6;

export interface Series {
  labels: string[];
  /** Unix times in seconds, and the values of each line at these times. */
  points: [number[], ...(number | null)[][]];
  /** All lines, including those that are left out, by their highest value. */
  names: string[];
}

/**
 * One line for each value in the column `group`, or a single line. Unless lines are `chosen`, those with the highest
 * values are kept, so that spikes show. Of several rows of a line with the same time, the last one counts.
 */
export function toSeries(
  rows: QueryRow[],
  value: number,
  group: number | undefined,
  label: string,
  chosen?: string[],
): Series {
  const lines = new Map<string, Map<number, number>>();
  for (const { Millis, Values } of rows) {
    const [name, number] = [
      group === undefined ? label : (Values[group] ?? "NULL"),
      Number(Values[value] ?? Number.NaN),
    ];
    if (Number.isFinite(number)) lines.set(name, (lines.get(name) ?? new Map()).set(Millis, number));
  }
  const weighed = [...lines].map(([name, line]) => {
    return { name, line, weight: Math.max(...[...line.values()].map(Math.abs)) };
  });
  weighed.sort((a, b) => b.weight - a.weight);
  const kept = weighed.filter(({ name }) => chosen?.includes(name) ?? true).slice(0, LINES_MAX);
  // In this order, a line keeps its colour when another overtakes it.
  kept.sort((a, b) => a.name.localeCompare(b.name));
  const times = [...new Set(rows.map((row) => row.Millis))].sort((a, b) => a - b);
  return {
    labels: kept.map(({ name }) => name),
    points: [times.map((time) => time / 1000), ...kept.map(({ line }) => times.map((time) => line.get(time) ?? null))],
    names: weighed.map(({ name }) => name),
  };
}
