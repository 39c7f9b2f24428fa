// Draws a zone or a line over the picture, and adds it to the manifest.

import type { TargetedKeyboardEvent, TargetedMouseEvent, VNode } from "preact";
import { useLayoutEffect, useRef, useState } from "preact/hooks";
import type { Client } from "../api/client";
import { getManifest, type JsonObject, type Manifest } from "../api/manifests";
import type { DetectorShapes } from "../api/replies";
import type { Point } from "../api/video";
import { KINDS } from "../manifests/kinds";
import { ManifestCard } from "../manifests/manifest-card";
import { ErrorNotice } from "../ui/notices";
import { useResourceQuery } from "../ui/use-resource";
import { placeOf, ShapeMark } from "./overlay";

const POINTS_MIN = { zone: 3, line: 2 };
const POINTS_MAX = { zone: 32, line: 2 };
const MOVES: Record<string, Point> = { ArrowLeft: [-1, 0], ArrowRight: [1, 0], ArrowUp: [0, -1], ArrowDown: [0, 1] };

export interface Draft {
  /** Differs from that of the draft before. */
  id: number;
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

/** Returns the manifest with the shape in one of its detectors. */
function withShape(manifest: Manifest, detector: string, name: string, { type, points }: Draft): Manifest {
  const corners = points.map(([xPercent, yPercent]) => ({ xPercent, yPercent }));
  const [start = null, end = null] = corners;
  const [field, shape]: [string, JsonObject] =
    type === "zone" ? ["zones", { name, polygon: corners }] : ["lines", { name, start, end }];
  const spec = manifest.spec as JsonObject & { detectors?: JsonObject[] };
  const detectors = (spec.detectors ?? []).map((it) =>
    it.name === detector ? { ...it, [field]: [...((it[field] ?? []) as JsonObject[]), shape] } : it,
  );
  return { ...manifest, spec: { ...spec, detectors } };
}

function loadManifest(client: Client, name: string, signal: AbortSignal): Promise<Manifest> {
  return getManifest(client, KINDS.video.kind, name, signal);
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

export function DrawingPanel({
  camera,
  detectors,
  draft,
  onChange,
}: Props & { camera: string; detectors: DetectorShapes[] }): VNode {
  const { data: manifest, error } = useResourceQuery(camera, loadManifest);
  const [name, setName] = useState(`new-${draft.type}`);
  const [detector = "", setDetector] = useState(detectors[0]?.Name);
  const seesAll = detectors.find(({ Name }) => Name === detector)?.Zones.every((zone) => zone.IsMask);
  return (
    <div class="stack">
      <section class="card">
        <h2>New {draft.type}</h2>
        <p class="muted">
          Click {draft.type === "zone" ? "its corners" : "its start and its end"} in the picture, or use the arrow keys
          and Enter.
        </p>
        <label>
          Name
          <input autocapitalize="off" value={name} onInput={(event) => setName(event.currentTarget.value)} />
        </label>
        <label>
          Detector
          <select value={detector} onChange={(event) => setDetector(event.currentTarget.value)}>
            {detectors.map(({ Name }) => (
              <option key={Name}>{Name}</option>
            ))}
          </select>
        </label>
        {draft.type === "zone" && seesAll && (
          <p class="notice warning">This detector has no zones yet. With one, it reports only the objects within it.</p>
        )}
        <ErrorNotice error={error} />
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
      {manifest && draft.points.length >= POINTS_MIN[draft.type] && (
        <ManifestCard
          section="video"
          manifest={withShape(manifest, detector, name, draft)}
          original={{ name: camera, manifest }}
        />
      )}
    </div>
  );
}
