// Arranges resources as graphs in which records flow from left to right.

import type { Link } from "../api/replies";
import type { Resource } from "./inventory";

export const PRODUCERS = "producers";

export interface GraphNode {
  id: string;
  link: Link;
  /** Absent for things outside Leat, and for resources that are missing or that the key may not see. */
  resource?: Resource;
  sources: GraphNode[];
  targets: GraphNode[];
  column: number;
  /** It can be between two rows. */
  row: number;
}

/** Nodes that are connected with each other. */
export interface Graph {
  nodes: GraphNode[];
  columns: number;
  rows: number;
}

export interface Flows {
  /** Those with a problem are first, and then large ones. */
  graphs: Graph[];
  /** The resources without connections, busy ones first. */
  unconnected: Resource[];
}

const OWN_TYPES = ["stream", "deliveryStream", "application", "videoStream"];

export function arrange(resources: Resource[]): Flows {
  const groups = connectedGroups(connect(resources));
  const unconnected = groups.flatMap(([only, ...others]) => (others.length === 0 && only?.resource) || []);
  const graphs = groups.filter((nodes) => nodes.length > 1).map(place);
  const hasProblem = (graph: Graph): number => Number(graph.nodes.some((node) => node.resource?.health.problem));
  return {
    graphs: graphs.sort((a, b) => hasProblem(b) - hasProblem(a) || b.nodes.length - a.nodes.length),
    unconnected: unconnected.sort((a, b) => Number(b.isBusy) - Number(a.isBusy)),
  };
}

function connect(resources: Resource[]): GraphNode[] {
  const nodes = new Map<string, GraphNode>();
  const nodeOf = (link: Link, owner?: GraphNode): GraphNode => {
    // Equal names outside Leat can be different things, such as buckets on two servers.
    const id = [link.Type, link.Name, OWN_TYPES.includes(link.Type) ? "" : owner?.id].join("/");
    const node = nodes.get(id) ?? { id, link, sources: [], targets: [], column: 0, row: 0 };
    nodes.set(id, node);
    return node;
  };
  const join = (source: GraphNode, target: GraphNode): void => {
    source.targets.push(target);
    target.sources.push(source);
  };
  for (const resource of resources) {
    const node = nodeOf(resource.link);
    node.resource = resource;
    for (const input of resource.inputs) join(nodeOf(input, node), node);
    for (const output of resource.outputs) join(node, nodeOf(output, node));
  }
  for (const node of [...nodes.values()]) {
    const takesProducers = node.resource && node.link.Type !== "application";
    if (takesProducers && node.sources.length === 0 && node.targets.length > 0) {
      join(nodeOf({ Type: PRODUCERS, Name: "" }, node), node);
    }
  }
  return [...nodes.values()];
}

function connectedGroups(nodes: GraphNode[]): GraphNode[][] {
  const grouped = new Set<GraphNode>();
  return nodes.flatMap((first) => {
    if (grouped.has(first)) return [];
    const group = new Set([first]);
    for (const node of group) {
      grouped.add(node);
      for (const neighbour of [...node.sources, ...node.targets]) group.add(neighbour);
    }
    return [[...group]];
  });
}

/** A search along the flow gives each end a row, and puts each other node in the middle of the nodes that it leads to. */
function place(group: GraphNode[]): Graph {
  const visited = new Set<GraphNode>();
  const finished: GraphNode[] = [];
  let rows = 0;
  const visit = (node: GraphNode): number[] => {
    if (visited.has(node)) return [];
    visited.add(node);
    const below = node.targets.flatMap(visit);
    node.row = below.length > 0 ? (Math.min(...below) + Math.max(...below)) / 2 : rows++;
    finished.push(node);
    return [node.row];
  };
  // A cycle has no node without sources.
  for (const node of [...group.filter((node) => node.sources.length === 0), ...group]) visit(node);
  // In this order, the sources of a node come before it, except for those that close a cycle.
  const placed = new Set<GraphNode>();
  for (const node of finished.toReversed()) {
    node.column = Math.max(
      0,
      ...node.sources.filter((source) => placed.has(source)).map((source) => source.column + 1),
    );
    placed.add(node);
  }
  return { nodes: [...visited], rows, columns: 1 + Math.max(...group.map((node) => node.column)) };
}
