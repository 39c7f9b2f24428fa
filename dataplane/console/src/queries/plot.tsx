import type { VNode } from "preact";
import { useMemo, useState } from "preact/hooks";
import type { Column, Row } from "../api/queries";
import { formatCount } from "../ui/format";
import { TimeChart } from "../ui/time-chart";
import { LINES_MAX, toSeries } from "./series";
import { isNumber, isText } from "./sql";

const NONE = -1;

export function Plot({ columns, rows }: { columns: Column[]; rows: Row[] }): VNode {
  const [value, setValue] = useState(columns.findLastIndex(isNumber));
  const [group, setGroup] = useState(columns.findIndex(isText));
  const name = columns[value]?.Name ?? "";
  const series = useMemo(
    () => toSeries(rows, value, group === NONE ? undefined : group, name),
    [rows, value, group, name],
  );
  const options = (isOffered: (column: Column) => boolean): (VNode | false)[] =>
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
          <select value={group} onChange={(event) => setGroup(Number(event.currentTarget.value))}>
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
      {series.groupCount > LINES_MAX && (
        <p class="muted small">
          These are the largest {LINES_MAX} of {formatCount(series.groupCount)} lines.
        </p>
      )}
    </section>
  );
}
