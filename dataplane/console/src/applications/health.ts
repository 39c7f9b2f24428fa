import type { ApplicationStatus } from "../api/applications";
import { formatDuration } from "../ui/format";
import { type Health, inTransition } from "../ui/health";

const LAG_SECONDS_MAX = 60;

export function healthOfApplication({ Status, ErrorMessage: detail, Progress }: ApplicationStatus): Health {
  if (detail) return { tone: "bad", label: "Failing", problem: "The application reports an error.", detail };
  if (Status !== "RUNNING") return inTransition(Status === "READY" ? "STOPPED" : Status);
  if (Progress && Progress.BehindSeconds > LAG_SECONDS_MAX) {
    const problem = `The application is ${formatDuration(Progress.BehindSeconds)} behind its inputs.`;
    return { tone: "warning", label: "Behind", problem };
  }
  return { tone: "good", label: "Running" };
}
