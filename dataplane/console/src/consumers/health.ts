import type { ConsumerLag, Lag } from "../api/replies";
import { sum } from "../streams/load";
import { formatCountOf, formatDuration } from "../ui/format";
import type { Health } from "../ui/health";

/** Many applications store a checkpoint only once a minute. */
const LAG_SECONDS_MAX = 300;

export function totalLag({ Streams }: ConsumerLag): Lag | undefined {
  const lags = Streams.flatMap((stream) => stream.Lag ?? []);
  if (lags.length === 0) return undefined;
  return {
    Seconds: Math.max(...lags.map((lag) => lag.Seconds)),
    Records: sum(lags.map((lag) => lag.Records)),
    ExpiredRecords: sum(lags.map((lag) => lag.ExpiredRecords)),
  };
}

export function healthOfConsumer(status: ConsumerLag): Health {
  const lag = totalLag(status);
  if (!lag) return { tone: "neutral", label: "Lag unknown" };
  if (lag.ExpiredRecords > 0) {
    return {
      tone: "bad",
      label: "Losing records",
      problem: `${formatCountOf(lag.ExpiredRecords, "record")} expired unread.`,
    };
  }
  if (lag.Seconds > LAG_SECONDS_MAX) {
    return {
      tone: "warning",
      label: "Behind",
      problem: `The oldest unread record has waited for ${formatDuration(lag.Seconds)}.`,
    };
  }
  const isIncomplete = [status, ...status.Streams].some((part) => part.ErrorMessage);
  return isIncomplete ? { tone: "neutral", label: "Lag incomplete" } : { tone: "good", label: "On time" };
}
