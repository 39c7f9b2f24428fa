import type { VNode } from "preact";
import type { Link } from "../api/replies";
import { addressOf, labelOf } from "../ui/links";
import { type Graph, type GraphNode, PRODUCERS } from "./graph";
import type { Resource } from "./inventory";

/** In pixels. */
const NODE = { width: 168, height: 66 };
const STEP = { x: 216, y: 78 };

export function FlowGraph({ graph, hasGaps }: { graph: Graph; hasGaps: boolean }): VNode {
  const size = { width: (graph.columns - 1) * STEP.x + NODE.width, height: (graph.rows - 1) * STEP.y + NODE.height };
  return (
    <div class="flow-graph" style={toVariables(size)}>
      <svg {...size} aria-hidden="true">
        {graph.nodes.flatMap((source) =>
          source.targets.map((target) => <Edge key={`${source.id} ${target.id}`} source={source} target={target} />),
        )}
      </svg>
      {graph.nodes.map((node) => (
        <div
          key={node.id}
          style={{
            "--column": node.column,
            ...toVariables({ ...NODE, left: node.column * STEP.x, top: node.row * STEP.y }),
          }}
        >
          <NodeCard link={node.link} resource={node.resource} hasGaps={hasGaps} />
        </div>
      ))}
    </div>
  );
}

/** The style sheet uses them only on wide screens. */
function toVariables(lengths: Record<string, number>): Record<string, string> {
  return Object.fromEntries(Object.entries(lengths).map(([name, length]) => [`--${name}`, `${length}px`]));
}

function Edge({ source, target }: { source: GraphNode; target: GraphNode }): VNode {
  const [x1, y1] = [source.column * STEP.x + NODE.width, source.row * STEP.y + NODE.height / 2];
  const [x2, y2] = [target.column * STEP.x, target.row * STEP.y + NODE.height / 2];
  const bend = (STEP.x - NODE.width) * 0.6;
  const ends = [source.resource ?? [], target.resource ?? []].flat();
  const isBlocked = source.resource?.health.tone === "bad" && source.link.Type !== "stream";
  const state = isBlocked ? "blocked" : ends.length > 0 && ends.every((end) => end.isBusy) ? "flowing" : undefined;
  return (
    <g class={state}>
      <path class="line" d={`M${x1} ${y1}C${x1 + bend} ${y1} ${x2 - bend} ${y2} ${x2 - 6} ${y2}`} />
      <path class="tip" d={`M${x2 - 1} ${y2}l-7 -4v8z`} />
    </g>
  );
}

export function NodeCard({ link, resource, hasGaps }: { link: Link; resource?: Resource; hasGaps?: boolean }): VNode {
  if (link.Type === PRODUCERS) return <div class="node outside">Producers</div>;
  const address = addressOf(link);
  const { tone = "neutral", label, problem } = resource?.health ?? {};
  const content = (
    <>
      <span class="muted small">{labelOf(link.Type)}</span>
      <strong title={link.Name}>{link.Name}</strong>
      {address && (
        <span class="figure small">
          {problem ? label : (resource?.figure ?? (hasGaps ? "Not checked" : "Not found"))}
        </span>
      )}
    </>
  );
  return address ? (
    <a class={`node ${link.Type} ${tone}`} href={address}>
      {content}
    </a>
  ) : (
    <div class="node outside">{content}</div>
  );
}
