// Shows what a delivery makes of one record.

import type { VNode } from "preact";
import { useCallback, useEffect, useRef, useState } from "preact/hooks";
import { type DryRunInput, testDelivery } from "../api/deliveries";
import type { DryRunPart, DryRunReply } from "../api/replies";
import { fromBase64, toBase64, toHexDump, toText } from "../records/bytes";
import { formatBytes, formatCountOf } from "../ui/format";
import { onSubmit } from "../ui/forms";
import { ErrorNotice, Loading } from "../ui/notices";
import { ScrollingText } from "../ui/scrolling-text";
import { type LoadResource, useResourceQuery } from "../ui/use-resource";
import { explainRefusal } from "./explain";

interface Props {
  name: string;
  /** Each new object starts a dry run. */
  input?: DryRunInput;
  onInput: (input: DryRunInput) => void;
}

export function DryRunCard({ name, input, onInput }: Props): VNode {
  const load = useCallback<LoadResource<DryRunReply | undefined>>(
    async (client, name, signal) => input && testDelivery(client, name, input, signal),
    [input],
  );
  const { data: run, error } = useResourceQuery(name, load);
  const [draft, setDraft] = useState({ data: "", isBase64: false });
  const [inputError, setInputError] = useState<string>();
  const card = useRef<HTMLElement>(null);
  useEffect(() => {
    if (!run || input?.Data !== undefined) return;
    const text = toText(fromBase64(run.Data));
    setDraft({ data: text ?? run.Data, isBase64: text === undefined });
    card.current?.scrollIntoView({ block: "nearest" });
  }, [run, input]);
  const test = (): void => {
    try {
      onInput({ Data: toBase64(draft.isBase64 ? fromBase64(draft.data) : new TextEncoder().encode(draft.data)) });
      setInputError(undefined);
    } catch {
      setInputError("The record is not valid Base64. Correct it, or try it as text.");
    }
  };
  return (
    <section class="card dry-run" ref={card}>
      <h2>Dry run</h2>
      <form onSubmit={onSubmit(test)}>
        <label>
          A record. Nothing is stored or sent.
          <textarea
            rows={5}
            autocapitalize="off"
            spellcheck={false}
            value={draft.data}
            onInput={(event) => setDraft({ ...draft, data: event.currentTarget.value })}
          />
        </label>
        <div class="actions">
          <label class="check grow">
            <input
              type="checkbox"
              checked={draft.isBase64}
              onChange={(event) => setDraft({ ...draft, isBase64: event.currentTarget.checked })}
            />
            Base64
          </label>
          <button type="button" onClick={() => onInput({})}>
            Try the newest record
          </button>
          <button type="submit" class="primary">
            Try
          </button>
        </div>
      </form>
      <ErrorNotice error={inputError ?? error} />
      {input && !run && !error && <Loading />}
      <div class="stack" role="status">
        {run && <Results run={run} />}
      </div>
    </section>
  );
}

function Results({ run }: { run: DryRunReply }): VNode {
  return (
    <>
      {run.Results.map((result, at) => (
        <Result key={at} result={result} />
      ))}
      {run.Dropped > 0 && <p class="notice warning">Processing drops {formatCountOf(run.Dropped, "record")}.</p>}
      {run.IsIncomplete && (
        <p class="notice warning">The dry run has ended early. It follows 20 parts of up to 256 KiB, for 2 seconds.</p>
      )}
    </>
  );
}

function Result({ result }: { result: DryRunPart }): VNode {
  if (result.Type === "REFUSED") {
    return (
      <div class="notice bad">
        <strong>Refused. {explainRefusal(result.Code)}.</strong>
        <code>{result.Message}</code>
        {result.Message.startsWith("the program takes too") && (
          <span>A delivery has 16 times the limits of a dry run.</span>
        )}
      </div>
    );
  }
  const bytes = fromBase64(result.Data);
  const isCut = bytes.length < result.Bytes;
  // The cut can be within a character.
  const text = [0, ...(isCut ? [1, 2, 3] : [])]
    .map((drop) => toText(bytes.subarray(0, bytes.length - drop)))
    .find(Boolean);
  return (
    <div class="notice">
      <strong>{result.Type === "SENT" ? "Goes to the function or the webhook" : "Goes to the destination"}</strong>
      {result.ObjectKey && (
        <span>
          In an object like <code>{result.ObjectKey}</code>
        </span>
      )}
      <ScrollingText isWrapped={text !== undefined}>{text ?? toHexDump(bytes)}</ScrollingText>
      {isCut && <span class="muted small">This is the start of {formatBytes(result.Bytes)}.</span>}
    </div>
  );
}
