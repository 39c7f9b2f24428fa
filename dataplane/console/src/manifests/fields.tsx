// A form for any value of a schema. It shows the fields that are set, and offers the others.

import type { VNode } from "preact";
import { useId, useState } from "preact/hooks";
import type { Json, Schema } from "../api/manifests";
import { StreamInput } from "./stream-input";
import { alternativesOf, initialValue, isObject } from "./values";

/** Fields with several lines. */
const LONG_TEXTS = ["code", "sql", "program", "query", "schema", "resourcePolicy"];

interface Props {
  name: string;
  /** The name of the field that contains this one. */
  parent?: string;
  /** Replaces the name on the page. */
  label?: string;
  schema: Schema;
  value: Json;
  onChange: (value: Json) => void;
  /** Absent for a required field. */
  onRemove?: () => void;
}

export function Field(props: Props): VNode {
  const { name, parent, label = name, schema, value, onChange, onRemove } = props;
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
        <legend>{label}</legend>
        {remove}
        {help}
        {Array.isArray(value) ? (
          <Items {...props} items={value} />
        ) : (
          <Members name={name} schema={schema} value={value} onChange={onChange} />
        )}
      </fieldset>
    );
  }
  return (
    <div class="field">
      <label for={id}>{label}</label>
      {remove}
      {parent === "stream" && name === "name" ? (
        <StreamInput id={id} value={String(value)} onChange={onChange} />
      ) : (
        <Input {...props} id={id} />
      )}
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

export function Members({ name: parent, schema, value, onChange }: Props): VNode {
  const { properties = {}, additionalProperties, required = [] } = schema;
  const members = isObject(value) ? value : {};
  const [newName, setNewName] = useState("");
  const schemaOf = (name: string): Schema => additionalProperties ?? properties[name] ?? {};
  const alternatives = alternativesOf(schema);
  const without = (names: string[]): typeof members =>
    Object.fromEntries(Object.entries(members).filter(([it]) => !names.includes(it)));
  const add = (name: string): void => {
    if (name && !Object.hasOwn(members, name))
      onChange({ ...without(alternatives.includes(name) ? alternatives : []), [name]: initialValue(schemaOf(name)) });
    setNewName("");
  };
  const unset = Object.keys(properties).filter((name) => !Object.hasOwn(members, name));
  return (
    <>
      {Object.entries(members).map(([name, member]) => (
        <Field
          key={name}
          name={name}
          parent={parent}
          schema={schemaOf(name)}
          value={member}
          onChange={(changed) => onChange({ ...members, [name]: changed })}
          onRemove={required.includes(name) ? undefined : () => onChange(without([name]))}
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
              aria-label={`More settings of ${parent}`}
              value={newName}
              onChange={(event) => setNewName(event.currentTarget.value)}
            >
              <option value="">More settings of {parent}…</option>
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
