// Reads and changes the values of a spec, by paths such as `source.stream.name`.

import type { Json, JsonObject, Schema } from "../api/manifests";

export function isObject(value: Json | undefined): value is JsonObject {
  return typeof value === "object" && value !== null && !Array.isArray(value);
}

/** A new value, with its required fields. */
export function initialValue(schema: Schema): Json {
  const { type, properties = {}, required = [], items = {} } = schema;
  if (schema.enum) return schema.enum[0] ?? "";
  if (type === "object")
    return Object.fromEntries(required.map((name) => [name, initialValue(properties[name] ?? {})]));
  if (type === "array") return Array.from({ length: schema.minItems || 1 }, () => initialValue(items));
  if (type === "boolean") return true;
  return type === "integer" || type === "number" ? (schema.minimum ?? 0) : "";
}

/** The fields of which an object has exactly one. */
export function alternativesOf(schema: Schema): string[] {
  const rules = schema["x-kubernetes-validations"]?.map(({ rule }) => /^\[(.*)\]\.exists_one/s.exec(rule)?.[1]);
  return [...(rules?.find(Boolean) ?? "").matchAll(/has\(self\.(\w+)\)/g)].flatMap((match) => match[1] ?? []);
}

export function schemaAt(schema: Schema, path: string): Schema {
  return path.split(".").reduce((parent, name) => parent.properties?.[name] ?? {}, schema);
}

export function valueAt(spec: Json, path: string): Json | undefined {
  return path
    .split(".")
    .reduce<Json | undefined>((parent, name) => (isObject(parent) ? parent[name] : undefined), spec);
}

/** `undefined` removes the field, and the objects that are empty without it. */
export function withValue(spec: Json | undefined, path: string, value: Json | undefined): JsonObject {
  const [name = "", ...rest] = path.split(".");
  const members = isObject(spec) ? spec : {};
  const changed = rest.length > 0 ? withValue(members[name], rest.join("."), value) : value;
  const isRemoved = changed === undefined || (value === undefined && Object.keys(changed ?? {}).length === 0);
  const { [name]: _, ...others } = members;
  return isRemoved ? others : { ...members, [name]: changed };
}
