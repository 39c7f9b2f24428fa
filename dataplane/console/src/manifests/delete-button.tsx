import type { VNode } from "preact";
import { link } from "../frame/route";
import { useSession } from "../frame/session";
import { ConfirmedDelete } from "../ui/confirmed-delete";
import { KINDS, type Section } from "./kinds";

export function DeleteButton({ section, name }: { section: Section; name: string }): VNode {
  const { client } = useSession();
  const { noun, loss, remove } = KINDS[section];
  const removeAndLeave = (): Promise<void> => remove(client, name).then(() => location.assign(link([section])));
  return <ConfirmedDelete name={name} noun={noun} loss={loss} remove={removeAndLeave} />;
}
