// Resources as manifests.

import { toBase64 } from "../records/bytes";
import { type Client, readFile, type Service } from "./client";
import type { Applied, Checked } from "./replies";
import { RESOURCES } from "./resources";

const MANIFESTS: Service = { signingName: "leat", targetPrefix: "Leat_v1" };
const FIRST_FIELDS = ["name", "runtime", "shardCount", "source", "start"];
/** The server puts this in the place of passwords in URLs. */
export const HIDDEN_PASSWORD = "HIDDEN_PASSWORD";

export type Json = string | number | boolean | null | Json[] | JsonObject;
export type JsonObject = { [field: string]: Json };

export type Manifest = {
  apiVersion: string;
  kind: string;
  metadata: JsonObject & { name: string };
  spec: Json;
};

/** The parts of OpenAPI's schemas that Leat's resources use. */
export interface Schema {
  type?: "object" | "array" | "string" | "integer" | "number" | "boolean";
  description?: string;
  properties?: Record<string, Schema>;
  additionalProperties?: Schema;
  required?: string[];
  items?: Schema;
  minItems?: number;
  enum?: (string | null)[];
  minimum?: number;
  maximum?: number;
  "x-kubernetes-int-or-string"?: boolean;
  "x-kubernetes-validations"?: { rule: string }[];
}

export function newManifest(kind: string, name: string, spec: Json): Manifest {
  return { apiVersion: "leat.dev/v1alpha1", kind, metadata: { name }, spec };
}

export function getSchema(kind: string): Promise<Schema> {
  return readFile(`schemas/${kind}.json`);
}

export async function getManifest(client: Client, Kind: string, Name: string, signal?: AbortSignal): Promise<Manifest> {
  const { Manifest } = await client.call<{ Manifest: Manifest }>(RESOURCES, "GetManifest", { Kind, Name }, signal);
  return { ...Manifest, spec: reordered(Manifest.spec) };
}

/** The server sorts fields by the alphabet, and people look for some of them first. */
function reordered(value: Json): Json {
  if (typeof value !== "object" || value === null) return value;
  if (Array.isArray(value)) return value.map(reordered);
  const fields = Object.entries(value).sort(
    ([a], [b]) => Number(FIRST_FIELDS.includes(b)) - Number(FIRST_FIELDS.includes(a)),
  );
  return Object.fromEntries(fields.map(([field, member]) => [field, reordered(member)]));
}

export function checkManifest(client: Client, Manifest: Manifest, signal: AbortSignal): Promise<Checked> {
  return client.call(RESOURCES, "CheckManifest", { Manifest }, signal);
}

export function applyManifest(client: Client, yaml: string): Promise<Applied> {
  const Files = [{ Name: "manifest", Content: toBase64(new TextEncoder().encode(yaml)) }];
  return client.call(MANIFESTS, "ApplyManifests", { Files });
}
