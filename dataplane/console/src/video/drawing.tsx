// Draws a zone or a line over the picture, and shows it as a part of a manifest.

import type { TargetedKeyboardEvent, TargetedMouseEvent, VNode } from "preact";
import { useLayoutEffect, useRef, useState } from "preact/hooks";
import type { Point } from "../api/video";
import { ScrollingText } from "../ui/scrolling-text";
import { placeOf, ShapeMark } from "./overlay";

const POINTS_MAX = { zone: 32, line: 2 };
const MOVES: Record<string, Point> = { ArrowLeft: [-1, 0], ArrowRight: [1, 0], ArrowUp: [0, -1], ArrowDown: [0, 1] };

export interface Draft {
  type: "zone" | "line";
  points: Point[];
}

interface Props {
  draft: Draft;
  onChange: (draft?: Draft) => void;
}

function toPoint(x: number, y: number): Point {
  const percent = (value: number): number => Math.min(100, Math.max(0, Math.round(value)));
  return [percent(x), percent(y)];
}

/** Returns `undefined` while the shape has too few points. */
export function toManifest({ type, points }: Draft): string | undefined {
  const texts = points.map(([x, y]) => `{xPercent: ${x}, yPercent: ${y}}`);
  if (type === "line") return texts[1] && `lines:\n  - name: new-line\n    start: ${texts[0]}\n    end: ${texts[1]}`;
  return texts[2] && ["zones:\n  - name: new-zone\n    polygon:", ...texts].join("\n      - ");
}

export function DrawingSurface({ draft, onChange }: Props): VNode {
  const surface = useRef<HTMLButtonElement>(null);
  useLayoutEffect(() => surface.current?.focus(), []);
  const [cursor, setCursor] = useState<Point>([50, 50]);
  const add = (event: TargetedMouseEvent<HTMLButtonElement>): void => {
    const { left, top, width, height } = event.currentTarget.getBoundingClientRect();
    const clicked = toPoint((100 * (event.clientX - left)) / width, (100 * (event.clientY - top)) / height);
    // A click by the keyboard has no place.
    const point = event.detail === 0 ? cursor : clicked;
    setCursor(point);
    onChange({ ...draft, points: [...draft.points.slice(0, POINTS_MAX[draft.type] - 1), point] });
  };
  const move = (event: TargetedKeyboardEvent<HTMLButtonElement>): void => {
    const [direction, step] = [MOVES[event.key], event.shiftKey ? 1 : 5];
    if (!direction) return;
    event.preventDefault();
    setCursor(toPoint(cursor[0] + direction[0] * step, cursor[1] + direction[1] * step));
  };
  return (
    <button
      ref={surface}
      type="button"
      class="drawing"
      aria-label={`Add a point at ${cursor[0]} % from the left and ${cursor[1]} % from the top`}
      onClick={add}
      onKeyDown={move}
    >
      <ShapeMark shape={{ Name: "", Points: draft.points }} isDraft />
      <span class="point cursor" style={placeOf(cursor)} />
    </button>
  );
}

export function DrawingPanel({ draft, onChange }: Props): VNode {
  const manifest = toManifest(draft);
  return (
    <section class="card">
      <h2>New {draft.type}</h2>
      <p class="muted">
        Click {draft.type === "zone" ? "its corners" : "its start and its end"} in the picture, or use the arrow keys
        and Enter. Then copy the result into a detector in the manifest.
      </p>
      {manifest && <ScrollingText>{manifest}</ScrollingText>}
      <div class="actions">
        <button
          type="button"
          disabled={draft.points.length === 0}
          onClick={() => onChange({ ...draft, points: draft.points.slice(0, -1) })}
        >
          Undo
        </button>
        <button type="button" onClick={() => onChange(undefined)}>
          Close
        </button>
      </div>
    </section>
  );
}
