import type { VNode } from "preact";
import { useState } from "preact/hooks";
import { serverTime } from "../api/client";
import { MediaApi } from "../api/video";
import { useSession } from "../frame/session";
import { download } from "../records/export";
import { formatDuration, formatSecond } from "../ui/format";
import { onSubmit } from "../ui/forms";
import { ErrorNotice } from "../ui/notices";
import { useLifetime } from "../ui/use-lifetime";

const SECONDS = [10, 30, 60, 120];

/** The clip has the time `millis` in its middle, as far as there is video after it. */
export function ClipForm({ name, millis }: { name: string; millis: number }): VNode {
  const { client, isUtc } = useSession();
  const signal = useLifetime();
  const [{ isLoading, error }, setState] = useState<{ isLoading?: boolean; error?: unknown }>({});
  const save = async (field: (name: string) => string): Promise<void> => {
    if (isLoading) return;
    setState({ isLoading: true });
    const length = Number(field("seconds")) * 1000;
    const end = Math.min(millis + length / 2, serverTime());
    try {
      const clip = await new MediaApi(client, name, signal).getClip({ start: end - length, end });
      download(`${name}-${formatSecond(end - length, isUtc).replace(/\D/g, "-")}.mp4`, [clip]);
      setState({});
    } catch (error) {
      setState({ error });
    }
  };
  return (
    <>
      <form class="actions" onSubmit={onSubmit(save)}>
        <select name="seconds" aria-label="Length of the clip">
          {SECONDS.map((seconds) => (
            <option key={seconds} value={seconds}>
              {formatDuration(seconds)}
            </option>
          ))}
        </select>
        <button type="submit" aria-disabled={isLoading}>
          Download a clip
        </button>
      </form>
      <ErrorNotice error={error} />
    </>
  );
}
