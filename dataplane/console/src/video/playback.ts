// Plays a session of HLS in a video element.

import type { ErrorData } from "hls.js";
import { hasCode } from "../api/client";
import type { MediaApi } from "../api/video";

/** No fragment is longer, so a session that begins this much earlier contains the wanted moment. */
const FRAGMENT_MILLIS_MAX = 20_000;
const RECORDING_MILLIS = 600_000;
/** The event `timeupdate` is too rare for boxes that follow objects. */
const TICK_MILLIS = 100;

export interface Playback {
  video: HTMLVideoElement;
  /** The Unix time in milliseconds at which a recording starts. Without it, the video is live. */
  start?: number;
  onTime: (millis: number) => void;
}

/** Plays until `signal` aborts, or until it fails. */
export async function play(media: MediaApi, { video, start, onTime }: Playback, signal: AbortSignal): Promise<void> {
  const range = start === undefined ? undefined : { start: start - FRAGMENT_MILLIS_MAX, end: start + RECORDING_MILLIS };
  const session = media.getPlaylistUrl(range).catch((error: unknown) => {
    if (!hasCode(error, "ResourceNotFoundException")) throw error;
    throw new Error(range ? "Nothing was recorded at this time." : "The camera sends no video at the moment.");
  });
  const [url, { default: Hls }] = await Promise.all([session, import("hls.js")]);
  if (signal.aborted) return;
  if (!Hls.isSupported()) throw new Error("This browser cannot play HLS. Download a clip instead.");
  // The content security policy allows no workers.
  const hls = new Hls({ enableWorker: false, backBufferLength: 30 });
  const listening = new AbortController();
  const seek = (millis: number): void => {
    const fragments = hls.latestLevelDetails?.fragments ?? [];
    const next = fragments.find((fragment) => millis < (fragment.endProgramDateTime ?? 0));
    if (next) video.currentTime = next.start + Math.max(0, millis - (next.programDateTime ?? millis)) / 1000;
  };
  if (start !== undefined) {
    video.addEventListener("loadedmetadata", () => seek(start), { once: true, signal: listening.signal });
  }
  const clock = setInterval(
    () => video.readyState > 1 && hls.playingDate && onTime(hls.playingDate.getTime()),
    TICK_MILLIS,
  );
  try {
    await new Promise<void>((resolve, reject) => {
      signal.addEventListener("abort", () => resolve(), { signal: listening.signal });
      hls.on(Hls.Events.ERROR, (_, failure) => failure.fatal && reject(explain(failure)));
      hls.loadSource(url);
      hls.attachMedia(video);
    });
  } finally {
    clearInterval(clock);
    listening.abort();
    hls.destroy();
  }
}

function explain({ details }: ErrorData): Error {
  return new Error(
    /codec/i.test(details)
      ? "This browser cannot decode the video. Download a clip, or set the camera to H.264."
      : `The video was interrupted (${details}).`,
  );
}
