import { useCallback } from "preact/hooks";
import type { Client } from "../api/client";
import { useSession } from "../frame/session";
import { type Query, useQuery } from "./use-query";

export type ListResources<Item = string> = (client: Client, signal: AbortSignal) => Promise<Item[]>;
export type LoadResource<Data> = (client: Client, name: string, signal: AbortSignal) => Promise<Data>;

/** Like `useQuery`, for an operation on the resource with this name. */
export function useResourceQuery<Data>(
  name: string,
  load: LoadResource<Data>,
  refreshMillis?: number,
  refreshMillisMax?: number,
): Query<Data> {
  const { client } = useSession();
  return useQuery(
    useCallback((signal: AbortSignal) => load(client, name, signal), [client, name, load]),
    refreshMillis,
    refreshMillisMax,
  );
}
