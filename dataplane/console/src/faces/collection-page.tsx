import type { VNode } from "preact";
import { useCallback, useMemo } from "preact/hooks";
import { CollectionApi, type Face } from "../api/faces";
import { link } from "../frame/route";
import { useSession } from "../frame/session";
import { ConfirmedDelete } from "../ui/confirmed-delete";
import { formatCountOf } from "../ui/format";
import { EmptyState, ErrorNotice, Loading } from "../ui/notices";
import { usePage } from "../ui/pages";
import { REFRESH_MILLIS, useQuery } from "../ui/use-query";
import { useTitle } from "../ui/use-title";
import { EnrolForm } from "./enrol-form";

const PAGE_SIZE = 50;

/** The ids of the faces of each person. A face without a name is a person of its own. */
function byPerson(faces: Face[]): [name: string, ids: string[]][] {
  const people = new Map<string, string[]>();
  for (const { FaceId, ExternalImageId: name = FaceId } of faces)
    people.set(name, [...(people.get(name) ?? []), FaceId]);
  return [...people].sort(([first], [second]) => first.localeCompare(second));
}

export function CollectionPage({ name }: { name: string }): VNode {
  useTitle(name);
  const { client } = useSession();
  const api = useMemo(() => new CollectionApi(client, name), [client, name]);
  const load = useCallback((signal: AbortSignal) => api.faces(signal).then(byPerson), [api]);
  const { data: people, error } = useQuery(load, REFRESH_MILLIS);
  const page = usePage(people ?? [], PAGE_SIZE);
  const remove = (): Promise<void> => api.remove().then(() => location.assign(link(["faces"])));
  return (
    <>
      <div class="title-row">
        <h1 class="grow">{name}</h1>
        <ConfirmedDelete name={name} noun="collection" loss="all its faces" remove={remove} />
      </div>
      <ErrorNotice error={error} />
      <div class="stack">
        <EnrolForm api={api} />
        {people?.length ? (
          <section class="card">
            <table aria-label="People">
              <tbody>
                {page.items.map(([person, ids]) => (
                  <tr key={person}>
                    <th scope="row">{person}</th>
                    <td>{formatCountOf(ids.length, "face")}</td>
                    <td>
                      <ConfirmedDelete
                        name={person}
                        noun="person"
                        loss="all their faces"
                        remove={() => api.removeFaces(ids)}
                      />
                    </td>
                  </tr>
                ))}
              </tbody>
            </table>
            {page.pager}
          </section>
        ) : people ? (
          <EmptyState title="Nobody is enrolled yet">
            <p>Until then, everybody is a stranger.</p>
          </EmptyState>
        ) : (
          !error && <Loading />
        )}
      </div>
    </>
  );
}
