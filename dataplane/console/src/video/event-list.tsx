import type { VNode } from "preact";
import { useState } from "preact/hooks";
import { useSession } from "../frame/session";
import { formatSecond } from "../ui/format";
import { ErrorNotice, Loading } from "../ui/notices";
import { usePage } from "../ui/pages";
import { Switch } from "../ui/switch";
import type { Query } from "../ui/use-query";
import type { VideoEvent } from "./events";
import { Picture } from "./picture";
import type { Events } from "./use-history";

/** The other events end something, and their pictures show nobody. */
const DETECTIONS = ["Appeared", "Entered", "Crossed"];

interface Props {
  name: string;
  query: Query<Events>;
  hasStreams: boolean;
  /** The event whose video is playing. */
  current?: VideoEvent;
  onChoose: (event: VideoEvent) => void;
}

export function EventList({ name, query: { data, error }, hasStreams, current, onChoose }: Props): VNode {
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
        {page.items.map((event) => (
          <li key={event.id}>
            <button type="button" aria-current={event.id === current?.id} onClick={() => onChoose(event)}>
              <span class="frame">
                <Picture
                  name={name}
                  millis={event.millis}
                  heightPixels={144}
                  boxes={event.objects.map((object) => object.box)}
                />
              </span>
              <span>
                <strong>{event.title}</strong>
                <span class="muted small">{formatSecond(event.millis, isUtc)}</span>
              </span>
            </button>
          </li>
        ))}
      </ul>
      {page.pager}
    </section>
  );
}
