import type { VNode } from "preact";
import { useLayoutEffect, useRef, useState } from "preact/hooks";
import { onSubmit } from "./forms";
import { ErrorNotice } from "./notices";

interface Props {
  name: string;
  noun: string;
  /** What is deleted with it. */
  loss: string;
  remove: () => Promise<unknown>;
}

export function ConfirmedDelete(props: Props): VNode {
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

function Confirmation({ name, noun, loss, remove, onClose }: Props & { onClose: () => void }): VNode {
  const dialog = useRef<HTMLDialogElement>(null);
  useLayoutEffect(() => dialog.current?.showModal(), []);
  const [typed, setTyped] = useState("");
  const [{ isBusy, error }, setOutcome] = useState<{ isBusy?: boolean; error?: unknown }>({});
  const canDelete = typed.trim() === name && !isBusy;
  const confirm = (): void => {
    if (!canDelete) return;
    setOutcome({ isBusy: true });
    remove().then(onClose, (error: unknown) => setOutcome({ error }));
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
