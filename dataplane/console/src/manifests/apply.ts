// Applies manifests without overwriting what the user has not seen.

import { type Client, hasCode } from "../api/client";
import { applyManifest, getManifest, type JsonObject, type Manifest } from "../api/manifests";
import type { Applied } from "../api/replies";
import { toYaml } from "./yaml";

/** A resource as it was when the user began to edit it. */
export interface Original {
  /** Its name in the AWS API. */
  name: string;
  manifest: Manifest;
}

/** The name of a new resource in the AWS API. */
export function awsNameOf({ metadata, spec }: Manifest): string {
  const { streamName, applicationName } = spec as JsonObject;
  return String(streamName ?? applicationName ?? metadata.name);
}

export async function create(client: Client, manifests: Manifest[]): Promise<Applied> {
  for (const manifest of manifests) {
    const name = awsNameOf(manifest);
    const existing = await getManifest(client, manifest.kind, name).catch((error: unknown) => {
      if (!hasCode(error, "ResourceNotFoundException")) throw error;
    });
    if (existing) throw new Error(`The ${manifest.kind} ${name} exists already. Choose another name.`);
  }
  return applyManifest(client, toYaml(manifests));
}

/** Returns also the resource as it is now. */
export async function edit(client: Client, original: Original, edited: Manifest): Promise<[Applied, Original]> {
  const { name } = original;
  const isSame = (a: unknown, b: unknown): boolean => JSON.stringify(a) === JSON.stringify(b);
  if (awsNameOf(edited) !== name) throw new Error(`The name cannot change. It is ${name}.`);
  if (!isSame(await getManifest(client, edited.kind, name), original.manifest)) {
    throw new Error(`${name} has changed since you opened it. Open it again, so that you do not undo the change.`);
  }
  const { Changes, Warnings } = await applyManifest(client, toYaml([edited]));
  const manifest = await getManifest(client, edited.kind, name);
  const [before, wanted, after] = [original.manifest.spec, edited.spec, manifest.spec] as JsonObject[];
  const kept = Object.keys(before ?? {}).filter(
    (field) => !isSame(wanted?.[field], before?.[field]) && isSame(after?.[field], before?.[field]),
  );
  const warnings = kept.map((field) => `spec.${field} has kept its value. To remove it, use the AWS API.`);
  return [
    { Changes, Warnings: [...Warnings, ...warnings] },
    { name, manifest },
  ];
}
