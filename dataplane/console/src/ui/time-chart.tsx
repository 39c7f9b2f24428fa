import type { VNode } from "preact";
import { useEffect, useRef } from "preact/hooks";
import uPlot from "uplot";
import { useSession } from "../frame/session";
import { formatTime } from "./format";

const HEIGHT = 190;
const FEW_POINTS = 4;
const COLOURS = ["--accent", "--hot", "--json-literal", "--good", "--bad", "--muted"];
const AXIS_NUMBER = new Intl.NumberFormat("en", { notation: "compact", maximumSignificantDigits: 3 });

interface Props {
  /** One for each line. */
  labels: string[];
  /** For people who cannot see the chart. */
  description: string;
  /** Unix times in seconds, and the values of each line. */
  points: [number[], ...(number | null)[][]];
  format: (value: number) => string;
}

export function TimeChart({ labels, description, points, format }: Props): VNode {
  const { isUtc } = useSession();
  const element = useRef<HTMLDivElement>(null);
  useEffect(() => {
    const parent = element.current;
    if (!parent) return;
    const color = (name: string) => (): string => getComputedStyle(parent).getPropertyValue(name);
    const clock = (seconds: number): string =>
      formatTime(seconds * 1000, isUtc)
        .slice(11, 19)
        .replace(/:00$/, "");
    const axis = { stroke: color("--muted"), ticks: { show: false }, font: "12px system-ui, sans-serif" };
    const [only = 0] = points[0];
    const options: uPlot.Options = {
      width: parent.clientWidth,
      height: HEIGHT,
      legend: { markers: { show: labels.length > 1 } },
      cursor: { y: false, drag: { x: false } },
      scales: {
        x: { range: (_, first, last) => (points[0].length > 1 ? [first, last] : [only - 60, only + 60]) },
        y: { range: (_, lowest, highest) => [Math.min(0, lowest * 1.1), Math.max(0, highest * 1.1) || 1] },
      },
      axes: [
        { ...axis, size: 28, space: 70, grid: { show: false }, values: (_, times) => times.map(clock) },
        {
          ...axis,
          grid: { stroke: color("--line"), width: 1 },
          values: (_, values) => values.map(AXIS_NUMBER.format),
        },
      ],
      series: [
        { label: "Time", value: (_, time) => (time === null ? "–" : clock(time)) },
        ...labels.map(
          (label, at): uPlot.Series => ({
            label,
            value: (_, value) => (value === null ? "–" : format(value)),
            stroke: color(COLOURS[at] ?? "--text"),
            fill: labels.length === 1 ? color("--accent-wash") : undefined,
            width: 2,
            spanGaps: true,
            // A single value makes no line.
            points: { show: points[0].length < FEW_POINTS },
          }),
        ),
      ],
    };
    const plot = new uPlot(options, points, parent);
    const resizing = new ResizeObserver(() => plot.setSize({ width: parent.clientWidth, height: HEIGHT }));
    resizing.observe(parent);
    const scheme = matchMedia("(prefers-color-scheme: dark)");
    scheme.onchange = () => plot.redraw(true, true);
    return () => {
      scheme.onchange = null;
      resizing.disconnect();
      plot.destroy();
    };
  }, [labels, points, format, isUtc]);
  return <div ref={element} class="time-chart" role="img" aria-label={description} />;
}
