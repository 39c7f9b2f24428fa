import type { TargetedEvent, VNode } from "preact";
import { useLayoutEffect, useState } from "preact/hooks";
import { useSession } from "../frame/session";
import { formatTime, shardNumber } from "../ui/format";
import { onSubmit } from "../ui/forms";
import { parseQuery, type RecordQuery, STARTS } from "./query";

type Field = keyof RecordQuery;
type Fields = Record<Field, string>;

function toFields(query: RecordQuery, isUtc: boolean): Fields {
  const millis = query.from === "time" ? Date.parse(query.at) : Number.NaN;
  const at = Number.isNaN(millis) ? query.at : formatTime(millis, isUtc).slice(0, 19).replace(" ", "T");
  return { ...query, at, shard: shardNumber(query.shard) };
}

function toQuery(fields: Fields, isUtc: boolean): RecordQuery {
  const query = parseQuery((name) => fields[name as Field]);
  if (query.from === "time") return { ...query, at: new Date(query.at + (isUtc ? "Z" : "")).toISOString() };
  return query.from === "number" ? query : { ...query, at: "" };
}

export function QueryForm({ query, onRun }: { query: RecordQuery; onRun: (query: RecordQuery) => void }): VNode {
  const { isUtc } = useSession();
  const [fields, setFields] = useState(() => toFields(query, isUtc));
  useLayoutEffect(() => setFields(toFields(query, isUtc)), [query, isUtc]);
  const bind = (field: Field): object => ({
    value: fields[field],
    onInput: (event: TargetedEvent<HTMLInputElement | HTMLSelectElement>) =>
      setFields({ ...fields, ...(field === "from" && { at: "" }), [field]: event.currentTarget.value }),
  });
  return (
    <form class="card query" onSubmit={onSubmit(() => onRun(toQuery(fields, isUtc)))}>
      <label>
        From
        <select {...bind("from")}>
          {Object.entries(STARTS).map(([start, label]) => (
            <option key={start} value={start}>
              {label}
            </option>
          ))}
        </select>
      </label>
      {fields.from === "time" && (
        <label>
          {isUtc ? "Time in UTC" : "Local time"}
          <input type="datetime-local" step={1} max="9999-12-31T00:00" required {...bind("at")} />
        </label>
      )}
      {fields.from === "number" && (
        <label class="grow">
          Sequence number
          <input inputmode="numeric" required {...bind("at")} />
        </label>
      )}
      <label class="narrow">
        Shard
        <input placeholder="All" inputmode="numeric" {...bind("shard")} />
      </label>
      <label class="grow">
        Partition key is
        <input placeholder="Any" autocapitalize="off" spellcheck={false} {...bind("key")} />
      </label>
      <label class="grow">
        Data contains
        <input placeholder="Anything" autocapitalize="off" spellcheck={false} {...bind("text")} />
      </label>
      <label class="grow">
        jq is true
        <input placeholder=".price > 100" autocapitalize="off" spellcheck={false} {...bind("jq")} />
      </label>
      <button type="submit" class="primary">
        Search
      </button>
    </form>
  );
}
