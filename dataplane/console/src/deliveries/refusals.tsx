import type { VNode } from "preact";
import type { RefusedRecords } from "../api/replies";
import { useSession } from "../frame/session";
import { formatCountOf, formatSecond } from "../ui/format";
import { explainRefusal } from "./explain";

interface Props {
  refusals: RefusedRecords[];
  onTest: (sequenceNumber: string) => void;
}

export function RefusalsCard({ refusals, onTest }: Props): VNode {
  const { isUtc } = useSession();
  return (
    <section class="card">
      <h2>Refused records</h2>
      {refusals.length > 0 && (
        <ul class="refusals">
          {refusals.map(({ Code, Records, LastTimestamp, LastSequenceNumber }) => (
            <li key={Code}>
              <div class="title-row">
                <strong>{explainRefusal(Code)}</strong>
                {LastSequenceNumber && (
                  <button type="button" class="link" onClick={() => onTest(LastSequenceNumber)}>
                    Examine the last one
                  </button>
                )}
              </div>
              <span class="muted small">
                {formatCountOf(Records, "record")}, the last at {formatSecond(LastTimestamp * 1000, isUtc)} · {Code}
              </span>
            </li>
          ))}
        </ul>
      )}
      <p class="muted small">
        {refusals.length > 0 ? "Counted" : "None"} since the start of the process that delivers.
        {refusals.length > 0 && " The backup has each record with its error message."}
      </p>
    </section>
  );
}
