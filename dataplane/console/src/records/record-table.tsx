import type { ComponentChildren, VNode } from "preact";
import { useState } from "preact/hooks";
import { useSession } from "../frame/session";
import { formatBytes, formatTime, shardNumber } from "../ui/format";
import { usePage } from "../ui/pages";
import { download, toCsvLines, toJsonLines } from "./export";
import { type FoundRecord, recordId } from "./record";
import { RecordDetails } from "./record-details";

interface Props {
  name: string;
  records: FoundRecord[];
  /** Called when the user opens a record. */
  onOpen?: () => void;
  /** The content of the bar above the table. */
  children: ComponentChildren;
}

export function RecordTable({ name, records, onOpen, children }: Props): VNode {
  const page = usePage(records, 100);
  const fileName = name.split("/").at(-1);
  return (
    <section class="card flush" aria-label="Records">
      <div class="toolbar">
        {children}
        {records.length > 0 && (
          <>
            <button type="button" onClick={() => download(`${fileName}.jsonl`, toJsonLines(records))}>
              Export JSON
            </button>
            <button type="button" onClick={() => download(`${fileName}.csv`, toCsvLines(records))}>
              Export CSV
            </button>
          </>
        )}
      </div>
      {records.length > 0 && (
        <div class="record-row heading" aria-hidden="true">
          <span>Arrived</span>
          <span>Shard</span>
          <span>Partition key</span>
          <span>Data</span>
          <span class="number">Size</span>
        </div>
      )}
      {page.items.map((record) => (
        <RecordRow key={recordId(record)} name={name} record={record} onOpen={onOpen} />
      ))}
      {page.pager}
    </section>
  );
}

function RecordRow({ name, record, onOpen }: { name: string; record: FoundRecord; onOpen?: () => void }): VNode {
  const { isUtc } = useSession();
  const [isOpen, setOpen] = useState(false);
  const toggle = (isNowOpen: boolean): void => {
    setOpen(isNowOpen);
    if (isNowOpen) onOpen?.();
  };
  return (
    <details class="record" onToggle={(event) => toggle(event.currentTarget.open)}>
      <summary class="record-row">
        <span class="muted">{formatTime(record.millis, isUtc)}</span>
        <span class="muted shard">{shardNumber(record.shardId)}</span>
        <span class="key">{record.key}</span>
        <span class="preview">
          {record.subSequenceNumber !== undefined && <span class="badge">KPL</span>}
          {record.compression && <span class="badge">{record.compression}</span>}
          {record.preview}
        </span>
        <span class="muted number size">{formatBytes(record.data.length)}</span>
      </summary>
      {isOpen && <RecordDetails name={name} record={record} />}
    </details>
  );
}
