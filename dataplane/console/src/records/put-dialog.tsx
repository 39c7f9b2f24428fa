import type { VNode } from "preact";
import { useLayoutEffect, useRef, useState } from "preact/hooks";
import { type StoredPosition, StreamApi } from "../api/streams";
import { link } from "../frame/route";
import { useSession } from "../frame/session";
import { shardNumber } from "../ui/format";
import { onSubmit } from "../ui/forms";
import { ErrorNotice } from "../ui/notices";
import { fromBase64, toBase64, toText } from "./bytes";
import type { KeyedData } from "./kpl";

interface Props {
  name: string;
  /** The record to send again. */
  original?: KeyedData;
  onClose: () => void;
}

/** The draft is sent, and not the form, because browsers change line breaks in the values of fields. */
interface Draft {
  stream: string;
  key: string;
  data: string;
  isBase64: boolean;
}

interface Outcome {
  isSending?: boolean;
  stored?: StoredPosition & { stream: string };
  error?: unknown;
}

function toDraft(stream: string, original?: KeyedData): Draft {
  if (!original) return { stream, key: "", data: "", isBase64: false };
  const text = toText(original.data);
  return { stream, key: original.key, data: text ?? toBase64(original.data), isBase64: text === undefined };
}

function encodeData({ data, isBase64 }: Draft): string {
  try {
    return toBase64(isBase64 ? fromBase64(data) : new TextEncoder().encode(data));
  } catch {
    throw new Error("The data is not valid Base64. Correct it, or send it as text.");
  }
}

export function PutDialog({ name, original, onClose }: Props): VNode {
  const { client } = useSession();
  const dialog = useRef<HTMLDialogElement>(null);
  useLayoutEffect(() => dialog.current?.showModal(), []);
  const [draft, setDraft] = useState(() => toDraft(name, original));
  const [{ isSending, stored, error }, setOutcome] = useState<Outcome>({});
  const edit = (change: Partial<Draft>): void => setDraft({ ...draft, ...change });
  const close = (): void => dialog.current?.close();
  const send = async (): Promise<void> => {
    if (isSending) return;
    setOutcome({ isSending: true });
    const stream = draft.stream.trim();
    try {
      const position = await new StreamApi(client, stream).putRecord(draft.key, encodeData(draft));
      setOutcome({ stored: { ...position, stream } });
    } catch (error) {
      setOutcome({ error });
    }
  };
  const title = original ? "Send a record again" : "Put a record";
  return (
    <dialog ref={dialog} class="card" aria-label={title} onClose={onClose}>
      <form onSubmit={onSubmit(send)}>
        <h2>{title}</h2>
        <label>
          Stream
          <input required value={draft.stream} onInput={(event) => edit({ stream: event.currentTarget.value })} />
        </label>
        <label>
          Partition key
          <input autocapitalize="off" value={draft.key} onInput={(event) => edit({ key: event.currentTarget.value })} />
        </label>
        <label>
          Data
          <textarea
            rows={8}
            autocapitalize="off"
            spellcheck={false}
            value={draft.data}
            onInput={(event) => edit({ data: event.currentTarget.value })}
          />
        </label>
        <label class="check">
          <input
            type="checkbox"
            checked={draft.isBase64}
            onChange={(event) => edit({ isBase64: event.currentTarget.checked })}
          />
          This is Base64 of binary data
        </label>
        <ErrorNotice error={error} />
        {stored && (
          <p class="notice" role="status">
            <strong>Stored in shard {shardNumber(stored.ShardId)}</strong>
            <a
              href={link(["streams", stored.stream, "records"], { from: "number", at: stored.SequenceNumber })}
              onClick={close}
            >
              Show the record
            </a>
          </p>
        )}
        <div class="actions">
          <button type="button" onClick={close}>
            Close
          </button>
          <button type="submit" class="primary" aria-disabled={isSending}>
            Put
          </button>
        </div>
      </form>
    </dialog>
  );
}
