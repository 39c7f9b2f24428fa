import { useCallback, useEffect, useMemo } from "preact/hooks";
import { StreamApi } from "../api/streams";
import { useSession } from "../frame/session";
import { type Query, useQuery } from "./use-query";

export const REFRESH_MILLIS = 3000;

/** Like `useQuery`, for the operations on a stream. */
export function useStreamQuery<Data>(
  name: string,
  load: (stream: StreamApi) => Promise<Data>,
  refreshMillis?: number,
): Query<Data> {
  const { client } = useSession();
  const loadStream = useCallback(
    (signal: AbortSignal) => load(new StreamApi(client, name, signal)),
    [client, name, load],
  );
  return useQuery(loadStream, refreshMillis);
}

/** The operations on a stream. They are aborted when the component disappears. */
export function useStreamApi(name: string): StreamApi {
  const { client } = useSession();
  const [stream, lifetime] = useMemo(() => {
    const lifetime = new AbortController();
    return [new StreamApi(client, name, lifetime.signal), lifetime];
  }, [client, name]);
  useEffect(() => () => lifetime.abort(), [lifetime]);
  return stream;
}
