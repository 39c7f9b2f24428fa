import type { VNode } from "preact";
import { useLayoutEffect, useRef, useState } from "preact/hooks";
import { link } from "../frame/route";
import { useSession } from "../frame/session";
import { onSubmit } from "../ui/forms";
import { ErrorNotice } from "../ui/notices";
import { KINDS, type Section } from "./kinds";

interface Props {
  section: Section;
  name: string;
}

export function DeleteButton(props: Props): VNode {
  const [isOpen, setOpen] = useState(false);
  return (
    <>
      <button type="button" onClick={() => setOpen(true)}>
        Delete
      </button>
      {isOpen && <Confirmation {...props} onClose={() => setOpen(false)} />}
    </>
  );
}

function Confirmation({ section, name, onClose }: Props & { onClose: () => void }): VNode {
  const { client } = useSession();
  const { noun, loss, remove } = KINDS[section];
  const dialog = useRef<HTMLDialogElement>(null);
  useLayoutEffect(() => dialog.current?.showModal(), []);
  const [typed, setTyped] = useState("");
  const [{ isBusy, error }, setOutcome] = useState<{ isBusy?: boolean; error?: unknown }>({});
  const canDelete = typed.trim() === name && !isBusy;
  const confirm = (): void => {
    if (!canDelete) return;
    setOutcome({ isBusy: true });
    remove(client, name).then(
      () => location.assign(link([section])),
      (error: unknown) => setOutcome({ error }),
    );
  };
  return (
    <dialog ref={dialog} class="card" aria-label={`Delete ${name}`} onClose={onClose}>
      <form onSubmit={onSubmit(confirm)}>
        <h2>Delete {name}?</h2>
        <p>
          This deletes the {noun}, with {loss}. You cannot undo it.
        </p>
        <label>
          Type its name to confirm
          <input autocapitalize="off" autocomplete="off" onInput={(event) => setTyped(event.currentTarget.value)} />
        </label>
        <ErrorNotice error={error} />
        <div class="actions">
          <button type="button" onClick={() => dialog.current?.close()}>
            Cancel
          </button>
          <button type="submit" class="primary" aria-disabled={!canDelete}>
            Delete the {noun}
          </button>
        </div>
      </form>
    </dialog>
  );
}
