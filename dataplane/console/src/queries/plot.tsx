import type { VNode } from "preact";
import { useMemo, useState } from "preact/hooks";
import type { QueryRow, ResultColumn } from "../api/replies";
import { formatCount } from "../ui/format";
import { TimeChart } from "../ui/time-chart";
import { LINES_MAX, toSeries } from "./series";
import { isNumber, isText } from "./sql";

const NONE = -1;
const CHOICES_MAX = 40;

export function Plot({ columns, rows }: { columns: ResultColumn[]; rows: QueryRow[] }): VNode {
  const [value, setValue] = useState(columns.findLastIndex(isNumber));
  const [group, setGroup] = useState(columns.findIndex(isText));
  const [chosen, setChosen] = useState<string[]>();
  const name = columns[value]?.Name ?? "";
  const series = useMemo(
    () => toSeries(rows, value, group === NONE ? undefined : group, name, chosen),
    [rows, value, group, name, chosen],
  );
  const shown = chosen ?? series.labels;
  // A further line replaces the one that was chosen first.
  const toggle = (line: string): void =>
    setChosen(shown.includes(line) ? shown.filter((it) => it !== line) : [...shown, line].slice(-LINES_MAX));
  const changeGroup = (column: number): void => {
    setGroup(column);
    setChosen(undefined);
  };
  const options = (isOffered: (column: ResultColumn) => boolean): (VNode | false)[] =>
    columns.map(
      (column, at) =>
        isOffered(column) && (
          <option key={at} value={at}>
            {column.Name}
          </option>
        ),
    );
  return (
    <section class="card">
      <div class="title-row">
        <h2 class="grow">Plot</h2>
        <label class="check">
          Value
          <select value={value} onChange={(event) => setValue(Number(event.currentTarget.value))}>
            {options(isNumber)}
          </select>
        </label>
        <label class="check">
          Lines by
          <select value={group} onChange={(event) => changeGroup(Number(event.currentTarget.value))}>
            <option value={NONE}>Nothing</option>
            {options((column) => column !== columns[value])}
          </select>
        </label>
      </div>
      <TimeChart
        labels={series.labels}
        description={`${name} over time. The table has the values.`}
        points={series.points}
        format={formatCount}
      />
      {(chosen || series.names.length > LINES_MAX) && (
        <fieldset class="line-choice">
          <legend class="muted small">
            Choose up to {LINES_MAX} of {formatCount(series.names.length)} lines
          </legend>
          {[...new Set([...shown, ...series.names.slice(0, CHOICES_MAX)])].sort().map((line) => (
            <label key={line} class="check">
              <input type="checkbox" checked={shown.includes(line)} onChange={() => toggle(line)} />
              {line.slice(0, 30) || "(empty)"}
            </label>
          ))}
        </fieldset>
      )}
    </section>
  );
}
