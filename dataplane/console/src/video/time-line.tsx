import type { VNode } from "preact";
import { useRef, useState } from "preact/hooks";
import type { TimeRange } from "../api/video";
import { useSession } from "../frame/session";
import { formatSecond } from "../ui/format";
import type { VideoEvent } from "./events";

/** Events that are closer than one of these steps share a mark. */
const STEPS = 300;

interface Props {
  range: TimeRange;
  recordings: TimeRange[];
  events: VideoEvent[];
  /** The time of the picture that is shown. */
  millis: number;
  onSeek: (millis: number) => void;
}

export function TimeLine({ range, recordings, events, millis, onSeek }: Props): VNode {
  const { isUtc } = useSession();
  const [dragged, setDragged] = useState<number>();
  const span = range.end - range.start;
  const percent = (time: number): number => Math.min(100, Math.max(0, (100 * (time - range.start)) / span));
  const stepsOf = (marked: VideoEvent[]): number[] => [
    ...new Set(marked.map((event) => Math.min(STEPS - 1, Math.floor((percent(event.millis) * STEPS) / 100)))),
  ];
  const marks = (type: string, marked: VideoEvent[]): VNode[] =>
    stepsOf(marked).map((step) => <span key={step} class={type} style={{ left: `${(100 * step) / STEPS}%` }} />);
  const shown = dragged ?? millis;
  // Each picture sets the value of the slider, so the chosen time cannot be read from there later.
  const chosen = useRef<number>(undefined);
  const drag = (slider: HTMLInputElement): void => {
    chosen.current = range.start + (slider.valueAsNumber * span) / STEPS;
    setDragged(chosen.current);
  };
  const release = (): void => {
    if (chosen.current !== undefined) onSeek(chosen.current);
    chosen.current = undefined;
    setDragged(undefined);
  };
  return (
    <div class="time-line">
      <div class="track">
        {recordings.map(({ start, end }) => (
          <span key={start} class="recording" style={{ left: `${percent(start)}%`, right: `${100 - percent(end)}%` }} />
        ))}
        {marks(
          "detection",
          events.filter((event) => event.type !== "alert"),
        )}
        {marks(
          "alert",
          events.filter((event) => event.type === "alert"),
        )}
        <span class="playhead" style={{ left: `${percent(shown)}%` }} />
        <input
          type="range"
          aria-label="Time"
          aria-valuetext={formatSecond(shown, isUtc)}
          max={STEPS}
          value={Math.round((percent(shown) * STEPS) / 100)}
          onInput={(event) => drag(event.currentTarget)}
          onChange={release}
          onPointerUp={release}
          onBlur={release}
        />
      </div>
      <div class="axis-ends muted small">
        <span>{formatSecond(range.start, isUtc).slice(11, 16)}</span>
        <strong>{formatSecond(shown, isUtc)}</strong>
        <span>{formatSecond(range.end, isUtc).slice(11, 16)}</span>
      </div>
      <ul class="legend muted small">
        <li class="recording">Recorded</li>
        <li class="detection">Detection</li>
        <li class="alert">Alert</li>
      </ul>
    </div>
  );
}
