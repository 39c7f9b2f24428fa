import type { VNode } from "preact";
import { useCallback, useRef, useState } from "preact/hooks";
import { MediaApi } from "../api/video";
import { type LoadResource, useResourceQuery } from "../ui/use-resource";
import type { Box } from "./events";
import { BoxMark } from "./overlay";

/** The server decodes video for each picture, so a page asks for one at a time. */
let lastRequest: Promise<unknown> = Promise.resolve();

interface Props {
  name: string;
  /** The time of the picture. A refresh takes the latest value. */
  millis: number;
  heightPixels: number;
  refreshMillis?: number;
  boxes?: Box[];
}

export function Picture({ name, millis, heightPixels, refreshMillis, boxes = [] }: Props): VNode {
  const time = useRef(millis);
  time.current = millis;
  const load = useCallback<LoadResource<string | null>>(
    async (...media) => {
      const picture = lastRequest.then(() => new MediaApi(...media).getPicture(time.current, heightPixels));
      lastRequest = picture.catch(() => {});
      return (await picture) ?? null;
    },
    [heightPixels],
  );
  const { data: url, error } = useResourceQuery(name, load, refreshMillis);
  const [ratio, setRatio] = useState(16 / 9);
  return (
    <span class="screen" style={{ "--ratio": ratio }}>
      {url && (
        <>
          <img src={url} alt="" onLoad={({ currentTarget: it }) => setRatio(it.naturalWidth / it.naturalHeight)} />
          {boxes.map((box, at) => (
            <BoxMark key={at} box={box} />
          ))}
        </>
      )}
      {!url && (url === null || error !== undefined) && (
        <span title={error instanceof Error ? error.message : undefined}>No picture</span>
      )}
    </span>
  );
}
