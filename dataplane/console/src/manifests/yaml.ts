// Writes manifests as people would, so that they can go into git.

import type { Json, JsonObject, Manifest } from "../api/manifests";

/** Words that YAML 1.1, which Kubernetes reads, takes for other types. */
const KEYWORD = /^(?:y|n|yes|no|on|off|true|false|null)$/i;
const PLAIN = /^[a-z_][\w./-]*$/i;
/** JSON leaves these as they are, and YAML refuses them or takes them for line breaks. */
const SPECIAL = /[\u007f-\u009f\u2028\u2029\ufeff\ufffe\uffff]/g;

export function toYaml(manifests: Manifest[]): string {
  const document = ({ apiVersion, kind, metadata, spec }: Manifest): string =>
    `${lines({ apiVersion, kind, metadata, spec }).join("\n")}\n`;
  return manifests.map(document).join("---\n");
}

function scalar(value: Json): string {
  if (typeof value === "string" && PLAIN.test(value) && !KEYWORD.test(value)) return value;
  return JSON.stringify(value).replace(
    SPECIAL,
    (special) => `\\u${special.charCodeAt(0).toString(16).padStart(4, "0")}`,
  );
}

function isNested(value: Json): value is Json[] | JsonObject {
  return typeof value === "object" && value !== null && Object.keys(value).length > 0;
}

/** True if a literal block keeps the text exactly. */
function fitsBlock(text: string): boolean {
  const hasControls = /[^\P{Cc}\n]/u.test(text) || text.search(SPECIAL) >= 0;
  return text.includes("\n") && /^\S/.test(text) && /\S\n?$/.test(text) && !hasControls;
}

function lines(value: Json[] | JsonObject): string[] {
  const indent = (line: string): string => line && `  ${line}`;
  const entry = (head: string, item: Json): string[] => {
    if (isNested(item)) return [head, ...lines(item).map(indent)];
    if (typeof item !== "string" || !fitsBlock(item)) return [`${head} ${scalar(item)}`];
    return [`${head} ${item.endsWith("\n") ? "|" : "|-"}`, ...item.replace(/\n$/, "").split("\n").map(indent)];
  };
  if (!Array.isArray(value)) return Object.entries(value).flatMap(([field, item]) => entry(`${scalar(field)}:`, item));
  return value.flatMap((item) =>
    isNested(item) ? lines(item).map((line, at) => (at === 0 ? `- ${line}` : indent(line))) : entry("-", item),
  );
}
