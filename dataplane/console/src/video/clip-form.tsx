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

interface Props {
  name: string;
  /** The time of the picture that is shown. */
  millis: number;
  /** The time of the event that the user has chosen. */
  eventMillis?: number;
}

/** The clip has one of the two times in its middle, as far as there is video after it. */
export function ClipForm({ name, millis, eventMillis }: Props): VNode {
  const { client, isUtc } = useSession();
  const signal = useLifetime();
  const [{ isLoading, error }, setState] = useState<{ isLoading?: boolean; error?: unknown }>({});
  const save = async (field: (name: string) => string): Promise<void> => {
    if (isLoading) return;
    setState({ isLoading: true });
    const length = Number(field("seconds")) * 1000;
    const middle = eventMillis !== undefined && field("around") === "event" ? eventMillis : millis;
    const end = Math.min(middle + length / 2, serverTime());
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
        {eventMillis !== undefined && (
          <select key={eventMillis} name="around" aria-label="Middle of the clip">
            <option value="event">around the event</option>
            <option value="picture">around this picture</option>
          </select>
        )}
        <button type="submit" aria-disabled={isLoading}>
          Download a clip
        </button>
      </form>
      <ErrorNotice error={error} />
    </>
  );
}
