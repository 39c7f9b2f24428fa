import type { ApplicationStatus } from "../api/replies";
import { formatCountOf, formatDuration } from "../ui/format";
import { type Health, inTransition, REFUSAL_SECONDS } from "../ui/health";

const LAG_SECONDS_MAX = 60;

export function healthOfApplication({ Status, ErrorMessage: detail, Progress, Timestamp }: ApplicationStatus): Health {
  if (detail) return { tone: "bad", label: "Failing", problem: "The application reports an error.", detail };
  if (Status !== "RUNNING") return inTransition(Status === "READY" ? "STOPPED" : Status);
  if (Progress?.LastRefusalTime && Timestamp - Date.parse(Progress.LastRefusalTime) / 1000 < REFUSAL_SECONDS) {
    const problem = `The results lack ${formatCountOf(Progress.Refused, "refused record")}.`;
    return { tone: "warning", label: "Refusing records", problem, detail: Progress.LastRefusal ?? undefined };
  }
  if (Progress && Progress.BehindSeconds > LAG_SECONDS_MAX) {
    const problem = `The application is ${formatDuration(Progress.BehindSeconds)} behind its inputs.`;
    return { tone: "warning", label: "Behind", problem };
  }
  return { tone: "good", label: "Running" };
}
