// A form for any value of a schema. It shows the fields that are set, and offers the others.

import type { VNode } from "preact";
import { useId, useState } from "preact/hooks";
import type { Json, JsonObject, Schema } from "../api/manifests";

/** Fields with several lines. */
const LONG_TEXTS = ["code", "sql", "program", "query", "schema", "resourcePolicy"];

interface Props {
  name: string;
  schema: Schema;
  value: Json;
  onChange: (value: Json) => void;
  /** Absent for a required field. */
  onRemove?: () => void;
}

function initialValue(schema: Schema): Json {
  const { type, properties = {}, required = [], items = {} } = schema;
  if (schema.enum) return schema.enum[0] ?? "";
  if (type === "object")
    return Object.fromEntries(required.map((name) => [name, initialValue(properties[name] ?? {})]));
  if (type === "array") return Array.from({ length: schema.minItems || 1 }, () => initialValue(items));
  if (type === "boolean") return true;
  return type === "integer" || type === "number" ? (schema.minimum ?? 0) : "";
}

function isObject(value: Json): value is JsonObject {
  return typeof value === "object" && value !== null && !Array.isArray(value);
}

function Field(props: Props): VNode {
  const { name, schema, value, onChange, onRemove } = props;
  const id = useId();
  const remove = onRemove && (
    <button type="button" class="link" aria-label={`Remove ${name}`} onClick={onRemove}>
      Remove
    </button>
  );
  const help = schema.description && (
    <p id={`${id}-help`} class="muted small">
      {schema.description}
    </p>
  );
  const hasMembers = isObject(value) && (schema.properties || schema.additionalProperties);
  if (hasMembers || Array.isArray(value)) {
    return (
      <fieldset>
        <legend>{name}</legend>
        {remove}
        {help}
        {Array.isArray(value) ? (
          <Items {...props} items={value} />
        ) : (
          <Members schema={schema} value={value} onChange={onChange} />
        )}
      </fieldset>
    );
  }
  return (
    <div class="field">
      <label for={id}>{name}</label>
      {remove}
      <Input {...props} id={id} />
      {help}
    </div>
  );
}

function Input({ id, name, schema, value, onChange }: Props & { id: string }): VNode {
  const [typed, setTyped] = useState<string>();
  const common = { id, "aria-describedby": schema.description && `${id}-help`, spellcheck: false };
  const choices = schema.type === "boolean" ? [true, false] : schema.enum?.filter((choice) => choice !== null);
  if (choices) {
    return (
      <select
        {...common}
        value={String(value)}
        onChange={(event) => onChange(choices[event.currentTarget.selectedIndex] ?? null)}
      >
        {choices.map((choice) => (
          <option key={String(choice)}>{String(choice)}</option>
        ))}
      </select>
    );
  }
  const isText = schema.type === "string" || schema["x-kubernetes-int-or-string"];
  // Invalid JSON stays a string, so that the server names the field in its error.
  const change = (text: string): void => {
    setTyped(text);
    try {
      onChange(isText ? text : JSON.parse(text));
    } catch {
      onChange(text);
    }
  };
  const text = typed ?? (typeof value === "string" ? value : JSON.stringify(value, null, 2));
  if (schema.type === "object" || LONG_TEXTS.includes(name) || text.includes("\n")) {
    const rows = Math.min(20, text.split("\n").length + 1);
    return <textarea {...common} rows={rows} value={text} onInput={(event) => change(event.currentTarget.value)} />;
  }
  return (
    <input
      {...common}
      autocapitalize="off"
      inputmode={!isText && (schema.minimum ?? -1) >= 0 ? "numeric" : undefined}
      value={text}
      onInput={(event) => change(event.currentTarget.value)}
    />
  );
}

function Items({ name, schema, items, onChange }: Props & { items: Json[] }): VNode {
  // After a removal, the inputs of later items start anew.
  const [removals, setRemovals] = useState(0);
  const remove = (at: number): void => {
    setRemovals(removals + 1);
    onChange(items.toSpliced(at, 1));
  };
  return (
    <>
      {items.map((item, at) => (
        <Field
          key={`${removals} ${at}`}
          name={`${name}[${at}]`}
          schema={{ ...schema.items, description: undefined }}
          value={item}
          onChange={(changed) => onChange(items.with(at, changed))}
          onRemove={() => remove(at)}
        />
      ))}
      <button type="button" class="add" onClick={() => onChange([...items, initialValue(schema.items ?? {})])}>
        Add to {name}
      </button>
    </>
  );
}

export function Members({ schema, value, onChange }: Omit<Props, "name">): VNode {
  const { properties = {}, additionalProperties, required = [] } = schema;
  const members = isObject(value) ? value : {};
  const [newName, setNewName] = useState("");
  const schemaOf = (name: string): Schema => additionalProperties ?? properties[name] ?? {};
  const add = (name: string): void => {
    if (name && !Object.hasOwn(members, name)) onChange({ ...members, [name]: initialValue(schemaOf(name)) });
    setNewName("");
  };
  const remove = (name: string): void =>
    onChange(Object.fromEntries(Object.entries(members).filter(([it]) => it !== name)));
  const unset = Object.keys(properties).filter((name) => !Object.hasOwn(members, name));
  return (
    <>
      {Object.entries(members).map(([name, member]) => (
        <Field
          key={name}
          name={name}
          schema={schemaOf(name)}
          value={member}
          onChange={(changed) => onChange({ ...members, [name]: changed })}
          onRemove={required.includes(name) ? undefined : () => remove(name)}
        />
      ))}
      {(unset.length > 0 || additionalProperties) && (
        <div class="add">
          {additionalProperties ? (
            <input
              aria-label="Name of a new entry"
              value={newName}
              onInput={(event) => setNewName(event.currentTarget.value)}
            />
          ) : (
            <select
              aria-label="More settings"
              value={newName}
              onChange={(event) => setNewName(event.currentTarget.value)}
            >
              <option value="">More settings…</option>
              {unset.map((name) => (
                <option key={name} title={properties[name]?.description}>
                  {name}
                </option>
              ))}
            </select>
          )}
          {newName && (
            <button type="button" onClick={() => add(newName)}>
              Add
            </button>
          )}
        </div>
      )}
    </>
  );
}
