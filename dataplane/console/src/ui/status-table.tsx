// A table of resources in which each row loads its own status.

import type { ComponentChildren, VNode } from "preact";
import { link } from "../frame/route";
import { type Health, HealthBadge } from "./health";
import { Missing } from "./resource-list";
import { REFRESH_MILLIS } from "./use-query";
import { type LoadResource, useResourceQuery } from "./use-resource";

export interface StatusColumns<Status> {
  section: string;
  load: LoadResource<Status>;
  healthOf: (status: Status) => Health;
  /** The columns after the name and the health. */
  columns: [title: string, classes: string, show: (status: Status) => ComponentChildren][];
}

interface Props<Status> {
  table: StatusColumns<Status>;
  names: string[];
  pager: VNode | null;
}

export function StatusTable<Status>({ table, names, pager }: Props<Status>): VNode {
  return (
    <div class="card flush">
      <table>
        <thead>
          <tr>
            <th>Name</th>
            <th>Status</th>
            {table.columns.map(([title, classes]) => (
              <th key={title} class={classes}>
                {title}
              </th>
            ))}
          </tr>
        </thead>
        <tbody>
          {names.map((name) => (
            <StatusRow key={name} table={table} name={name} />
          ))}
        </tbody>
      </table>
      {pager}
    </div>
  );
}

function StatusRow<Status>({ table, name }: { table: StatusColumns<Status>; name: string }): VNode {
  const { data, error } = useResourceQuery(name, table.load, REFRESH_MILLIS);
  const status = error ? undefined : data;
  return (
    <tr>
      <th scope="row" class="name">
        <a href={link([table.section, name])}>{name}</a>
      </th>
      <td>{status ? <HealthBadge health={table.healthOf(status)} /> : <Missing error={error} />}</td>
      {table.columns.map(([title, classes, show]) => (
        <td key={title} class={classes}>
          {status && show(status)}
        </td>
      ))}
    </tr>
  );
}
