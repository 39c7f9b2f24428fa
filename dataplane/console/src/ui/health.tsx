import type { VNode } from "preact";
import { formatConstant } from "./format";

/** Refused records count as a problem for this time. */
export const REFUSAL_SECONDS = 600;

export interface Health {
  tone: "good" | "neutral" | "warning" | "bad";
  label: string;
  /** What is wrong in plain words, for the tones `warning` and `bad`. */
  problem?: string;
  /** The server's own message. */
  detail?: string;
}

/** For a resource that is starting, stopped or being deleted. */
export function inTransition(status: string): Health {
  return { tone: "neutral", label: formatConstant(status) };
}

export function HealthBadge({ health }: { health: Health }): VNode {
  return <span class={`badge ${health.tone}`}>{health.label}</span>;
}

export function HealthNotice({ health }: { health: Health }): VNode | null {
  if (!health.problem) return null;
  return (
    <div class={`notice ${health.tone}`} role="status">
      <strong>{health.problem}</strong>
      {health.detail && <code>{health.detail}</code>}
    </div>
  );
}
