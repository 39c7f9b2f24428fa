import type { VNode } from "preact";
import { useMemo, useState } from "preact/hooks";
import type { QueryStart } from "../api/replies";
import { useSession } from "../frame/session";
import { ManifestCard } from "../manifests/manifest-card";
import { formatCount, formatCountOf, formatSecond, formatTime } from "../ui/format";
import { ErrorNotice } from "../ui/notices";
import { usePage } from "../ui/pages";
import { ScrollingText } from "../ui/scrolling-text";
import { Switch } from "../ui/switch";
import { ExportButtons } from "./export-buttons";
import { Plot } from "./plot";
import { isNumber, toApplication } from "./sql";
import type { Run } from "./use-run";

const VIEWS = ["Rows", "Plan", "As an application"];

function keepsNewest({ request, start }: Run): boolean {
  return request.EndTimestamp === undefined && !start?.IsUpdating;
}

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
            {run.isRunning ? "Running" : run.end?.IsComplete ? "Complete" : "Stopped"}
          </span>{" "}
          {formatCountOf(rowCount, "row")} from {formatCountOf(records, "record")}
          {reachedMillis ? `, up to ${formatSecond(reachedMillis, isUtc)}` : ""}.
          {rows.length < rowCount &&
            ` The ${keepsNewest(run) ? "newest" : "first"} ${formatCount(rows.length)} are kept.`}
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
      {view === "Rows" && rows.length > 0 && start.HasRowTimes && start.Columns.some(isNumber) && (
        <Plot columns={start.Columns} rows={rows} />
      )}
      {view === "Rows" && <RowTable run={run} start={start} />}
      {view === "Plan" && <ScrollingText>{start.Plan}</ScrollingText>}
      {view === "As an application" && <NewApplication sql={run.request.Query} start={start} />}
    </>
  );
}

function RowTable({ run, start: { Columns, HasRowTimes, IsUpdating } }: { run: Run; start: QueryStart }): VNode {
  const { isUtc } = useSession();
  const isEndless = keepsNewest(run);
  const page = usePage(
    useMemo(() => (isEndless ? run.rows.toReversed() : run.rows), [run.rows, isEndless]),
    20,
  );
  const classes = Columns.map((column) => (isNumber(column) ? "number" : undefined));
  return (
    <section class="card flush">
      {run.rowCount > 0 && <ExportButtons run={run} />}
      {/* biome-ignore lint/a11y/noNoninteractiveTabindex: a keyboard must be able to scroll it */}
      <div class="card flush rows" tabIndex={0}>
        <table aria-label={isEndless ? "Rows, newest first" : "Rows"}>
          <thead>
            <tr>
              {HasRowTimes && <th>Time ({isUtc ? "UTC" : "local"})</th>}
              {Columns.map(({ Name, Type }, at) => (
                <th key={at} class={classes[at]} title={Type}>
                  {Type.startsWith("TIME") ? `${Name} (UTC)` : Name}
                </th>
              ))}
            </tr>
          </thead>
          <tbody>
            {page.items.map(({ Millis, Values }, row) => (
              <tr key={row}>
                {HasRowTimes && <td class="muted">{Math.abs(Millis) < 8e15 ? formatTime(Millis, isUtc) : Millis}</td>}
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
      {run.rowCount === 0 && (
        <p class="muted">
          {run.isRunning ? `No rows yet.${IsUpdating ? "" : " The rows of a window appear when it ends."}` : "No rows."}
        </p>
      )}
      {page.pager}
    </section>
  );
}

function NewApplication({ sql, start }: { sql: string; start: QueryStart }): VNode {
  const [name, setName] = useState(`${start.Inputs[0]?.Stream.toLowerCase().replace(/[^a-z\d]+/g, "-")}-query`);
  if (start.ApplicationError)
    return <ErrorNotice error={start.ApplicationError} title="This query cannot run without end" />;
  const [application, ...streams] = toApplication(name, sql, start.ApplicationInputs);
  return (
    <>
      <section class="card">
        <p>
          An application runs the query on new records without end, survives restarts, and writes its rows to a stream.
          Records with errors go to a second stream.
        </p>
        <label>
          Name of the application
          <input autocapitalize="off" value={name} onInput={(event) => setName(event.currentTarget.value)} />
        </label>
      </section>
      <ManifestCard section="applications" manifest={application} others={streams} />
    </>
  );
}
