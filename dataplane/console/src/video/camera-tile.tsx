import type { VNode } from "preact";
import { getVideoStatus } from "../api/video";
import { link } from "../frame/route";
import { HealthBadge } from "../ui/health";
import { Missing } from "../ui/resource-list";
import { REFRESH_MILLIS } from "../ui/use-query";
import { useResourceQuery } from "../ui/use-resource";
import { healthOfCamera, isLive } from "./health";
import { Picture } from "./picture";
import { Player } from "./player";

const PICTURE_REFRESH_MILLIS = 10_000;

/** Without `isPlaying`, it shows the newest key frame. */
export function CameraTile({ name, isPlaying }: { name: string; isPlaying: boolean }): VNode {
  const { data: status, error } = useResourceQuery(name, getVideoStatus, REFRESH_MILLIS);
  const last = status && status.RetentionHours > 0 ? status.LastFragment : undefined;
  return (
    <a class="card flush camera" href={link(["video", name])}>
      <div class="frame">
        {status && last && isPlaying && isLive(status) ? (
          <Player name={name} />
        ) : (
          status &&
          last && (
            <Picture
              name={name}
              millis={Math.round(last.ServerTimestamp * 1000)}
              heightPixels={270}
              refreshMillis={isLive(status) ? PICTURE_REFRESH_MILLIS : undefined}
            />
          )
        )}
      </div>
      <div class="title-row">
        <strong>{name}</strong>
        {status && !error ? <HealthBadge health={healthOfCamera(status)} /> : <Missing error={error} />}
      </div>
    </a>
  );
}
