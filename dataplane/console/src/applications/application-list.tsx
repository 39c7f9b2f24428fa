import type { VNode } from "preact";
import { getApplicationStatus, listApplications } from "../api/applications";
import { link } from "../frame/route";
import { formatDuration } from "../ui/format";
import { HealthBadge } from "../ui/health";
import { LinkList } from "../ui/links";
import { type ListedKind, Missing, ResourceList } from "../ui/resource-list";
import { REFRESH_MILLIS } from "../ui/use-query";
import { useResourceQuery } from "../ui/use-resource";
import { healthOfApplication } from "./health";

const APPLICATIONS: ListedKind<string> = {
  section: "applications",
  plural: "applications",
  list: listApplications,
  nameOf: String,
  pageSize: 25,
};

export function ApplicationList(): VNode {
  return (
    <ResourceList
      kind={APPLICATIONS}
      actions={
        <a class="button" href={link(["query"])}>
          Run a query
        </a>
      }
    >
      {(names, pager) => (
        <div class="card flush">
          <table>
            <thead>
              <tr>
                <th>Name</th>
                <th>Status</th>
                <th class="wide-only">Runtime</th>
                <th class="wide-only">Reads</th>
                <th class="number">Lag</th>
              </tr>
            </thead>
            <tbody>
              {names.map((name) => (
                <ApplicationRow key={name} name={name} />
              ))}
            </tbody>
          </table>
          {pager}
        </div>
      )}
    </ResourceList>
  );
}

function ApplicationRow({ name }: { name: string }): VNode {
  const { data, error } = useResourceQuery(name, getApplicationStatus, REFRESH_MILLIS);
  const status = error ? undefined : data;
  return (
    <tr>
      <th scope="row" class="name">
        <a href={link(["applications", name])}>{name}</a>
      </th>
      <td>{status ? <HealthBadge health={healthOfApplication(status)} /> : <Missing error={error} />}</td>
      <td class="wide-only">{status?.Runtime}</td>
      <td class="wide-only">{status && <LinkList links={status.Inputs} otherwise="–" />}</td>
      <td class="number">{status?.Progress && formatDuration(status.Progress.BehindSeconds)}</td>
    </tr>
  );
}
