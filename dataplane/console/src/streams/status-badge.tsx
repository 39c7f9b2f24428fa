import type { VNode } from "preact";
import { formatConstant, formatCountOf } from "../ui/format";

export function StatusBadge({ status, failedShards = 0 }: { status: string; failedShards?: number }): VNode {
  if (status !== "ACTIVE") return <span class="badge">{formatConstant(status)}</span>;
  if (failedShards > 0) return <span class="badge bad">{formatCountOf(failedShards, "shard")} unavailable</span>;
  return <span class="badge good">Active</span>;
}
