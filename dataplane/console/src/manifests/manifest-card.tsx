// Shows manifests with their errors, and applies them where Leat can.

import type { VNode } from "preact";
import { useCallback, useState } from "preact/hooks";
import { checkManifest, HIDDEN_PASSWORD, type Manifest } from "../api/manifests";
import type { Applied, Checked } from "../api/replies";
import { link } from "../frame/route";
import { useSession } from "../frame/session";
import { download } from "../records/export";
import { ErrorNotice } from "../ui/notices";
import { ScrollingText } from "../ui/scrolling-text";
import { useQuery } from "../ui/use-query";
import { awsNameOf, create, edit, type Original } from "./apply";
import type { Section } from "./kinds";
import { toYaml } from "./yaml";

/** A manifest is checked when the user has not typed for this time. */
const CHECK_PAUSE_MILLIS = 300;

interface Props {
  section: Section;
  manifest: Manifest;
  /** New resources that the manifest needs. */
  others?: Manifest[];
  /** Absent for a new resource. */
  original?: Original;
}

/** Returns the manifest as JSON with the typed passwords, and the URLs whose passwords the server has hidden. */
function withPasswords(manifest: Manifest, passwords: Map<string, string>): [json: string, urls: string[]] {
  const urls = new Set<string>();
  const json = JSON.stringify(manifest, (_, value: unknown) => {
    if (typeof value !== "string" || !value.includes(HIDDEN_PASSWORD)) return value;
    urls.add(value);
    return value.replaceAll(HIDDEN_PASSWORD, () => passwords.get(value) || HIDDEN_PASSWORD);
  });
  return [json, [...urls]];
}

export function ManifestCard({ section, manifest: masked, others = [], original: first }: Props): VNode {
  const { client } = useSession();
  const [original, setOriginal] = useState(first);
  const [passwords, setPasswords] = useState(new Map<string, string>());
  const [json, maskedUrls] = withPasswords(masked, passwords);
  const manifest: Manifest = JSON.parse(json);
  const yaml = toYaml([...others, manifest]);
  const name = original?.name ?? awsNameOf(manifest);
  const check = useCallback(
    async (signal: AbortSignal): Promise<Checked> => {
      await new Promise((resolve) => setTimeout(resolve, CHECK_PAUSE_MILLIS));
      return checkManifest(client, JSON.parse(json), signal);
    },
    [client, json],
  );
  const { data: checked, error: checkError } = useQuery(check);
  const [outcome, setOutcome] = useState<{ yaml?: string; isBusy?: boolean; applied?: Applied; error?: unknown }>({});
  const { applied, error } = outcome.yaml === yaml ? outcome : { applied: undefined, error: undefined };
  const hidden = json.includes(HIDDEN_PASSWORD) ? [`Replace ${HIDDEN_PASSWORD}: the console shows no passwords.`] : [];
  const errors = [...hidden, ...(checked?.Errors ?? [])];
  const canApply = checked?.CanApply && errors.length === 0 && !outcome.isBusy && !applied;
  const apply = async (): Promise<void> => {
    if (!canApply) return;
    setOutcome({ yaml, isBusy: true });
    try {
      const [applied, current] = original
        ? await edit(client, original, manifest)
        : [await create(client, [...others, manifest])];
      setOriginal(current);
      setOutcome({ yaml, applied });
    } catch (error) {
      setOutcome({ yaml, error });
    }
  };
  return (
    <section class="card manifest">
      <h2>Manifest</h2>
      <ScrollingText>{yaml}</ScrollingText>
      {maskedUrls.map((url) => (
        <label key={url}>
          The hidden part of {url}
          <input
            autocomplete="off"
            autocapitalize="off"
            spellcheck={false}
            onInput={(event) => setPasswords(new Map(passwords).set(url, event.currentTarget.value))}
          />
        </label>
      ))}
      <ErrorNotice error={error ?? checkError} />
      <div class="stack" role="status">
        {errors.length > 0 && (
          <div class="notice bad">
            <strong>The manifest has errors</strong>
            {errors.map((text) => (
              <code key={text}>{text}</code>
            ))}
          </div>
        )}
        {applied && (
          <div class={applied.Warnings.length > 0 ? "notice warning" : "notice"}>
            <strong>Applied</strong>
            <code>{[...applied.Changes, ...applied.Warnings].join("\n")}</code>
            <a href={link([section, name])}>Show {name}</a>
          </div>
        )}
        {checked?.CanApply === false && errors.length === 0 && (
          <p class="notice">
            <strong>The manifest is valid</strong>
            <span>
              Apply it with <code>kubectl apply -f {name}.yaml</code>, or commit it to git.
            </span>
          </p>
        )}
      </div>
      <div class="actions">
        {/* Browsers have no clipboard on pages without HTTPS. */}
        {isSecureContext && (
          <button type="button" onClick={() => navigator.clipboard.writeText(yaml)}>
            Copy
          </button>
        )}
        <button type="button" onClick={() => download(`${name}.yaml`, [yaml])}>
          Download
        </button>
        {checked?.CanApply !== false && (
          <button type="button" class="primary" aria-disabled={!canApply} onClick={apply}>
            {original ? "Apply" : "Create"}
          </button>
        )}
      </div>
    </section>
  );
}
