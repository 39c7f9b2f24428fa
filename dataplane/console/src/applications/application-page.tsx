import type { VNode } from "preact";
import { useState } from "preact/hooks";
import { getApplicationStatus, getDashboardUrl, listSnapshots } from "../api/applications";
import type { ApplicationStatus } from "../api/replies";
import { useSession } from "../frame/session";
import { Figure } from "../ui/figure";
import { formatConstant, formatCount, formatDuration, formatSecond } from "../ui/format";
import { LinkList } from "../ui/links";
import { ErrorNotice } from "../ui/notices";
import { usePage } from "../ui/pages";
import { ResourcePage } from "../ui/resource-page";
import { ScrollingText } from "../ui/scrolling-text";
import { useResourceQuery } from "../ui/use-resource";
import { healthOfApplication } from "./health";

const SNAPSHOTS_REFRESH_MILLIS = 10_000;

export function ApplicationPage({ name }: { name: string }): VNode {
  return (
    <ResourcePage section="applications" name={name} load={getApplicationStatus} healthOf={healthOfApplication}>
      {(status) => <Application name={name} status={status} />}
    </ResourcePage>
  );
}

function Application({ name, status }: { name: string; status: ApplicationStatus }): VNode {
  const { isUtc } = useSession();
  const { Progress, Code, Plan } = status;
  // An event time comes from records, and can be outside the range of a Date.
  const time = (text: string | null): string =>
    text && Date.parse(text) >= 0 ? formatSecond(Date.parse(text), isUtc) : (text ?? "None yet");
  return (
    <>
      {Progress && (
        <dl class="figures">
          <Figure label="Lag" value={formatDuration(Progress.BehindSeconds)} />
          <Figure label="Records read" value={formatCount(Progress.Records)} />
          <Figure label="Rows delivered" value={formatCount(Progress.Rows)} />
          <Figure label="Refused" value={formatCount(Progress.Refused)} isHot={Progress.Refused > 0} />
        </dl>
      )}
      <div class="columns">
        <section class="card">
          <h2>Route and progress</h2>
          <dl class="settings">
            <dt>Reads</dt>
            <dd>
              <LinkList links={status.Inputs} otherwise="Unknown" />
            </dd>
            <dt>Writes</dt>
            <dd>
              <LinkList links={status.Outputs} otherwise={Plan ? "Nothing" : "Unknown"} />
            </dd>
            {Progress && (
              <>
                <dt>Watermark</dt>
                <dd>{time(Progress.Watermark)}</dd>
                <dt>Last checkpoint</dt>
                <dd>{time(Progress.LastCheckpointTime)}</dd>
                <dt>Late rows</dt>
                <dd>{formatCount(Progress.Late)}</dd>
                <dt>Last refusal</dt>
                <dd>{Progress.LastRefusal ? `${time(Progress.LastRefusalTime)}: ${Progress.LastRefusal}` : "None"}</dd>
              </>
            )}
          </dl>
          {status.Runtime === "Flink" && <DashboardLink name={name} />}
        </section>
        <Snapshots name={name} />
      </div>
      {Code && (
        <section class="card">
          <h2>Code</h2>
          <ScrollingText>{Code}</ScrollingText>
        </section>
      )}
      {Plan && (
        <section class="card">
          <h2>Plan</h2>
          <ScrollingText>{Plan}</ScrollingText>
        </section>
      )}
    </>
  );
}

function DashboardLink({ name }: { name: string }): VNode {
  const { client } = useSession();
  const [error, setError] = useState<unknown>();
  const show = (): void => {
    setError(undefined);
    // The application serves the scripts of its dashboard, so they get no reference to this page.
    getDashboardUrl(client, name).then((url) => open(url, "_blank", "noopener"), setError);
  };
  return (
    <>
      <p>
        <button type="button" onClick={show}>
          Open Flink's dashboard
        </button>
      </p>
      <ErrorNotice error={error} />
    </>
  );
}

function Snapshots({ name }: { name: string }): VNode {
  const { isUtc } = useSession();
  const { data: snapshots, error } = useResourceQuery(name, listSnapshots, SNAPSHOTS_REFRESH_MILLIS);
  const page = usePage(snapshots ?? [], 5);
  return (
    <section class="card flush">
      <h2>Snapshots</h2>
      <ErrorNotice error={error} />
      {snapshots?.length === 0 && (
        <p class="muted">
          None yet. To take one, set <code>spec.snapshots.take</code> to a name.
        </p>
      )}
      {page.items.length > 0 && (
        <table>
          <thead>
            <tr>
              <th>Name</th>
              <th class="number wide-only">Version</th>
              <th class="number">Taken</th>
            </tr>
          </thead>
          <tbody>
            {page.items.map(({ SnapshotName, SnapshotStatus, ApplicationVersionId, SnapshotCreationTimestamp }) => (
              <tr key={SnapshotName}>
                <th scope="row" class="name">
                  {SnapshotName}{" "}
                  {SnapshotStatus !== "READY" && <span class="badge">{formatConstant(SnapshotStatus)}</span>}
                </th>
                <td class="number wide-only">{ApplicationVersionId}</td>
                <td class="number">{formatSecond(SnapshotCreationTimestamp * 1000, isUtc)}</td>
              </tr>
            ))}
          </tbody>
        </table>
      )}
      {page.pager}
    </section>
  );
}
