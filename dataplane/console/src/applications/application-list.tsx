import type { VNode } from "preact";
import { getApplicationStatus, listApplications } from "../api/applications";
import type { ApplicationStatus } from "../api/replies";
import { link } from "../frame/route";
import { formatDuration } from "../ui/format";
import { LinkList } from "../ui/links";
import { type ListedKind, ResourceList } from "../ui/resource-list";
import { type StatusColumns, StatusTable } from "../ui/status-table";
import { healthOfApplication } from "./health";

const APPLICATIONS: ListedKind<string> = {
  section: "applications",
  plural: "applications",
  list: listApplications,
  nameOf: String,
  pageSize: 25,
};

const TABLE: StatusColumns<ApplicationStatus> = {
  section: APPLICATIONS.section,
  load: getApplicationStatus,
  healthOf: healthOfApplication,
  columns: [
    ["Runtime", "wide-only", ({ Runtime }) => Runtime],
    ["Reads", "wide-only", ({ Inputs }) => <LinkList links={Inputs} otherwise="–" />],
    ["Lag", "number", ({ Progress }) => Progress && formatDuration(Progress.BehindSeconds)],
  ],
};

export function ApplicationList(): VNode {
  const query = (
    <a class="button" href={link(["query"])}>
      Run a query
    </a>
  );
  return (
    <ResourceList kind={APPLICATIONS} actions={query}>
      {(names, pager) => <StatusTable table={TABLE} names={names} pager={pager} />}
    </ResourceList>
  );
}
