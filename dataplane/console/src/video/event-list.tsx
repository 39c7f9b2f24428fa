import type { VNode } from "preact";
import { useState } from "preact/hooks";
import { useSession } from "../frame/session";
import { formatSecond } from "../ui/format";
import { ErrorNotice, Loading } from "../ui/notices";
import { usePage } from "../ui/pages";
import { Switch } from "../ui/switch";
import type { Query } from "../ui/use-query";
import { Picture } from "./picture";
import type { Events } from "./use-history";

/** The video of an event starts this much before it. */
const LEAD_MILLIS = 2000;
/** The other events end something, and their pictures show nobody. */
const DETECTIONS = ["Appeared", "Entered", "Crossed"];

interface Props {
  name: string;
  query: Query<Events>;
  hasStreams: boolean;
  onSeek: (millis: number) => void;
}

export function EventList({ name, query: { data, error }, hasStreams, onSeek }: Props): VNode {
  const { isUtc } = useSession();
  const [chosen, choose] = useState<string>();
  const newestFirst = data?.events.toReversed() ?? [];
  const alerts = newestFirst.filter((event) => event.type === "alert");
  const shown = chosen ?? (alerts.length > 0 ? "Alerts" : "Detections");
  const page = usePage(shown === "Alerts" ? alerts : newestFirst.filter((event) => DETECTIONS.includes(event.type)), 6);
  return (
    <section class="card flush">
      <div class="toolbar title-row">
        <h2>Events</h2>
        <Switch choices={["Alerts", "Detections"]} chosen={shown} onChoose={choose} />
      </div>
      <ErrorNotice error={error ?? data?.error} />
      {!data && !error && <Loading />}
      {data?.isComplete === false && (
        <p class="muted">Some events of this time are not shown. Choose a shorter time.</p>
      )}
      {data && page.items.length === 0 && (
        <p class="muted">
          {hasStreams ? "No events in this period." : "Events appear here once a detector writes to a stream."}
        </p>
      )}
      <ul class="events">
        {page.items.map(({ id, millis, title, objects }) => (
          <li key={id}>
            <button type="button" onClick={() => onSeek(millis - LEAD_MILLIS)}>
              <span class="frame">
                <Picture name={name} millis={millis} heightPixels={144} boxes={objects.map((object) => object.box)} />
              </span>
              <span>
                <strong>{title}</strong>
                <span class="muted small">{formatSecond(millis, isUtc)}</span>
              </span>
            </button>
          </li>
        ))}
      </ul>
      {page.pager}
    </section>
  );
}
