import type { VNode } from "preact";
import { getDeliveryStatus, listDeliveries } from "../api/deliveries";
import type { DeliveryStatus } from "../api/replies";
import { formatCount, formatDuration } from "../ui/format";
import { LinkList } from "../ui/links";
import { type ListedKind, ResourceList } from "../ui/resource-list";
import { type StatusColumns, StatusTable } from "../ui/status-table";
import { healthOfDelivery, lagOfDelivery } from "./health";

const DELIVERIES: ListedKind<string> = {
  section: "deliveries",
  plural: "deliveries",
  list: listDeliveries,
  nameOf: String,
  pageSize: 25,
};

const TABLE: StatusColumns<DeliveryStatus> = {
  section: DELIVERIES.section,
  load: getDeliveryStatus,
  healthOf: healthOfDelivery,
  columns: [
    ["Source", "wide-only", ({ Inputs }) => <LinkList links={Inputs} otherwise="Producers" />],
    ["Destination", "wide-only", ({ Outputs }) => <LinkList links={Outputs} otherwise="–" />],
    ["Backlog", "number wide-only", ({ Progress }) => formatCount(Progress.Backlog)],
    ["Lag", "number", (status) => formatDuration(lagOfDelivery(status))],
  ],
};

export function DeliveryList(): VNode {
  return (
    <ResourceList kind={DELIVERIES}>
      {(names, pager) => <StatusTable table={TABLE} names={names} pager={pager} />}
    </ResourceList>
  );
}
