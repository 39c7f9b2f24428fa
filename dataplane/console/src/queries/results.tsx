import type { VNode } from "preact";
import { useMemo, useState } from "preact/hooks";
import type { QueryStart } from "../api/queries";
import { useSession } from "../frame/session";
import { ManifestCard } from "../manifests/manifest-card";
import { formatCount, formatCountOf, formatSecond, formatTime } from "../ui/format";
import { usePage } from "../ui/pages";
import { ScrollingText } from "../ui/scrolling-text";
import { Switch } from "../ui/switch";
import { Plot } from "./plot";
import { isNumber, toApplication } from "./sql";
import type { Run } from "./use-run";

const VIEWS = ["Rows", "Plan", "As an application"];

export function Results({ run, start }: { run: Run; start: QueryStart }): VNode {
  const { isUtc } = useSession();
  const [view, setView] = useState(VIEWS[0]);
  const { rows, rowCount, records, errors, reachedMillis } = run;
  return (
    <>
      <div class="title-row">
        <Switch choices={VIEWS} chosen={view} onChoose={setView} />
        <span class="muted counts">
          <span class={run.isRunning ? "badge good" : "badge"} role="status">
            {run.isRunning ? "Running" : "Stopped"}
          </span>{" "}
          {formatCountOf(rowCount, "row")} from {formatCountOf(records, "record")}
          {reachedMillis ? `, up to ${formatSecond(reachedMillis, isUtc)}` : ""}.
          {rows.length < rowCount && ` The newest ${formatCount(rows.length)} are kept.`}
        </span>
      </div>
      {start.Warnings.map((warning) => (
        <p key={warning} class="notice warning">
          {warning}
        </p>
      ))}
      {errors > 0 && (
        <p class="notice warning">
          <strong>Not in the results, because of errors: {formatCountOf(errors, "record")}</strong>
          <code>{run.lastError}</code>
        </p>
      )}
      {view === "Rows" && rows.length > 0 && start.Columns.some(isNumber) && (
        <Plot columns={start.Columns} rows={rows} />
      )}
      {view === "Rows" && <RowTable run={run} start={start} />}
      {view === "Plan" && <ScrollingText>{start.Plan}</ScrollingText>}
      {view === "As an application" && <NewApplication sql={run.request.Query} start={start} />}
    </>
  );
}

function RowTable({ run, start: { Columns } }: { run: Run; start: QueryStart }): VNode {
  const { isUtc } = useSession();
  const page = usePage(
    useMemo(() => run.rows.toReversed(), [run.rows]),
    20,
  );
  const classes = Columns.map((column) => (isNumber(column) ? "number" : undefined));
  return (
    <section class="card flush">
      {/* biome-ignore lint/a11y/noNoninteractiveTabindex: a keyboard must be able to scroll it */}
      <div class="card flush rows" tabIndex={0}>
        <table aria-label="Rows, newest first">
          <thead>
            <tr>
              <th>Time</th>
              {Columns.map(({ Name, Type }, at) => (
                <th key={at} class={classes[at]} title={Type}>
                  {Name}
                </th>
              ))}
            </tr>
          </thead>
          <tbody>
            {page.items.map(({ Millis, Values }, row) => (
              <tr key={row}>
                <td class="muted">{Math.abs(Millis) < 8e15 ? formatTime(Millis, isUtc) : Millis}</td>
                {Values.map((value, at) => (
                  <td key={at} class={classes[at]}>
                    {value ?? <span class="muted">NULL</span>}
                  </td>
                ))}
              </tr>
            ))}
          </tbody>
        </table>
      </div>
      {run.rowCount === 0 && <p class="muted">No rows yet. The rows of a window appear when it ends.</p>}
      {page.pager}
    </section>
  );
}

function NewApplication({ sql, start }: { sql: string; start: QueryStart }): VNode {
  const [name, setName] = useState(`${start.Inputs[0]?.Stream.toLowerCase().replace(/[^a-z\d]+/g, "-")}-query`);
  const [results, application] = toApplication(name, sql, start);
  return (
    <>
      <section class="card">
        <p>
          An application runs the query on new records without end, survives restarts, and writes its rows to a stream.
        </p>
        <label>
          Name of the application
          <input autocapitalize="off" value={name} onInput={(event) => setName(event.currentTarget.value)} />
        </label>
      </section>
      <ManifestCard section="applications" manifest={application} others={[results]} />
    </>
  );
}
