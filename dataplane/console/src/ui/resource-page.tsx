import type { VNode } from "preact";
import { type Health, HealthBadge, HealthNotice } from "./health";
import { ErrorNotice, Loading } from "./notices";
import { REFRESH_MILLIS } from "./use-query";
import { type LoadResource, useResourceQuery } from "./use-resource";
import { useTitle } from "./use-title";

interface Props<Status> {
  name: string;
  load: LoadResource<Status>;
  healthOf: (status: Status) => Health;
  children: (status: Status) => VNode;
}

/** The page of a resource: its name, what is wrong with it, and the views of its current status. */
export function ResourcePage<Status>({ name, load, healthOf, children }: Props<Status>): VNode {
  useTitle(name);
  const { data: status, error } = useResourceQuery(name, load, REFRESH_MILLIS);
  const health = status && healthOf(status);
  return (
    <>
      <h1>
        {name} {health && <HealthBadge health={health} />}
      </h1>
      <ErrorNotice error={error} />
      {health && <HealthNotice health={health} />}
      {status ? children(status) : !error && <Loading />}
    </>
  );
}
