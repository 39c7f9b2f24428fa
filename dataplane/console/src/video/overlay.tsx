// Marks over the picture. Their places are in percent, so they fit any size.

import type { VNode } from "preact";
import type { Shape } from "../api/replies";
import type { Point } from "../api/video";
import type { Box } from "./events";

export function BoxMark({ box, hasLabel }: { box: Box; hasLabel?: boolean }): VNode {
  const style = { left: `${box.left}%`, top: `${box.top}%`, width: `${box.width}%`, height: `${box.height}%` };
  return (
    <span class="box" style={style}>
      {hasLabel && <span>{box.label}</span>}
    </span>
  );
}

/** A shape with two points is a line. */
export function ShapeMark({ shape, isDraft }: { shape: Shape; isDraft?: boolean }): VNode {
  const kind = isDraft ? "draft" : shape.IsMask ? "mask" : "";
  const [first] = shape.Points;
  return (
    <>
      <svg class={`shape ${kind}`} viewBox="0 0 100 100" preserveAspectRatio="none" aria-hidden="true">
        <polygon points={shape.Points.join(" ")} />
      </svg>
      {isDraft && shape.Points.map((point, at) => <span key={at} class="point" style={placeOf(point)} />)}
      {!isDraft && first && (
        <span class="shape-name" style={placeOf([Math.min(first[0], 80), Math.min(first[1], 90)])}>
          {shape.Name}
        </span>
      )}
    </>
  );
}

export function placeOf([x, y]: Point): Record<string, string> {
  return { left: `${x}%`, top: `${y}%` };
}
