import type { VNode } from "preact";
import { useCallback, useState } from "preact/hooks";
import { type Client, serverTime } from "../api/client";
import { getStreamColumns, type QueryRequest } from "../api/queries";
import type { QueryInput } from "../api/replies";
import { link } from "../frame/route";
import { useSession } from "../frame/session";
import { ErrorNotice, Loading } from "../ui/notices";
import type { Query } from "../ui/use-query";
import { useResourceQuery } from "../ui/use-resource";
import { useStreamNames } from "../ui/use-stream";
import { useTitle } from "../ui/use-title";
import { Results } from "./results";
import { examplesOf, streamInSql, streamsOf } from "./sql";
import { SqlEditor } from "./sql-editor";
import { type Draft, useDraft } from "./use-draft";
import { useRun } from "./use-run";

/** In minutes before now. */
const STARTS: [string, number][] = [
  ["Now", 0],
  ["15 minutes ago", 15],
  ["1 hour ago", 60],
  ["24 hours ago", 24 * 60],
  ["The oldest record", Infinity],
];

const TYPES = [
  "VARCHAR",
  "DOUBLE",
  "BIGINT",
  "DECIMAL(38,0)",
  "DECIMAL(38,2)",
  "DECIMAL(38,9)",
  "BOOLEAN",
  "DATE",
  "TIMESTAMP",
];

const FORMATS: [string, string][] = [
  ["The format that fits", ""],
  ["Lines of text", "\n"],
  ["CSV with commas", ","],
  ["CSV with semicolons", ";"],
  ["CSV with tabs", "\t"],
  ["CSV with |", "|"],
];

/** The address has the last query that was run. Opening it runs nothing. */
export function QueryPage({ parameters }: { parameters: URLSearchParams }): VNode {
  useTitle("Query");
  const { isUtc } = useSession();
  const streams = useStreamNames();
  const [{ stream, text, minutes, end, endTime, types, delimiter }, edit] = useDraft(parameters);
  const loadColumns = useCallback(
    async (client: Client, name: string, signal: AbortSignal) =>
      name ? getStreamColumns(client, name, delimiter, signal) : undefined,
    [delimiter],
  );
  const columns = useResourceQuery(stream, loadColumns);
  const [request, setRequest] = useState<QueryRequest>();
  const [inputError, setInputError] = useState<string>();
  const run = useRun(request);
  const start = (sql: string): void => {
    const Streams = streamsOf(sql, streams && [...streams, stream]);
    const now = serverTime() / 1000;
    // From a whole minute on, the first windows are complete.
    const StartTimestamp = minutes ? Math.max(0, 60 * (Math.floor(now / 60) - minutes)) : now;
    const EndTimestamp = {
      never: undefined,
      newest: now + 3600,
      time: Date.parse(endTime + (isUtc ? "Z" : "")) / 1000,
    }[end];
    const [Types, Delimiter] = Streams.includes(stream) ? [types, delimiter] : [{}];
    let error = Streams.length > 0 ? undefined : "Write the name of an existing stream after FROM.";
    if (Number.isNaN(EndTimestamp)) error = "Choose the time at which the query ends.";
    setInputError(error);
    setRequest(error ? undefined : { Query: sql, Streams, StartTimestamp, EndTimestamp, Types, Delimiter });
    history.replaceState(history.state, "", link(["query"], { stream, sql }));
    edit({ text: sql });
  };
  const completions = (): { label: string; detail: string }[] => [
    ...(streams ?? []).map((name) => ({ label: streamInSql(name), detail: "stream" })),
    ...(columns.data?.Columns ?? []).map(({ Sql, Type }) => ({ label: Sql, detail: Type })),
  ];
  const isRefused = run?.end && !run.start;
  return (
    <>
      <h1>Query</h1>
      <div class="with-sidebar">
        <div class="stack">
          <section class="card">
            <SqlEditor
              text={text}
              error={run?.end}
              completions={completions}
              onChange={(text) => edit({ text })}
              onRun={() => start(text)}
            />
            <ErrorNotice error={inputError ?? run?.error} />
            {!inputError && !run?.end?.IsComplete && (
              <ErrorNotice
                error={run?.end?.Message}
                title={isRefused ? "The query is not valid" : "The query has ended"}
              />
            )}
            <div class="actions">
              <label class="check">
                From
                <select value={minutes} onChange={(event) => edit({ minutes: Number(event.currentTarget.value) })}>
                  {STARTS.map(([label, value]) => (
                    <option key={value} value={value}>
                      {label}
                    </option>
                  ))}
                </select>
              </label>
              <label class="check">
                Until
                <select value={end} onChange={(event) => edit({ end: event.currentTarget.value as Draft["end"] })}>
                  <option value="never">You stop it</option>
                  <option value="newest">The newest record</option>
                  <option value="time">A time</option>
                </select>
              </label>
              {end === "time" && (
                <input
                  type="datetime-local"
                  aria-label="End of the query"
                  value={endTime}
                  onInput={(event) => edit({ endTime: event.currentTarget.value })}
                />
              )}
              <span class="grow" />
              {run?.isRunning && (
                <button type="button" onClick={() => setRequest(undefined)}>
                  Stop
                </button>
              )}
              <button type="button" class="primary" title="Ctrl+Enter" onClick={() => start(text)}>
                Run
              </button>
            </div>
          </section>
          {run?.start ? <Results run={run} start={run.start} /> : run?.isRunning && <Loading />}
        </div>
        <StreamCard
          streams={streams}
          stream={stream}
          columns={columns}
          types={types}
          delimiter={delimiter}
          onEdit={edit}
          onRun={start}
        />
      </div>
    </>
  );
}

