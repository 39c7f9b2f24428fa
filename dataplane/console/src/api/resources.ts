// What the statuses of delivery streams, applications and video streams have in common. Times are in Unix seconds.

import type { Service } from "./client";
import type { DeliveryStatus } from "./replies";

export const RESOURCES: Service = { signingName: "leat", targetPrefix: "LeatResources_v1" };

export type ResourceStatus = Pick<DeliveryStatus, "ErrorMessage" | "Inputs" | "Outputs">;
