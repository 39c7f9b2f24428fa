import type { VNode } from "preact";
import { useCallback, useState } from "preact/hooks";
import { CollectionApi, listCollections } from "../api/faces";
import { link } from "../frame/route";
import { useSession } from "../frame/session";
import { onSubmit } from "../ui/forms";
import { EmptyState, ErrorNotice, Loading } from "../ui/notices";
import { REFRESH_MILLIS, useQuery } from "../ui/use-query";
import { useTitle } from "../ui/use-title";

export function CollectionList(): VNode {
  useTitle("Face collections");
  const { client } = useSession();
  const load = useCallback((signal: AbortSignal) => listCollections(client, signal), [client]);
  const { data: names, error } = useQuery(load, REFRESH_MILLIS);
  const [refusal, setRefusal] = useState<unknown>();
  const create = (name: string): Promise<void> =>
    new CollectionApi(client, name).create().then(() => location.assign(link(["faces", name])), setRefusal);
  return (
    <>
      <div class="title-row">
        <h1 class="grow">Face collections</h1>
        <form class="actions" onSubmit={onSubmit((field) => create(field("name").trim()))}>
          <input
            name="name"
            required
            aria-label="The name of a new collection"
            placeholder="staff"
            autocapitalize="off"
          />
          <button type="submit">New collection</button>
        </form>
      </div>
      <ErrorNotice error={refusal ?? error} />
      {names?.length ? (
        <section class="card">
          <table>
            <tbody>
              {names.map((name) => (
                <tr key={name}>
                  <th scope="row">
                    <a href={link(["faces", name])}>{name}</a>
                  </th>
                </tr>
              ))}
            </tbody>
          </table>
        </section>
      ) : names ? (
        <EmptyState title="There are no face collections yet">
          <p>
            A detector with <code>faces</code> tells the people of a collection from strangers.
          </p>
        </EmptyState>
      ) : (
        !error && <Loading />
      )}
    </>
  );
}
