import type { VNode } from "preact";
import { listCameras } from "../api/video";
import { type ListedKind, ResourceList } from "../ui/resource-list";
import { CameraTile } from "./camera-tile";

/** More cameras show still pictures, which spares the network and the browser. */
const PLAYING_MAX = 4;

const CAMERAS: ListedKind<string> = {
  section: "video",
  nouns: ["video stream", "video streams"],
  list: listCameras,
  nameOf: String,
  pageSize: 12,
  example: {
    name: "gate",
    manifest: `apiVersion: leat.dev/v1alpha1
kind: VideoStream
metadata: {name: gate}
spec:
  retentionHours: 24
  ingest: {rtsp: {url: "rtsp://camera.example/stream"}}`,
  },
};

export function CameraGrid(): VNode {
  return (
    <ResourceList kind={CAMERAS}>
      {(names, pager) => (
        <>
          <div class="cameras">
            {names.map((name) => (
              <CameraTile key={name} name={name} isPlaying={names.length <= PLAYING_MAX} />
            ))}
          </div>
          {pager}
        </>
      )}
    </ResourceList>
  );
}
