import { useCallback, useMemo } from "preact/hooks";
import { listStreams, StreamApi } from "../api/streams";
import { useSession } from "../frame/session";
import { useLifetime } from "./use-lifetime";
import { type Query, useQuery } from "./use-query";
import { type LoadResource, useResourceQuery } from "./use-resource";

/** Like `useQuery`, for the operations on a stream. */
export function useStreamQuery<Data>(
  name: string,
  load: (stream: StreamApi) => Promise<Data>,
  refreshMillis?: number,
): Query<Data> {
  const loadStream = useCallback<LoadResource<Data>>((...stream) => load(new StreamApi(...stream)), [load]);
  return useResourceQuery(name, loadStream, refreshMillis);
}

/** The operations on a stream. They are aborted when the component disappears. */
export function useStreamApi(name: string): StreamApi {
  const { client } = useSession();
  const signal = useLifetime();
  return useMemo(() => new StreamApi(client, name, signal), [client, name, signal]);
}

/** `undefined` while the list loads, and for a key that may not list streams. */
export function useStreamNames(): string[] | undefined {
  const { client } = useSession();
  const list = useCallback(
    async (signal: AbortSignal) => (await listStreams(client, signal)).map((it) => it.StreamName),
    [client],
  );
  return useQuery(list).data;
}
