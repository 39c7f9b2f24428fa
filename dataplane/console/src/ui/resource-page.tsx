import type { VNode } from "preact";
import { link } from "../frame/route";
import { DeleteButton } from "../manifests/delete-button";
import type { Section } from "../manifests/kinds";
import { type Health, HealthBadge, HealthNotice } from "./health";
import { ErrorNotice, Loading } from "./notices";
import { REFRESH_MILLIS } from "./use-query";
import { type LoadResource, useResourceQuery } from "./use-resource";
import { useTitle } from "./use-title";

interface Props<Status> {
  /** Absent for things without a manifest. */
  section?: Section;
  name: string;
  load: LoadResource<Status>;
  healthOf: (status: Status) => Health;
  children: (status: Status) => VNode;
}

/** The page of a resource: its name, what is wrong with it, and the views of its current status. */
export function ResourcePage<Status>({ section, name, load, healthOf, children }: Props<Status>): VNode {
  useTitle(name);
  const { data: status, error } = useResourceQuery(name, load, REFRESH_MILLIS);
  const health = status && healthOf(status);
  return (
    <>
      <div class="title-row">
        <h1>
          {name} {health && <HealthBadge health={health} />}
        </h1>
        {section && (
          <div class="actions">
            <a class="button" href={link(["edit", section, name])}>
              Edit
            </a>
            <DeleteButton section={section} name={name} />
          </div>
        )}
      </div>
      <ErrorNotice error={error} />
      {health && <HealthNotice health={health} />}
      {status ? children(status) : !error && <Loading />}
    </>
  );
}
