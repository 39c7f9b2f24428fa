import type { Json } from "../api/manifests";

export interface ManifestKind {
  kind: string;
  noun: string;
  /** The start of a new resource. */
  example: { name: string; spec: Json };
}

const FIND_ERRORS = `CREATE TABLE clicks (page STRING, status INT)
  WITH ('connector' = 'kinesis', 'stream' = 'clicks', 'format' = 'json');
CREATE TABLE errors (page STRING)
  WITH ('connector' = 'kinesis', 'stream' = 'errors', 'format' = 'json');
INSERT INTO errors SELECT page FROM clicks WHERE status >= 500;
`;

/** By the section of the console. */
export const KINDS = {
  streams: { kind: "Stream", noun: "stream", example: { name: "clicks", spec: { shardCount: 2 } } },
  deliveries: {
    kind: "DeliveryStream",
    noun: "delivery",
    example: {
      name: "clicks-to-lake",
      spec: { source: { stream: { name: "clicks" } }, destination: { s3: { bucket: "my-lake" } } },
    },
  },
  applications: {
    kind: "AnalyticsApp",
    noun: "application",
    example: { name: "find-errors", spec: { runtime: "SQL", sql: { dialect: "Flink", code: FIND_ERRORS } } },
  },
  video: { kind: "VideoStream", noun: "video stream", example: { name: "gate", spec: { retentionHours: 24 } } },
} satisfies Record<string, ManifestKind>;

export type Section = keyof typeof KINDS;

export function isSection(text: string | undefined): text is Section {
  return text !== undefined && Object.hasOwn(KINDS, text);
}
