import { formatCountOf } from "../ui/format";
import { type Health, inTransition } from "../ui/health";

/** `errors` has a message for each shard that could not be counted. */
export function healthOfStream(status: string, errors: string[] = []): Health {
  if (status !== "ACTIVE") return inTransition(status);
  if (errors.length === 0) return { tone: "good", label: "Active" };
  const shards = formatCountOf(errors.length, "shard");
  return { tone: "bad", label: `${shards} unavailable`, problem: `${shards} cannot be read.`, detail: errors[0] };
}
