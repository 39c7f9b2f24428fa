// SQL queries over streams.

import { ApiError, type Client, targetOf } from "./client";
import type { QueryInput, QueryMessage } from "./replies";
import { RESOURCES } from "./resources";

export interface QueryRequest {
  Query: string;
  Streams: string[];
  StartTimestamp?: number;
  /** A time in the future means the newest record. */
  EndTimestamp?: number;
  /** By the paths of members. */
  Types: Record<string, string>;
  Delimiter?: string;
  ExportFormat?: "CSV" | "JSON";
}

export function getStreamColumns(
  client: Client,
  Name: string,
  Delimiter: string | undefined,
  signal: AbortSignal,
): Promise<QueryInput> {
  return client.call(RESOURCES, "GetStreamColumns", { Name, Delimiter }, signal);
}

/** Returns after the message `End`. */
export async function* runQuery(
  client: Client,
  request: QueryRequest,
  signal: AbortSignal,
): AsyncGenerator<QueryMessage> {
  const response = await client.post(targetOf(RESOURCES, "RunQuery"), request, signal);
  const reader = response.body?.pipeThrough(new TextDecoderStream()).getReader();
  let rest = "";
  for (;;) {
    const piece = await reader?.read().catch(() => undefined);
    if (!piece || piece.done) throw new ApiError("NetworkError", "The connection has ended. Run the query again.");
    const lines = (rest + piece.value).split("\n");
    rest = lines.pop() ?? "";
    for (const line of lines) {
      const message: QueryMessage = JSON.parse(line);
      yield message;
      if ("End" in message) return;
    }
  }
}
