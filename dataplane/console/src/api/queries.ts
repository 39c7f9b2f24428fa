// SQL queries over live streams. Values are texts, so numbers stay exact.

import { ApiError, type Client, targetOf } from "./client";
import { RESOURCES } from "./resources";

export interface Column {
  Name: string;
  Type: string;
}

export interface QueryInput {
  Stream: string;
  /** The delimiter of CSV, or `null` for JSON. */
  Delimiter: string | null;
  Columns: (Column & { Mapping: string | null })[];
}

export interface QueryStart {
  Inputs: QueryInput[];
  Columns: Column[];
  Plan: string;
  Warnings: string[];
}

export interface Row {
  /** `ROWTIME`. */
  Millis: number;
  Values: (string | null)[];
}

/** The counts are those since the last message. */
export interface QueryProgress {
  ReachedMillis: number;
  Records: number;
  Rows: number;
  Errors: number;
  LastError: string | null;
}

export interface QueryEnd {
  Message: string;
  Line?: number | null;
  Column?: number | null;
}

export type QueryMessage = { Start: QueryStart } | { Progress: QueryProgress; Rows: Row[] } | { End: QueryEnd };

export interface QueryRequest {
  Query: string;
  Streams: string[];
  StartTimestamp?: number;
}

export function getStreamColumns(client: Client, Name: string, signal: AbortSignal): Promise<QueryInput> {
  return client.call(RESOURCES, "GetStreamColumns", { Name }, signal);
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
