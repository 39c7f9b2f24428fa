import type { VNode } from "preact";
import { getDeliveryStatus, listDeliveries } from "../api/deliveries";
import { link } from "../frame/route";
import { formatCount, formatDuration } from "../ui/format";
import { HealthBadge } from "../ui/health";
import { LinkList } from "../ui/links";
import { type ListedKind, Missing, ResourceList } from "../ui/resource-list";
import { REFRESH_MILLIS } from "../ui/use-query";
import { useResourceQuery } from "../ui/use-resource";
import { healthOfDelivery, lagOfDelivery } from "./health";

const DELIVERIES: ListedKind<string> = {
  section: "deliveries",
  plural: "deliveries",
  list: listDeliveries,
  nameOf: String,
  pageSize: 25,
};

export function DeliveryList(): VNode {
  return (
    <ResourceList kind={DELIVERIES}>
      {(names, pager) => (
        <div class="card flush">
          <table>
            <thead>
              <tr>
                <th>Name</th>
                <th>Status</th>
                <th class="wide-only">Source</th>
                <th class="wide-only">Destination</th>
                <th class="number wide-only">Backlog</th>
                <th class="number">Lag</th>
              </tr>
            </thead>
            <tbody>
              {names.map((name) => (
                <DeliveryRow key={name} name={name} />
              ))}
            </tbody>
          </table>
          {pager}
        </div>
      )}
    </ResourceList>
  );
}

function DeliveryRow({ name }: { name: string }): VNode {
  const { data, error } = useResourceQuery(name, getDeliveryStatus, REFRESH_MILLIS);
  const status = error ? undefined : data;
  return (
    <tr>
      <th scope="row" class="name">
        <a href={link(["deliveries", name])}>{name}</a>
      </th>
      <td>{status ? <HealthBadge health={healthOfDelivery(status)} /> : <Missing error={error} />}</td>
      <td class="wide-only">{status && <LinkList links={status.Inputs} otherwise="Producers" />}</td>
      <td class="wide-only">{status && <LinkList links={status.Outputs} otherwise="–" />}</td>
      <td class="number wide-only">{status && formatCount(status.Progress.Backlog)}</td>
      <td class="number">{status && formatDuration(lagOfDelivery(status))}</td>
    </tr>
  );
}