interface StreamProps {
  streams?: string[];
  stream: string;
  columns: Query<QueryInput | undefined>;
  types: Draft["types"];
  delimiter?: string;
  onEdit: (change: Partial<Draft>) => void;
  onRun: (sql: string) => void;
}

function StreamCard({
  streams = [],
  stream,
  columns: { data, error },
  types,
  delimiter = "",
  onEdit,
  onRun,
}: StreamProps): VNode {
  const setType = (path: string, type: string): void =>
    onEdit({ types: Object.fromEntries(Object.entries({ ...types, [path]: type }).filter(([, it]) => it)) });
  return (
    <section class="card">
      <label>
        Columns of the stream
        <select
          value={stream}
          onChange={(event) => onEdit({ stream: event.currentTarget.value, types: {}, delimiter: undefined })}
        >
          <option value="">{streams.length > 0 ? "Choose one…" : "There are no streams"}</option>
          {[...new Set([...streams, stream])].filter(Boolean).map((name) => (
            <option key={name}>{name}</option>
          ))}
        </select>
      </label>
      {stream && (
        <label>
          Read the records as
          <select
            value={delimiter}
            onChange={(event) => onEdit({ delimiter: event.currentTarget.value || undefined, types: {} })}
          >
            {FORMATS.map(([label, value]) => (
              <option key={label} value={value}>
                {label}
              </option>
            ))}
          </select>
        </label>
      )}
      <ErrorNotice error={error} title="The columns are unknown" />
      {stream && !data && !error && <Loading />}
      {data && (
        <>
          <ul class="stream-columns">
            {data.Columns.map(({ Sql, Type }) => (
              <li key={Sql}>
                <code>{Sql}</code>{" "}
                <select
                  aria-label={`Type of ${Sql}`}
                  value={Object.hasOwn(types, Sql) ? types[Sql] : ""}
                  onChange={(event) => setType(Sql, event.currentTarget.value)}
                >
                  <option value="">{Type.replace(/\(.*/, "")} (auto)</option>
                  {TYPES.map((type) => (
                    <option key={type}>{type}</option>
                  ))}
                </select>
              </li>
            ))}
          </ul>
          <h2>Examples</h2>
          <div class="examples">
            {examplesOf(data).map(([title, sql]) => (
              <button key={title} type="button" class="link" onClick={() => onRun(sql)}>
                {title}
              </button>
            ))}
          </div>
        </>
      )}
    </section>
  );
}
