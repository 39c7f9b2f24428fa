import type { VNode } from "preact";
import { useMemo, useState } from "preact/hooks";
import { link } from "../frame/route";
import { LiveRecords } from "./live-records";
import { parseQuery, type RecordQuery } from "./query";
import { QueryForm } from "./query-form";
import { SearchResults } from "./search-results";

export function RecordsTab({ name, parameters }: { name: string; parameters: URLSearchParams }): VNode {
  const query = useMemo(() => parseQuery((parameter) => parameters.get(parameter) ?? ""), [parameters]);
  // Submitting the same query again starts it again.
  const [runs, setRuns] = useState(0);
  const run = (next: RecordQuery): void => {
    const before = location.hash;
    location.hash = link(["streams", name, "records"], { ...next });
    if (location.hash === before) setRuns(runs + 1);
  };
  const key = `${parameters} ${runs}`;
  return (
    <>
      <QueryForm query={query} onRun={run} />
      {query.from === "newest" ? (
        <LiveRecords key={key} name={name} query={query} onSearchAll={() => run({ ...query, from: "oldest" })} />
      ) : (
        <SearchResults key={key} name={name} query={query} />
      )}
    </>
  );
}
