// The first page of a section: a filter, and the resources of one kind in pages.

import type { VNode } from "preact";
import { useCallback, useState } from "preact/hooks";
import { link } from "../frame/route";
import { useSession } from "../frame/session";
import { formatCount } from "./format";
import { onSubmit } from "./forms";
import { EmptyState, ErrorNotice, Loading } from "./notices";
import { usePage } from "./pages";
import { REFRESH_MILLIS, useQuery } from "./use-query";
import type { ListResources } from "./use-resource";
import { useTitle } from "./use-title";

export interface ListedKind<Item> {
  section: string;
  /** In the singular and the plural. */
  nouns: [string, string];
  list: ListResources<Item>;
  nameOf: (item: Item) => string;
  pageSize: number;
  /** Shown while there are no resources. */
  example: { name: string; manifest: string };
  /** True if an ARN opens a resource of another account. */
  takesArn?: boolean;
}

interface Props<Item> {
  kind: ListedKind<Item>;
  children: (items: Item[], pager: VNode | null) => VNode;
}

export function ResourceList<Item>({ kind, children }: Props<Item>): VNode {
  const { section, nouns, list, nameOf, example, takesArn } = kind;
  const title = nouns[1].replace(/^./, (first) => first.toUpperCase());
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
        <h1>
          {title} {all && <span class="muted">{formatCount(all.length)}</span>}
        </h1>
        <form class="finder" onSubmit={onSubmit(open)}>
          <input
            type="search"
            aria-label={`The ${name} of the ${nouns[0]}`}
            placeholder={`Filter, or open a ${name}`}
            autocapitalize="off"
            value={typed}
            onInput={(event) => {
              setTyped(event.currentTarget.value);
              page.reset();
            }}
          />
        </form>
      </div>
      <ErrorNotice error={error} />
      {matches.length > 0 ? (
        children(page.items, page.pager)
      ) : filter ? (
        <EmptyState title={`No listed ${nouns[0]} matches`}>
          <p>
            <a href={link([section, filter])}>Open {filter}</a>.{takesArn && " One of another account needs its ARN."}
          </p>
        </EmptyState>
      ) : all ? (
        <EmptyState title={`There are no ${nouns[1]} yet`}>
          <p>
            Create one with an AWS SDK, or save this as <code>{example.name}.yaml</code>:
          </p>
          <pre>{example.manifest}</pre>
          <p>
            Then run <code>leat apply -f {example.name}.yaml</code>, or{" "}
            <code>kubectl apply -f {example.name}.yaml</code> on Kubernetes.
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

/** Stands for a figure of a row that is loading, or has failed to load. */
export function Missing({ error }: { error: unknown }): VNode {
  return <span title={error instanceof Error ? error.message : undefined}>{error ? "–" : ""}</span>;
}
