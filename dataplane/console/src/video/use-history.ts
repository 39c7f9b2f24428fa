// Loads what a time line shows: recordings and events.

import { useCallback, useMemo } from "preact/hooks";
import { serverTime } from "../api/client";
import { MediaApi, type TimeRange } from "../api/video";
import { type Query, REFRESH_MILLIS } from "../ui/use-query";
import { type LoadResource, useResourceQuery } from "../ui/use-resource";
import { EventLog } from "./event-log";
import type { VideoEvent } from "./events";

/** No fragment is longer, so a shorter period could look like a gap. */
const PERIOD_MILLIS_MIN = 20_000;
const PERIODS_MAX = 180;
const RECORDINGS_REFRESH_MILLIS = 10_000;
/** Live video is a few seconds behind, and its boxes have to be there first. */
const EVENTS_REFRESH_MILLIS = REFRESH_MILLIS / 2;
const EVENTS_REFRESH_MILLIS_MAX = 5000;

/** In milliseconds. Without an end, it follows the clock. */
export interface TimeWindow {
  span: number;
  end?: number;
}

export interface Events {
  /** In the order of time. */
  events: VideoEvent[];
  isComplete: boolean;
  /** A stream cannot be read. The events of the others are there. */
  error?: unknown;
}

export function rangeOf({ span, end = serverTime() }: TimeWindow): TimeRange {
  return { start: end - span, end };
}

/** Joins consecutive periods with fragments. `counts` end at `end`. */
export function toRecordings(counts: number[], end: number, period: number): TimeRange[] {
  const recordings: TimeRange[] = [];
  counts.forEach((count, at) => {
    const [start, last] = [end - (counts.length - at) * period, recordings.at(-1)];
    if (count > 0 && last?.end === start) last.end += period;
    else if (count > 0) recordings.push({ start, end: start + period });
  });
  return recordings;
}

export function useRecordings(name: string, { span, end }: TimeWindow): Query<TimeRange[]> {
  const load = useCallback<LoadResource<TimeRange[]>>(
    async (...media) => {
      const period = Math.max(PERIOD_MILLIS_MIN, span / PERIODS_MAX);
      // With aligned periods, recordings keep their bounds from one refresh to the next.
      const last = Math.ceil(rangeOf({ span, end }).end / period) * period;
      const counts = await new MediaApi(...media).countFragments(last, period / 1000, span / period + 1);
      return toRecordings(counts, last, period);
    },
    [span, end],
  );
  return useResourceQuery(name, load, RECORDINGS_REFRESH_MILLIS);
}

export function useEvents(name: string, streams: string[], { span, end }: TimeWindow): Query<Events> {
  const names = streams.join();
  const load = useMemo((): LoadResource<Events> => {
    const logs = (names ? names.split(",") : []).map((stream) => new EventLog(stream, name));
    return async (client, _, signal) => {
      const range = rangeOf({ span, end });
      let error: unknown;
      for (const log of logs) await log.update(client, range, signal).catch((failure: unknown) => (error = failure));
      const events = logs.flatMap((log) => log.events).filter((event) => event.millis <= (end ?? Infinity));
      return {
        error,
        events: events.sort((a, b) => a.millis - b.millis),
        isComplete: logs.every((log) => log.isComplete),
      };
    };
  }, [name, names, span, end]);
  return useResourceQuery(name, load, EVENTS_REFRESH_MILLIS, EVENTS_REFRESH_MILLIS_MAX);
}
