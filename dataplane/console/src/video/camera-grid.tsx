import type { VNode } from "preact";
import { listCameras } from "../api/video";
import { link } from "../frame/route";
import { type ListedKind, ResourceList } from "../ui/resource-list";
import { CameraTile } from "./camera-tile";

/** More cameras show still pictures, which spares the network and the browser. */
const PLAYING_MAX = 4;

const CAMERAS: ListedKind<string> = {
  section: "video",
  plural: "video streams",
  list: listCameras,
  nameOf: String,
  pageSize: 12,
};

export function CameraGrid(): VNode {
  return (
    <ResourceList
      kind={CAMERAS}
      actions={
        <a class="button" href={link(["faces"])}>
          Faces
        </a>
      }
    >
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
