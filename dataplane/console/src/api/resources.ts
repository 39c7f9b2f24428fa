// What the statuses of delivery streams, applications and video streams have in common. Times are in Unix seconds.

import type { Service } from "./client";

export const RESOURCES: Service = { signingName: "leat", targetPrefix: "LeatResources_v1" };

/** A source or a destination of records. `Type` is the name of its field in manifests, such as `stream` or `s3`. */
export interface Link {
  Type: string;
  Name: string;
}

export interface ResourceStatus {
  ErrorMessage: string | null;
  Inputs: Link[];
  Outputs: Link[];
}
