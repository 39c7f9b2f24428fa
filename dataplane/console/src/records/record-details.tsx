import type { ComponentChildren, VNode } from "preact";
import { useCallback, useMemo, useState } from "preact/hooks";
import { formatBytes } from "../ui/format";
import { ScrollingText } from "../ui/scrolling-text";
import { Switch } from "../ui/switch";
import { useQuery } from "../ui/use-query";
import { toHexDump } from "./bytes";
import { download } from "./export";
import { indentJson, isJson } from "./json";
import { PutDialog } from "./put-dialog";
import { type Content, readContent, type UserRecord } from "./record";

/** More would make the page slow. */
const SHOWN_BYTES_MAX = 128 << 10;

type Format = "JSON" | "Text" | "Hex";

function formatsOf({ bytes, text }: Content): [Format, ...Format[]] {
  if (text === undefined) return ["Hex"];
  return bytes.length <= SHOWN_BYTES_MAX && isJson(text) ? ["JSON", "Text", "Hex"] : ["Text", "Hex"];
}

function show({ bytes, text = "" }: Content, format: Format): ComponentChildren {
  const start = bytes.subarray(0, SHOWN_BYTES_MAX);
  if (format === "Hex") return toHexDump(start);
  if (format === "Text") return new TextDecoder().decode(start, { stream: true });
  return indentJson(text).map((token, at) =>
    token.type === "punctuation" ? (
      token.text
    ) : (
      <span key={at} class={`json-${token.type}`}>
        {token.text}
      </span>
    ),
  );
}

export function RecordDetails({ name, record }: { name: string; record: UserRecord }): VNode | null {
  const { data: content } = useQuery(useCallback(() => readContent(record.data), [record]));
  const [chosen, choose] = useState<Format>();
  const [isSending, setSending] = useState(false);
  const formats = useMemo(() => content && formatsOf(content), [content]);
  const format = chosen ?? formats?.[0];
  const shown = useMemo(() => content && format && show(content, format), [content, format]);
  if (!content || !formats) return null;
  return (
    <div class="record-details">
      <div class="toolbar">
        <Switch choices={formats} chosen={format} onChoose={choose} />
        <button type="button" onClick={() => download(`${record.sequenceNumber}.bin`, [record.data])}>
          Download
        </button>
        <button type="button" onClick={() => setSending(true)}>
          Send again
        </button>
      </div>
      <ScrollingText isWrapped={format !== "Hex"}>{shown}</ScrollingText>
      {content.bytes.length > SHOWN_BYTES_MAX && (
        <p class="muted small">
          These are the first {formatBytes(SHOWN_BYTES_MAX)} of {formatBytes(content.bytes.length)}. The download is
          complete.
        </p>
      )}
      <dl class="properties">
        <dt>Partition key</dt>
        <dd>{record.key || "–"}</dd>
        <dt>Shard</dt>
        <dd>{record.shardId}</dd>
        <dt>Sequence number</dt>
        <dd>{record.sequenceNumber}</dd>
        {record.subSequenceNumber !== undefined && (
          <>
            <dt>Subsequence number</dt>
            <dd>{record.subSequenceNumber}</dd>
          </>
        )}
      </dl>
      {isSending && <PutDialog name={name} original={record} onClose={() => setSending(false)} />}
    </div>
  );
}
