// Runs a query, and keeps its newest rows, or the first ones of a query that ends or updates a table.

import { useEffect, useState } from "preact/hooks";
import { type QueryRequest, runQuery } from "../api/queries";
import type { QueryEnd, QueryMessage, QueryRow, QueryStart } from "../api/replies";
import { useSession } from "../frame/session";

const ROWS_MAX = 5000;
const CHARACTERS_MAX = 16 << 20;

export interface Run {
  request: QueryRequest;
  isRunning: boolean;
  start?: QueryStart;
  /** Oldest first. */
  rows: QueryRow[];
  /** Includes the rows that are no longer kept. */
  rowCount: number;
  records: number;
  errors: number;
  lastError?: string;
  reachedMillis?: number;
  end?: QueryEnd;
  error?: unknown;
}

function newest(rows: QueryRow[]): QueryRow[] {
  let characters = 0;
  const dropped = rows.findLastIndex(({ Values }, at) => {
    for (const value of Values) characters += value?.length ?? 0;
    return rows.length - at > ROWS_MAX || characters > CHARACTERS_MAX;
  });
  return rows.slice(dropped + 1);
}

function withMessage(run: Run, message: QueryMessage): Run {
  if ("Start" in message) return { ...run, start: message.Start };
  if ("End" in message) return { ...run, end: message.End, isRunning: false };
  if ("Text" in message) return run;
  if ("Table" in message) return { ...run, rows: message.Table, rowCount: message.RowCount };
  const { Rows, Records, Errors, LastError, ReachedMillis } = message.Progress;
  // The rows that are kept have no gaps.
  const before = Rows > message.Rows.length && run.request.EndTimestamp === undefined ? [] : run.rows;
  return {
    ...run,
    rows: Rows > 0 ? newest([...before, ...message.Rows]) : run.rows,
    rowCount: run.rowCount + Rows,
    records: run.records + Records,
    errors: run.errors + Errors,
    lastError: LastError ?? run.lastError,
    reachedMillis: ReachedMillis,
  };
}

/** Each new request starts a run. Without one, the last run stops and stays visible. */
export function useRun(request?: QueryRequest): Run | undefined {
  const { client } = useSession();
  const [run, setRun] = useState<Run>();
  useEffect(() => {
    if (!request) return;
    const stop = new AbortController();
    const update = (change: (run: Run) => Run): void => setRun((run) => (run?.request === request ? change(run) : run));
    const read = async (): Promise<void> => {
      for await (const message of runQuery(client, request, stop.signal)) update((run) => withMessage(run, message));
    };
    setRun({ request, isRunning: true, rows: [], rowCount: 0, records: 0, errors: 0 });
    read().catch((error: unknown) =>
      update((run) => ({ ...run, isRunning: false, error: stop.signal.aborted ? undefined : error })),
    );
    return () => stop.abort();
  }, [client, request]);
  return run;
}
