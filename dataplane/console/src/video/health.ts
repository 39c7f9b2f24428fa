import type { VideoStatus } from "../api/replies";
import { formatDuration, formatRate } from "../ui/format";
import type { Health } from "../ui/health";

/** A live session needs a fragment of this age. */
const LIVE_SECONDS = 30;
const LAG_SECONDS_MAX = 60;

function secondsWithoutMedia({ LastFragment: last, Timestamp }: VideoStatus): number {
  return last ? Timestamp - last.ServerTimestamp - last.Milliseconds / 1000 : Infinity;
}

export function isLive(status: VideoStatus): boolean {
  return secondsWithoutMedia(status) < LIVE_SECONDS;
}

/** The bit rate of the last fragment, while the camera is live. */
export function bitRateOf(status: VideoStatus): string | undefined {
  if (!status.LastFragment || !isLive(status)) return undefined;
  const kilobits = (8 * status.LastFragment.Bytes) / Math.max(1, status.LastFragment.Milliseconds);
  return kilobits < 1000 ? `${Math.round(kilobits)} kbit/s` : `${formatRate(kilobits / 1000)} Mbit/s`;
}

export function healthOfCamera(status: VideoStatus): Health {
  const { ErrorMessage: detail, BehindSeconds } = status;
  if (detail) {
    const problem = isLive(status) ? "The analysis of the video is delayed." : "No video is recorded.";
    return { tone: "bad", label: "Failing", problem, detail };
  }
  if (!status.LastFragment) return { tone: "neutral", label: "No media" };
  // Some producers send only when something happens, so this is no problem.
  if (!isLive(status)) return { tone: "neutral", label: `Idle for ${formatDuration(secondsWithoutMedia(status))}` };
  if (BehindSeconds > LAG_SECONDS_MAX) {
    return { tone: "warning", label: "Behind", problem: `The analysis is ${formatDuration(BehindSeconds)} behind.` };
  }
  return { tone: "good", label: "Live" };
}
