// The sources and destinations of records, for people.

import type { VNode } from "preact";
import type { Link } from "../api/replies";
import { link } from "../frame/route";

/** The name of each type, and the section of the console that shows it. */
const TYPES: Record<string, [label: string, section?: string]> = {
  stream: ["Stream", "streams"],
  deliveryStream: ["Delivery", "deliveries"],
  application: ["Application", "applications"],
  videoStream: ["Video stream", "video"],
  kcl: ["KCL application", "consumers"],
  "fan-out": ["Fan-out consumer", "consumers"],
  azureBlob: ["Azure container"],
  directory: ["Directory"],
  elasticsearch: ["Elasticsearch"],
  function: ["Function"],
  gcs: ["Google bucket"],
  httpEndpoint: ["HTTP endpoint"],
  iceberg: ["Iceberg"],
  kafka: ["Kafka"],
  lambda: ["Function"],
  opensearch: ["OpenSearch"],
  redshift: ["Redshift"],
  rtsp: ["Camera"],
  s3: ["S3 bucket"],
  snowflake: ["Snowflake"],
  splunk: ["Splunk"],
  webhook: ["Webhook"],
};

export function labelOf(type: string): string {
  return TYPES[type]?.[0] ?? type;
}

/** `undefined` for things outside Leat. */
export function addressOf({ Type, Name }: Link): string | undefined {
  const section = TYPES[Type]?.[1];
  return section && link([section, Name]);
}

export function LinkList({ links, otherwise }: { links: Link[]; otherwise: string }): VNode {
  if (links.length === 0) return <span class="muted">{otherwise}</span>;
  return (
    <span class="links">
      {links.map((item) => (
        <span key={`${item.Type} ${item.Name}`}>
          <span class="muted">{labelOf(item.Type)}</span>{" "}
          {addressOf(item) ? <a href={addressOf(item)}>{item.Name}</a> : item.Name}
        </span>
      ))}
    </span>
  );
}
