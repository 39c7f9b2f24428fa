import type { VNode } from "preact";
import { useCallback, useState } from "preact/hooks";
import { type Client, serverTime } from "../api/client";
import { getStreamColumns, type QueryInput, type QueryRequest } from "../api/queries";
import { listStreams } from "../api/streams";
import { link } from "../frame/route";
import { useSession } from "../frame/session";
import { ErrorNotice, Loading } from "../ui/notices";
import { type Query, useQuery } from "../ui/use-query";
import { useResourceQuery } from "../ui/use-resource";
import { useTitle } from "../ui/use-title";
import { Results } from "./results";
import { examplesOf, streamInSql, streamsOf } from "./sql";
import { SqlEditor } from "./sql-editor";
import { useRun } from "./use-run";

/** In minutes before now. */
const STARTS: [string, number][] = [
  ["Now", 0],
  ["15 minutes ago", 15],
  ["1 hour ago", 60],
  ["24 hours ago", 24 * 60],
];

async function loadColumns(client: Client, name: string, signal: AbortSignal): Promise<QueryInput | undefined> {
  return name ? getStreamColumns(client, name, signal) : undefined;
}

/** The address has the last query that was run. Opening it runs nothing. */
export function QueryPage({ parameters }: { parameters: URLSearchParams }): VNode {
  useTitle("Query");
  const { client } = useSession();
  const list = useCallback(
    async (signal: AbortSignal) => (await listStreams(client, signal)).map((it) => it.StreamName),
    [client],
  );
  const { data: streams } = useQuery(list);
  const [stream, setStream] = useState(parameters.get("stream") ?? "");
  const columns = useResourceQuery(stream, loadColumns);
  const [text, setText] = useState(parameters.get("sql") ?? (stream && `SELECT *\nFROM ${streamInSql(stream)}`));
  const [minutes, setMinutes] = useState(15);
  const [request, setRequest] = useState<QueryRequest>();
  const [inputError, setInputError] = useState<string>();
  const run = useRun(request);
  const start = (sql: string): void => {
    const Streams = streamsOf(sql, streams && [...streams, stream]);
    setText(sql);
    setInputError(Streams.length > 0 ? undefined : "Write the name of an existing stream after FROM.");
    // From a whole minute on, the first windows are complete.
    const StartTimestamp = minutes ? 60 * (Math.floor(serverTime() / 60_000) - minutes) : undefined;
    setRequest(Streams.length > 0 ? { Query: sql, Streams, StartTimestamp } : undefined);
    history.replaceState(null, "", link(["query"], { stream, sql }));
  };
  const completions = (): { label: string; detail: string }[] => [
    ...(streams ?? []).map((name) => ({ label: streamInSql(name), detail: "stream" })),
    ...(columns.data?.Columns ?? []).map(({ Name, Type }) => ({ label: Name, detail: Type })),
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
              onChange={setText}
              onRun={() => start(text)}
            />
            <ErrorNotice error={inputError ?? run?.error} />
            {!inputError && (
              <ErrorNotice
                error={run?.end?.Message}
                title={isRefused ? "The query is not valid" : "The query has ended"}
              />
            )}
            <div class="actions">
              <label class="check grow">
                From
                <select value={minutes} onChange={(event) => setMinutes(Number(event.currentTarget.value))}>
                  {STARTS.map(([label, value]) => (
                    <option key={value} value={value}>
                      {label}
                    </option>
                  ))}
                </select>
              </label>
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
        <StreamCard streams={streams} stream={stream} columns={columns} onChoose={setStream} onRun={start} />
      </div>
    </>
  );
}

interface StreamProps {
  streams?: string[];
  stream: string;
  columns: Query<QueryInput | undefined>;
  onChoose: (stream: string) => void;
  onRun: (sql: string) => void;
}

function StreamCard({ streams = [], stream, columns: { data, error }, onChoose, onRun }: StreamProps): VNode {
  return (
    <section class="card">
      <label>
        Columns of the stream
        <select value={stream} onChange={(event) => onChoose(event.currentTarget.value)}>
          <option value="">{streams.length > 0 ? "Choose one…" : "There are no streams"}</option>
          {[...new Set([...streams, stream])].filter(Boolean).map((name) => (
            <option key={name}>{name}</option>
          ))}
        </select>
      </label>
      <ErrorNotice error={error} title="The columns are unknown" />
      {stream && !data && !error && <Loading />}
      {data && (
        <>
          <ul class="stream-columns">
            {data.Columns.map(({ Name, Type }) => (
              <li key={Name}>
                <code>{Name}</code> <span class="muted small">{Type.replace(/^VARCHAR.*/, "VARCHAR")}</span>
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
