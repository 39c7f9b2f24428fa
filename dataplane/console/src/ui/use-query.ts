// Loads data for a view, and keeps it current.

import { useEffect, useState } from "preact/hooks";
import { hasCode } from "../api/client";

export const REFRESH_MILLIS = 3000;
/** A query that takes long also burdens the server, so it pauses for this multiple of its duration. */
const PAUSE_FACTOR = 20;
const PAUSE_MILLIS_MAX = 300_000;

export interface Query<Data> {
  /** The last result. It stays while a refresh fails. */
  data?: Data;
  error?: unknown;
}

type Load<Data> = (signal: AbortSignal) => Promise<Data>;

/** Calls `load` when it changes, and then every `refreshMillis` while the page is visible. */
export function useQuery<Data>(load: Load<Data>, refreshMillis?: number, refreshMillisMax?: number): Query<Data> {
  const [state, setState] = useState<Query<Data> & { load?: Load<Data> }>({});
  useEffect(() => {
    const stop = new AbortController();
    const run = async (): Promise<void> => {
      try {
        const data = await load(stop.signal);
        if (!stop.signal.aborted) setState({ load, data });
      } catch (error) {
        if (stop.signal.aborted) return;
        const isGone = hasCode(error, "AccessDeniedException", "ResourceNotFoundException");
        setState((last) => ({ load, error, data: last.load === load && !isGone ? last.data : undefined }));
      }
    };
    if (refreshMillis === undefined) run();
    else repeat(run, refreshMillis, stop.signal, refreshMillisMax);
    return () => stop.abort();
  }, [load, refreshMillis, refreshMillisMax]);
  return state.load === load ? state : {};
}

/** Runs `task`, which must not fail, until `signal` aborts. */
export async function repeat(
  task: () => Promise<void>,
  pauseMillis: number,
  signal: AbortSignal,
  pauseMillisMax = PAUSE_MILLIS_MAX,
): Promise<void> {
  let lastMillis = 0;
  while (!signal.aborted) {
    const started = performance.now();
    await task();
    const millis = performance.now() - started;
    // One slow run says little about the server: the browser may have been busy.
    const pause = Math.max(pauseMillis, Math.min(Math.min(millis, lastMillis) * PAUSE_FACTOR, pauseMillisMax));
    lastMillis = millis;
    await new Promise((resolve) => setTimeout(resolve, pause));
    if (document.hidden) {
      await new Promise((resolve) => document.addEventListener("visibilitychange", resolve, { once: true }));
    }
  }
}
