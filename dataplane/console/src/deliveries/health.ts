import type { DeliveryStatus } from "../api/replies";
import { formatCountOf, formatDuration } from "../ui/format";
import { type Health, inTransition, REFUSAL_SECONDS } from "../ui/health";
import { explainFailure, explainRefusal } from "./explain";

/** A delivery is behind if a record waits this much longer than the interval of its batches. */
const DELAY_SECONDS_MAX = 60;

/** The age of the oldest record that is not delivered, in seconds. */
export function lagOfDelivery({ Timestamp, Progress }: DeliveryStatus): number {
  return Math.max(0, Timestamp - (Progress.OldestTimestamp ?? Timestamp));
}

export function healthOfDelivery(status: DeliveryStatus): Health {
  const { ErrorMessage: detail, Progress, Refusals, Timestamp } = status;
  if (detail) return { tone: "bad", label: "Failing", problem: explainFailure(detail), detail };
  if (status.Status !== "ACTIVE") return inTransition(status.Status);
  if (Progress.UnavailableShards > 0) {
    const problem = `${formatCountOf(Progress.UnavailableShards, "shard")} of the source cannot be read.`;
    return { tone: "bad", label: "Source unavailable", problem };
  }
  const refused = Refusals.find((refusals) => Timestamp - refusals.LastTimestamp < REFUSAL_SECONDS);
  const why = refused && explainRefusal(refused.Code);
  if (why && !status.Backup) {
    return { tone: "bad", label: "Losing records", problem: `Records were lost, because there is no backup. ${why}.` };
  }
  const lag = lagOfDelivery(status);
  if (lag > status.BufferSeconds + DELAY_SECONDS_MAX) {
    const problem = `The oldest record has waited for ${formatDuration(lag)}. The destination reports no error.`;
    return { tone: "warning", label: "Behind", problem };
  }
  if (why) return { tone: "warning", label: "Refusing records", problem: `Records went to the backup. ${why}.` };
  return { tone: "good", label: "Active" };
}
