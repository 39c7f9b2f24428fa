// The first page of a section: a filter, and the resources of one kind in pages.

import type { VNode } from "preact";
import { useCallback, useState } from "preact/hooks";
import { link } from "../frame/route";
import { useSession } from "../frame/session";
import { KINDS, type Section } from "../manifests/kinds";
import { formatCount } from "./format";
import { onSubmit } from "./forms";
import { EmptyState, ErrorNotice, Loading } from "./notices";
import { usePage } from "./pages";
import { REFRESH_MILLIS, useQuery } from "./use-query";
import type { ListResources } from "./use-resource";
import { useTitle } from "./use-title";

export interface ListedKind<Item> {
  section: Section;
  plural: string;
  list: ListResources<Item>;
  nameOf: (item: Item) => string;
  pageSize: number;
  /** True if an ARN opens a resource of another account. */
  takesArn?: boolean;
}

interface Props<Item> {
  kind: ListedKind<Item>;
  /** Further links beside the title. */
  actions?: VNode;
  children: (items: Item[], pager: VNode | null) => VNode;
}

export function ResourceList<Item>({ kind, actions, children }: Props<Item>): VNode {
  const { section, plural, list, nameOf, takesArn } = kind;
  const { noun } = KINDS[section];
  const title = plural.replace(/^./, (first) => first.toUpperCase());
  useTitle(title);
  const { client } = useSession();
  const load = useCallback((signal: AbortSignal) => list(client, signal), [client, list]);
  const { data: all, error } = useQuery(load, REFRESH_MILLIS);
  const [typed, setTyped] = useState("");
  const filter = typed.trim();
  const matches = (all ?? []).filter((item) => nameOf(item).toLowerCase().includes(filter.toLowerCase()));
  const page = usePage(matches, kind.pageSize);
  const open = (): void => {
    const [only = filter] = matches.length === 1 ? matches.map(nameOf) : [];
    if (filter) location.hash = link([section, only]);
  };
  const name = takesArn ? "name or ARN" : "name";
  return (
    <>
      <div class="title-row">
        <h1 class="grow">
          {title} {all && <span class="muted">{formatCount(all.length)}</span>}
        </h1>
        <form class="finder" onSubmit={onSubmit(open)}>
          <input
            type="search"
            aria-label={`The ${name} of the ${noun}`}
            placeholder={`Filter, or open a ${name}`}
            autocapitalize="off"
            value={typed}
            onInput={(event) => {
              setTyped(event.currentTarget.value);
              page.reset();
            }}
          />
        </form>
        {actions}
        <a class="button" href={link(["new", section])}>
          New {noun}
        </a>
      </div>
      <ErrorNotice error={error} />
      {matches.length > 0 ? (
        children(page.items, page.pager)
      ) : filter ? (
        <EmptyState title={`No listed ${noun} matches`}>
          <p>
            <a href={link([section, filter])}>Open {filter}</a>.{takesArn && " One of another account needs its ARN."}
          </p>
        </EmptyState>
      ) : all ? (
        <EmptyState title={`There are no ${plural} yet`}>
          <p>
            <a href={link(["new", section])}>Create one with a form</a>, which shows its manifest for{" "}
            <code>kubectl apply</code> and <code>leat apply</code>. AWS's SDKs and its CLI work too.
          </p>
        </EmptyState>
      ) : error ? (
        <p class="muted">You can still open one by its {name}.</p>
      ) : (
        <Loading />
      )}
    </>
  );
}

/** A placeholder for a figure that is loading, or has failed to load. */
export function Missing({ error }: { error: unknown }): VNode {
  return <span title={error instanceof Error ? error.message : undefined}>{error ? "–" : ""}</span>;
}
