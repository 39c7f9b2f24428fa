import type { VNode } from "preact";
import { useCallback, useMemo, useState } from "preact/hooks";
import { link } from "../frame/route";
import { useSession } from "../frame/session";
import { formatCount, formatCountOf, formatSecond } from "../ui/format";
import { HealthBadge } from "../ui/health";
import { addressOf } from "../ui/links";
import { EmptyState, ErrorNotice } from "../ui/notices";
import { usePage } from "../ui/pages";
import { REFRESH_MILLIS, useQuery } from "../ui/use-query";
import { useTitle } from "../ui/use-title";
import { CameraTile } from "../video/camera-tile";
import { FlowGraph, NodeCard } from "./flow-graph";
import { arrange } from "./graph";
import {
  APPLICATIONS,
  CAMERAS,
  DELIVERIES,
  FAN_OUT_CONSUMERS,
  type Inventory,
  KCL_APPLICATIONS,
  loadInventory,
  type Resource,
  STREAMS,
} from "./inventory";

const KINDS = [STREAMS, APPLICATIONS, DELIVERIES, KCL_APPLICATIONS, FAN_OUT_CONSUMERS, CAMERAS];
const PLAYING_MAX = 2;
const PROGRESS_STEP = 50;

export function Overview(): VNode {
  useTitle("Overview");
  const { client, isUtc } = useSession();
  const [progress, setProgress] = useState("Loading…");
  const load = useCallback(
    (signal: AbortSignal) =>
      loadInventory(KINDS, client, signal, (checked, total) => {
        if (checked % PROGRESS_STEP === 0) setProgress(`Checked ${formatCount(checked)} of ${formatCount(total)}…`);
      }),
    [client],
  );
  const { data, error } = useQuery(load, REFRESH_MILLIS);
  return (
    <>
      <div class="title-row">
        <h1>Overview</h1>
        {data && <span class="muted">Checked at {formatSecond(data.millis, isUtc).slice(11)}</span>}
      </div>
      <ErrorNotice error={error} />
      {!data && !error && <p class="loading">{progress}</p>}
      {data && data.gaps.length > 0 && <p class="notice warning">{data.gaps.join(" ")}</p>}
      {data && data.resources.length > 0 && (
        <>
          <Problems resources={data.resources} isCurrent={!error} />
          <Flows {...data} />
        </>
      )}
      {data?.resources.length === 0 && data.gaps.length === 0 && (
        <EmptyState title="Nothing flows yet">
          <p>
            Begin with <a href={link(["streams"])}>a stream</a>, or with <a href={link(["video"])}>a camera</a>.
          </p>
          <p>
            To see all services at work, run <code>leat demo</code>.
          </p>
        </EmptyState>
      )}
    </>
  );
}

function Problems({ resources, isCurrent }: { resources: Resource[]; isCurrent: boolean }): VNode | null {
  const withTone = (tone: string): Resource[] => resources.filter((resource) => resource.health.tone === tone);
  const troubled = [...withTone("bad"), ...withTone("warning")];
  const page = usePage(troubled, 5);
  if (troubled.length === 0) {
    return isCurrent ? (
      <p class="notice">
        <strong>No problems in {formatCountOf(resources.length, "resource")}</strong>
      </p>
    ) : null;
  }
  return (
    <section class="card flush">
      <h2>{formatCountOf(troubled.length, "problem")}</h2>
      <ul class="problems">
        {page.items.map(({ link, health }) => (
          <li key={addressOf(link)}>
            <span>
              <a href={addressOf(link)}>{link.Name}</a> <HealthBadge health={health} />
            </span>
            <span>
              {health.problem} {health.detail && <code class="muted">{health.detail}</code>}
            </span>
          </li>
        ))}
      </ul>
      {page.pager}
    </section>
  );
}

function Flows({ resources, gaps }: Inventory): VNode {
  const flows = useMemo(() => arrange(resources), [resources]);
  const graphs = usePage(flows.graphs, 8);
  const unconnected = usePage(flows.unconnected, 24);
  const cameras = resources.filter(({ link, isBusy }) => link.Type === CAMERAS.type && isBusy).slice(0, PLAYING_MAX);
  return (
    <div class={cameras.length > 0 ? "with-sidebar" : undefined}>
      <div class="stack">
        {graphs.items.length > 0 && (
          <section class="card flush">
            <h2>What flows where</h2>
            <div class="flows">
              {graphs.items.map((graph) => (
                <FlowGraph key={graph.nodes[0]?.id} graph={graph} hasGaps={gaps.length > 0} />
              ))}
            </div>
            {graphs.pager}
          </section>
        )}
        {unconnected.items.length > 0 && (
          <section class="card flush">
            <h2>Without connections within Leat</h2>
            <div class="nodes">
              {unconnected.items.map((resource) => (
                <NodeCard key={addressOf(resource.link)} link={resource.link} resource={resource} />
              ))}
            </div>
            {unconnected.pager}
          </section>
        )}
      </div>
      <div class="stack">
        {cameras.map(({ link }) => (
          <CameraTile key={link.Name} name={link.Name} isPlaying />
        ))}
      </div>
    </div>
  );
}
