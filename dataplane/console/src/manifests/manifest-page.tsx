// Creates or edits a resource of any kind.

import type { VNode } from "preact";
import { useCallback, useState } from "preact/hooks";
import { getManifest, getSchema, type Json, type Manifest, newManifest, type Schema } from "../api/manifests";
import { useSession } from "../frame/session";
import { ErrorNotice, Loading } from "../ui/notices";
import { Switch } from "../ui/switch";
import { useQuery } from "../ui/use-query";
import { useTitle } from "../ui/use-title";
import { Members } from "./fields";
import { KINDS, type Section } from "./kinds";
import { MainFields } from "./main-fields";
import { ManifestCard } from "./manifest-card";
import { valueAt } from "./values";

interface Props {
  section: Section;
  /** Absent for a new resource. */
  name?: string;
}

export function ManifestPage({ section, name }: Props): VNode {
  const { client } = useSession();
  const { kind, noun, example } = KINDS[section];
  const title = name === undefined ? `New ${noun}` : `Edit ${name}`;
  useTitle(title);
  const load = useCallback(
    (signal: AbortSignal) =>
      Promise.all([
        getSchema(kind),
        name === undefined ? newManifest(kind, example.name, example.spec) : getManifest(client, kind, name, signal),
      ]),
    [client, kind, example, name],
  );
  const { data, error } = useQuery(load);
  return (
    <>
      <h1>{title}</h1>
      <ErrorNotice error={error} />
      {data ? <Editor section={section} name={name} schema={data[0]} original={data[1]} /> : !error && <Loading />}
    </>
  );
}

function Editor({ section, name, schema, original }: Props & { schema: Schema; original: Manifest }): VNode {
  const [manifest, setManifest] = useState(original);
  const [shown, show] = useState("Main settings");
  const lacksDestination = JSON.stringify(valueAt(manifest.spec, "destination")) === "{}";
  const setSpec = (spec: Json): void => setManifest({ ...manifest, spec });
  return (
    <div class="columns manifest-page">
      <section class="card fields">
        <div class="title-row">
          <h2>Settings</h2>
          <Switch choices={["Main settings", "All settings"]} chosen={shown} onChoose={show} />
        </div>
        {name === undefined && (
          <label class="field">
            Name
            <input
              autocapitalize="off"
              value={manifest.metadata.name}
              onInput={(event) => setManifest({ ...manifest, metadata: { name: event.currentTarget.value } })}
            />
          </label>
        )}
        {shown === "Main settings" ? (
          <MainFields section={section} schema={schema} spec={manifest.spec} onChange={setSpec} />
        ) : (
          <Members name="spec" schema={schema} value={manifest.spec} onChange={setSpec} />
        )}
      </section>
      {lacksDestination ? (
        <p class="card muted">The manifest appears when you have chosen a destination.</p>
      ) : (
        <ManifestCard
          section={section}
          manifest={manifest}
          original={name === undefined ? undefined : { name, manifest: original }}
        />
      )}
    </div>
  );
}
