import type { VNode } from "preact";
import { useMemo, useState } from "preact/hooks";
import { serverTime } from "../api/client";
import type { VideoStatus } from "../api/replies";
import { getVideoStatus } from "../api/video";
import { link } from "../frame/route";
import { useSession } from "../frame/session";
import { onSubmit } from "../ui/forms";
import { EmptyState, ErrorNotice } from "../ui/notices";
import { ResourcePage } from "../ui/resource-page";
import { ClipForm } from "./clip-form";
import { type Draft, DrawingPanel, DrawingSurface } from "./drawing";
import { EventList } from "./event-list";
import { boxesAt, type VideoEvent } from "./events";
import { healthOfCamera } from "./health";
import { BoxMark, ShapeMark } from "./overlay";
import { Player } from "./player";
import { TimeLine } from "./time-line";
import { rangeOf, type TimeWindow, useEvents, useRecordings } from "./use-history";

/** The video of an event starts this much before it. */
const LEAD_MILLIS = 2000;
const SPANS: [string, number][] = [
  ["10 minutes", 600_000],
  ["1 hour", 3_600_000],
  ["6 hours", 21_600_000],
  ["24 hours", 86_400_000],
];

export function CameraPage({ name, parameters }: { name: string; parameters: URLSearchParams }): VNode {
  return (
    <ResourcePage section="video" name={name} load={getVideoStatus} healthOf={healthOfCamera}>
      {(status) =>
        status.RetentionHours > 0 ? (
          <Camera name={name} status={status} at={parameters.get("at") ?? ""} />
        ) : (
          <EmptyState title="This video stream keeps no media">
            <p>
              To watch it here, set <code>spec.retentionHours</code>, or call UpdateDataRetention.
            </p>
          </EmptyState>
        )
      }
    </ResourcePage>
  );
}

/** A time line of the past has fixed bounds, so that a click on it does not move it. */
function windowAround(millis: number | undefined, span: number): TimeWindow {
  return millis === undefined || millis > serverTime() - span
    ? { span }
    : { span, end: Math.ceil(millis / span) * span };
}

/** `at` is the start of a recording in RFC 3339, or empty for live video. */
function Camera({ name, status, at }: { name: string; status: VideoStatus; at: string }): VNode {
  const { isUtc } = useSession();
  const [seeks, setSeeks] = useState(0);
  // The number of seeks lets a second click play the same moment again.
  const position = useMemo(() => ({ millis: Date.parse(at) > 0 ? Date.parse(at) : undefined, seeks }), [at, seeks]);
  const [span, setSpan] = useState(600_000);
  const timeWindow = useMemo(() => windowAround(position.millis, span), [position, span]);
  const [played, setPlayed] = useState<{ position: object; millis: number }>();
  const onTime = useMemo(() => (millis: number) => setPlayed({ position, millis }), [position]);
  const millis = played?.position === position ? played.millis : (position.millis ?? serverTime());
  const [draft, setDraft] = useState<Draft>();
  const [chosen, setChosen] = useState<VideoEvent>();

  const streams = status.Outputs.filter((output) => output.Type === "stream").map((output) => output.Name);
  const recordings = useRecordings(name, timeWindow);
  const history = useEvents(name, streams, timeWindow);
  const events = history.data?.events ?? [];
  const seek = (time?: number, event?: VideoEvent): void => {
    setChosen(event);
    const wanted = time !== undefined && time > 0 && time < serverTime() ? new Date(time).toISOString() : "";
    if (wanted === at) setSeeks(seeks + 1);
    else location.replace(link(["video", name], { at: wanted }));
  };
  const shapes = status.Detectors.flatMap((detector) => [...detector.Zones, ...detector.Lines]);
  return (
    <div class="with-sidebar">
      <div class="stack">
        <section class="card flush viewer">
          <div class="frame">
            <Player name={name} position={position} hasControls={!draft} onTime={onTime}>
              {shapes.map((shape, index) => (
                <ShapeMark key={index} shape={shape} />
              ))}
              {boxesAt(events, millis).map((box, index) => (
                <BoxMark key={index} box={box} hasLabel />
              ))}
              {draft && <DrawingSurface key={draft.id} draft={draft} onChange={setDraft} />}
            </Player>
          </div>
          <TimeLine
            range={rangeOf(timeWindow)}
            recordings={recordings.data ?? []}
            events={events}
            millis={millis}
            onSeek={seek}
          />
          <ErrorNotice error={recordings.error} />
          <div class="toolbar">
            <div class="switch">
              <button type="button" aria-pressed={position.millis === undefined} onClick={() => seek()}>
                Live
              </button>
            </div>
            <form class="go-to" onSubmit={onSubmit((field) => seek(Date.parse(field("time") + (isUtc ? "Z" : ""))))}>
              <input type="datetime-local" name="time" aria-label="A time to watch" required />
              <button type="submit">Go</button>
            </form>
            <select
              aria-label="Length of the time line"
              value={span}
              onChange={(event) => setSpan(Number(event.currentTarget.value))}
            >
              {SPANS.map(([label, value]) => (
                <option key={value} value={value}>
                  {label}
                </option>
              ))}
            </select>
          </div>
        </section>
        <div class="title-row">
          <div class="actions">
            {status.Detectors.length > 0 &&
              (["zone", "line"] as const).map((type) => (
                <button key={type} type="button" onClick={() => setDraft({ id: performance.now(), type, points: [] })}>
                  Draw a {type}
                </button>
              ))}
          </div>
          <ClipForm name={name} millis={millis} eventMillis={chosen?.millis} />
        </div>
        {status.LeftOut.map((omission) => (
          <p key={omission} class="notice warning">
            The recording is not complete: {omission}
          </p>
        ))}
        {status.SkippedPictures > 0 && (
          <p class="notice warning">
            Pictures that a slow or failing model has skipped: {status.SkippedPictures}. The log has the reason.
          </p>
        )}
      </div>
      {draft ? (
        <DrawingPanel key={draft.id} camera={name} detectors={status.Detectors} draft={draft} onChange={setDraft} />
      ) : (
        <EventList
          name={name}
          query={history}
          hasStreams={streams.length > 0}
          current={chosen}
          onChoose={(event) => seek(event.millis - LEAD_MILLIS, event)}
        />
      )}
    </div>
  );
}
