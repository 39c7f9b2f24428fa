import type { ComponentChildren, VNode } from "preact";
import { useEffect, useRef, useState } from "preact/hooks";
import { MediaApi } from "../api/video";
import { useSession } from "../frame/session";
import { play } from "./playback";

const RETRY_MILLIS = 3000;

interface Props {
  name: string;
  /** Each new object starts a session: a recording from this time, or else live video. */
  position?: { millis?: number };
  hasControls?: boolean;
  onTime?: (millis: number) => void;
  /** Drawn over the picture. */
  children?: ComponentChildren;
}

export function Player({ name, position, hasControls, onTime, children }: Props): VNode {
  const { client } = useSession();
  const element = useRef<HTMLVideoElement>(null);
  const [error, setError] = useState<Error>();
  const [ratio, setRatio] = useState(16 / 9);
  const isPaused = useIsHidden() && position?.millis === undefined;
  useEffect(() => {
    const video = element.current;
    if (!video || isPaused) return;
    const stop = new AbortController();
    const playback = { video, start: position?.millis, onTime: onTime ?? (() => {}) };
    const run = async (): Promise<void> => {
      setError(undefined);
      // A live session also fails when it expires, or when the camera pauses.
      do {
        await play(new MediaApi(client, name, stop.signal), playback, stop.signal).catch(
          (failure: Error) => stop.signal.aborted || setError(failure),
        );
        await new Promise((resolve) => setTimeout(resolve, RETRY_MILLIS));
      } while (!stop.signal.aborted && playback.start === undefined);
    };
    run();
    return () => stop.abort();
  }, [client, name, position, onTime, isPaused]);
  return (
    <div class="screen" style={{ "--ratio": ratio }}>
      <video
        ref={element}
        aria-label={`The video of ${name}`}
        autoPlay
        muted
        playsInline
        controls={hasControls && !error}
        onLoadedData={({ currentTarget: { videoWidth, videoHeight } }) => {
          setError(undefined);
          if (videoHeight > 0) setRatio(videoWidth / videoHeight);
        }}
      />
      {error && <p role="alert">{error.message}</p>}
      {children}
    </div>
  );
}

function useIsHidden(): boolean {
  const [isHidden, setHidden] = useState(document.hidden);
  useEffect(() => {
    const update = (): void => setHidden(document.hidden);
    document.addEventListener("visibilitychange", update);
    return () => document.removeEventListener("visibilitychange", update);
  }, []);
  return isHidden;
}
