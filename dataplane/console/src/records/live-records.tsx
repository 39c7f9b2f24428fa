import type { VNode } from "preact";
import { useEffect, useMemo, useState } from "preact/hooks";
import { hasCode } from "../api/client";
import { EmptyState, ErrorNotice, Loading } from "../ui/notices";
import { repeat } from "../ui/use-query";
import { useStreamApi } from "../ui/use-stream";
import type { RecordQuery } from "./query";
import { type FoundRecord, matchRecord, type ShardRecord, toUserRecords } from "./record";
import { RecordTable } from "./record-table";
import { StreamTail, TAIL_SHARDS_MAX } from "./stream-tail";

const SHOWN_RECORDS_MAX = 100;
const POLL_MILLIS = 1000;
/** The pause after a slow poll. */
const POLL_MILLIS_MAX = 5000;

interface Props {
  name: string;
  query: RecordQuery;
  onSearchAll: () => void;
}

/** Returns the newest matches, newest first. */
async function findNewest(records: ShardRecord[], query: RecordQuery): Promise<FoundRecord[]> {
  const found = [];
  for (const record of records.toReversed()) {
    for (const part of toUserRecords(record).reverse()) {
      const match = await matchRecord(part, query);
      if (match && found.push(match) === SHOWN_RECORDS_MAX) return found;
    }
  }
  return found;
}

export function LiveRecords({ name, query, onSearchAll }: Props): VNode {
  const stream = useStreamApi(name);
  const [records, setRecords] = useState<FoundRecord[]>();
  const [error, setError] = useState<unknown>();
  const [isPaused, setPaused] = useState(false);
  const tail = useMemo(() => new StreamTail(stream, query.shard), [stream, query.shard]);
  useEffect(() => {
    if (isPaused) return;
    const stop = new AbortController();
    const poll = async (): Promise<void> => {
      const failure = await tail.poll().catch((error: unknown) => error);
      // After a pause, the records stay in `tail` for the next poll.
      if (stop.signal.aborted) return;
      // The stream was deleted, and may have a successor of the same name.
      if (hasCode(failure, "ResourceNotFoundException", "InvalidArgumentException")) {
        tail.restart();
        setRecords([]);
      }
      const found = await findNewest(tail.take(), query);
      setError(failure);
      setRecords((shown = []) => [...found, ...shown].sort((a, b) => b.millis - a.millis).slice(0, SHOWN_RECORDS_MAX));
    };
    repeat(poll, POLL_MILLIS, stop.signal, POLL_MILLIS_MAX);
    return () => stop.abort();
  }, [tail, query, isPaused]);

  if (!records) return <Loading />;
  const isFiltered = Boolean(query.key || query.text);
  const notes = [
    tail.hasSkippedRecords && "This is a sample: records arrive faster than this view reads them.",
    tail.hasLargeRecords && "The records are large, so only the newest few were read.",
    tail.hasSkippedShards && `Only the ${TAIL_SHARDS_MAX} busiest shards are shown.`,
    isFiltered && "Only recent records are searched.",
  ].filter(Boolean);
  return (
    <>
      <ErrorNotice error={error} />
      <RecordTable name={name} records={records} onOpen={() => setPaused(true)}>
        <span class={isPaused || error ? "badge" : "badge good"}>
          {isPaused ? "Paused" : error ? "Retrying" : "Live"}
        </span>
        <span class="muted grow" role="status">
          Newest first. {notes.join(" ")}
        </span>
        {notes.length > 0 && (
          <button type="button" onClick={onSearchAll}>
            Search all records
          </button>
        )}
        <button type="button" onClick={() => setPaused(!isPaused)}>
          {isPaused ? "Resume" : "Pause"}
        </button>
      </RecordTable>
      {records.length === 0 && !error && (
        <EmptyState title={isFiltered ? "No recent record matches" : "There are no records yet"}>
          <p>New records appear here as they arrive. To try it, choose “Put a record”.</p>
        </EmptyState>
      )}
    </>
  );
}
