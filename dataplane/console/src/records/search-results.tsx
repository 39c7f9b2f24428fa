import type { VNode } from "preact";
import { useEffect, useMemo, useState } from "preact/hooks";
import { useSession } from "../frame/session";
import { formatCount, formatCountOf, formatSecond, shardNumber } from "../ui/format";
import { EmptyState, ErrorNotice } from "../ui/notices";
import { useStreamApi } from "../ui/use-stream";
import type { RecordQuery } from "./query";
import { RecordTable } from "./record-table";
import { RecordSearch } from "./search";

/** A search pauses after this number of new results. */
const STEP_RECORDS = 1000;

interface SearchRun {
  search: RecordSearch;
  isRunning: boolean;
  error: unknown;
  stop: () => void;
  resume: () => void;
}

function useSearch(name: string, query: RecordQuery): SearchRun {
  const stream = useStreamApi(name);
  const search = useMemo(() => new RecordSearch(stream, query), [stream, query]);
  const [wanted, setWanted] = useState(STEP_RECORDS);
  const [progress, setProgress] = useState<{ isBusy?: boolean; error?: unknown }>({});
  const { isBusy, error } = progress;
  const hasWork = !error && !search.isComplete && !search.isFull && search.found.length < wanted;
  // Each step ends with a new `progress`, which starts the next one. So two steps never overlap.
  useEffect(() => {
    if (!hasWork || progress.isBusy) return;
    setProgress({ isBusy: true });
    search.step(wanted).then(
      () => setProgress({}),
      (error: unknown) => setProgress({ error }),
    );
  }, [search, wanted, hasWork, progress]);
  const resume = (): void => {
    setWanted(search.found.length + STEP_RECORDS);
    setProgress({ isBusy });
  };
  return { search, isRunning: hasWork, error, stop: () => setWanted(0), resume };
}

export function SearchResults({ name, query }: { name: string; query: RecordQuery }): VNode {
  const { isUtc } = useSession();
  const { search, isRunning, error, stop, resume } = useSearch(name, query);
  const { found, isComplete, isFull, scan } = search;
  const {
    searchedRecords = 0,
    failedRecords = 0,
    lastError,
    reachedMillis,
    shards,
    completeShards,
  } = scan?.progress ?? {};
  const unavailable = scan?.unavailableShards ?? [];
  const isWhole = isComplete && unavailable.length === 0;
  const reached = reachedMillis
    ? `, up to ${formatSecond(reachedMillis, isUtc)}`
    : shards && !isComplete && `, in ${completeShards} of ${formatCountOf(shards, "shard")}`;
  return (
    <>
      <ErrorNotice error={error} />
      {unavailable.length > 0 && (
        <ErrorNotice
          title={`${formatCountOf(unavailable.length, "shard")} could not be searched to the end`}
          error={`Search again later. Unavailable: ${unavailable.slice(0, 10).map(shardNumber).join(", ")}`}
        />
      )}
      {failedRecords > 0 && (
        <p class="notice warning">
          <strong>{formatCountOf(failedRecords, "record")} could not be compared</strong>
          <code>{lastError}</code>
        </p>
      )}
      <RecordTable name={name} records={found}>
        <span class={isWhole ? "badge good" : "badge"} role="status">
          {isWhole ? "Complete" : isRunning ? "Searching" : "Incomplete"}
        </span>
        <span class="muted grow">
          Found {formatCount(found.length)} of {formatCountOf(searchedRecords, "record")}
          {reached || ""}. Oldest first.
          {isFull && !isComplete && " The limit of results is reached. Narrow the search, or choose a later start."}
        </span>
        {!isComplete && !isFull && (
          <button type="button" onClick={isRunning ? stop : resume}>
            {isRunning ? "Stop" : "Continue"}
          </button>
        )}
      </RecordTable>
      {isWhole && found.length === 0 && (
        <EmptyState title="No record matches">
          <p>The partition key must match exactly. Try an earlier start, or all shards.</p>
        </EmptyState>
      )}
    </>
  );
}
