import { expect, test } from "@playwright/test";
import type { Link } from "../../src/api/replies";
import { healthOfConsumer } from "../../src/consumers/health";
import { arrange } from "../../src/overview/graph";
import type { Resource } from "../../src/overview/inventory";

const stream = (Name: string): Link => ({ Type: "stream", Name });

function resource(link: Link, inputs: Link[] = [], outputs: Link[] = [], problem?: string): Resource {
  return { link, inputs, outputs, health: { tone: "good", label: "", problem }, figure: "", isBusy: false };
}

function application(Name: string, inputs: string[], outputs: string[], problem?: string): Resource {
  return resource({ Type: "application", Name }, inputs.map(stream), outputs.map(stream), problem);
}

/** Each node as its name, its column and its row. */
function places(resources: Resource[]): string[] {
  return arrange(resources).graphs.map(({ nodes }) =>
    nodes.map(({ link, column, row }) => `${link.Name || link.Type} ${column} ${row}`).join(", "),
  );
}

test("records flow to the right, and a node is in the middle of its targets", () => {
  const resources = [
    resource(stream("in")),
    application("one", ["in"], ["a", "b"]),
    application("two", ["in", "b"], []),
  ];
  expect(places(resources)).toEqual(["producers 0 0.5, in 1 0.5, one 2 0.5, a 3 0, b 3 1, two 4 1"]);
});

test("a cycle has a place for each node", () => {
  const resources = [application("there", ["a"], ["b"]), application("back", ["b"], ["a"])];
  expect(places(resources)).toEqual(["there 0 0, b 1 0, back 2 0, a 3 0"]);
});

test("graphs with a problem are first, and equal names outside Leat do not connect", () => {
  const lake = { Type: "s3", Name: "lake" };
  const delivery = (Name: string, problem?: string): Resource =>
    resource({ Type: "deliveryStream", Name }, [], [lake], problem);
  const resources = [delivery("well"), resource(stream("alone")), delivery("ill", "It fails.")];
  expect(places(resources)).toEqual(["producers 0 0, ill 1 0, lake 2 0", "producers 0 0, well 1 0, lake 2 0"]);
  expect(arrange(resources).unconnected.map(({ link }) => link.Name)).toEqual(["alone"]);
});

test("a consumer is a problem when it is far behind, or its records expire", () => {
  const stream = { StreamName: "clicks", ErrorMessage: null, WorkerCount: 1, ShardCount: 1, Shards: [] };
  const label = (Seconds: number, ExpiredRecords: number): string =>
    healthOfConsumer({ ErrorMessage: null, Streams: [{ ...stream, Lag: { Seconds, Records: 1, ExpiredRecords } }] })
      .label;
  expect([label(300, 0), label(301, 0), label(0, 1)]).toEqual(["On time", "Behind", "Losing records"]);
});
