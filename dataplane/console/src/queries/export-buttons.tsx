// The page has only some of the rows, and cuts their values. So an export runs the query again, over the same records.

import type { VNode } from "preact";
import { useState } from "preact/hooks";
import type { Client } from "../api/client";
import { type QueryRequest, runQuery } from "../api/queries";
import { useSession } from "../frame/session";
import { download } from "../records/export";
import { formatBytes, formatCountOf } from "../ui/format";
import { ErrorNotice } from "../ui/notices";
import { useLifetime } from "../ui/use-lifetime";
import type { Run } from "./use-run";

const CHARACTERS_MAX = 256 << 20;

async function exportRows(
  client: Client,
  request: QueryRequest,
  signal: AbortSignal,
  onProgress: (text: string) => void,
): Promise<void> {
  // Spreadsheets recognise UTF-8 by the byte order mark.
  const [extension, ...parts]: string[] = request.ExportFormat === "CSV" ? ["csv", "\ufeff"] : ["jsonl"];
  let [characters, rows, errors] = [0, 0, 0];
  for await (const message of runQuery(client, request, signal)) {
    if ("End" in message && !message.End.IsComplete) throw new Error(message.End.Message);
    if ("Progress" in message) {
      [rows, errors] = [rows + message.Progress.Rows, errors + message.Progress.Errors];
      onProgress(
        `${formatCountOf(rows, "row")} exported${errors ? `, ${formatCountOf(errors, "record")} skipped` : ""}`,
      );
    }
    if ("Text" in message) {
      parts.push(message.Text);
      characters += message.Text.length;
    }
    if (characters > CHARACTERS_MAX)
      throw new Error(`An export has at most ${formatBytes(CHARACTERS_MAX)}. Use leat sql query.`);
  }
  download(`${request.Streams[0]}-query.${extension}`, parts);
}

export function ExportButtons({ run: { request, reachedMillis = 0 } }: { run: Run }): VNode {
  const { client } = useSession();
  const lifetime = useLifetime();
  const [isBusy, setBusy] = useState(false);
  const [{ text, error }, setOutcome] = useState<{ text?: string; error?: unknown }>({});
  const save = async (ExportFormat: "CSV" | "JSON"): Promise<void> => {
    if (isBusy) return;
    setBusy(true);
    setOutcome({ text: "Exporting…" });
    const stop = new AbortController();
    const again = { ...request, ExportFormat, EndTimestamp: reachedMillis / 1000 };
    await exportRows(client, again, AbortSignal.any([lifetime, stop.signal]), (text) => setOutcome({ text })).catch(
      (error: unknown) => setOutcome({ error }),
    );
    stop.abort();
    setBusy(false);
  };
  return (
    <>
      <div class="toolbar">
        {(["JSON", "CSV"] as const).map((format) => (
          <button key={format} type="button" aria-disabled={isBusy} onClick={() => save(format)}>
            Export {format}
          </button>
        ))}
        <span class="muted">
          {text}
          {text &&
            request.EndTimestamp === undefined &&
            " (as a query that ends: the last window can be incomplete, and a sort covers all rows)"}
        </span>
      </div>
      <ErrorNotice error={error} />
    </>
  );
}
