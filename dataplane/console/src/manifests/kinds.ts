import { deleteApplication } from "../api/applications";
import type { Client } from "../api/client";
import { deleteDelivery } from "../api/deliveries";
import type { Json } from "../api/manifests";
import { deleteStream } from "../api/streams";
import { deleteCamera } from "../api/video";

export interface ManifestKind {
  kind: string;
  noun: string;
  /** The start of a new resource. */
  example: { name: string; spec: Json };
  /** What a deletion destroys. */
  loss: string;
  remove: (client: Client, name: string) => Promise<void>;
}

const FIND_ERRORS = `CREATE TABLE clicks (page STRING, status INT)
  WITH ('connector' = 'kinesis', 'stream' = 'clicks', 'format' = 'json');
CREATE TABLE errors (page STRING)
  WITH ('connector' = 'kinesis', 'stream' = 'errors', 'format' = 'json');
INSERT INTO errors SELECT page FROM clicks WHERE status >= 500;
`;

/** By the section of the console. */
export const KINDS = {
  streams: {
    kind: "Stream",
    noun: "stream",
    loss: "all its records and its registered consumers",
    remove: deleteStream,
    example: { name: "clicks", spec: { shardCount: 2 } },
  },
  deliveries: {
    kind: "DeliveryStream",
    noun: "delivery",
    loss: "the records that were sent to it and are not delivered yet",
    remove: deleteDelivery,
    example: {
      name: "archive",
      spec: { destination: {} },
    },
  },
  applications: {
    kind: "AnalyticsApp",
    noun: "application",
    loss: "its state and its snapshots",
    remove: deleteApplication,
    example: { name: "find-errors", spec: { runtime: "SQL", sql: { dialect: "Flink", code: FIND_ERRORS } } },
  },
  video: {
    kind: "VideoStream",
    noun: "video stream",
    loss: "all its recordings",
    remove: deleteCamera,
    example: { name: "gate", spec: { retentionHours: 24 } },
  },
} satisfies Record<string, ManifestKind>;

export type Section = keyof typeof KINDS;

export function isSection(text: string | undefined): text is Section {
  return text !== undefined && Object.hasOwn(KINDS, text);
}
