import type { VNode } from "preact";
import { link, useRoute } from "./route";
import { useSession } from "./session";

const SECTIONS: [title: string, ...path: string[]][] = [
  ["Overview"],
  ["Streams", "streams"],
  ["Deliveries", "deliveries"],
  ["Analytics", "applications"],
  ["Video", "video"],
];

const PARENTS = new Map<string | undefined, string>([
  ["query", "applications"],
  ["faces", "video"],
]);

interface Props {
  onUtcChange: (isUtc: boolean) => void;
  onSignOut: () => void;
}

export function Header({ onUtcChange, onSignOut }: Props): VNode {
  const { client, isUtc } = useSession();
  const [first, second] = useRoute().path;
  const section = first === "new" || first === "edit" ? second : (PARENTS.get(first) ?? first);
  return (
    <header class="top-bar">
      <a class="brand" href={link([])}>
        <img src="icon.svg" alt="" /> Leat
      </a>
      <nav aria-label="Services">
        {SECTIONS.map(([title, ...path]) => (
          <a key={title} href={link(path)} aria-current={path[0] === section}>
            {title}
          </a>
        ))}
      </nav>
      <label class="check">
        <input type="checkbox" checked={isUtc} onChange={(event) => onUtcChange(event.currentTarget.checked)} /> UTC
      </label>
      {client.server.needsKey && (
        <>
          <code class="key-id" title={client.keyLabel}>
            {client.keyLabel}
          </code>
          <button type="button" onClick={onSignOut}>
            Sign out
          </button>
        </>
      )}
    </header>
  );
}
