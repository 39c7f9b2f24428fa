import type { VNode } from "preact";
import { link } from "./route";
import { useSession } from "./session";

interface Props {
  onUtcChange: (isUtc: boolean) => void;
  onSignOut: () => void;
}

export function Header({ onUtcChange, onSignOut }: Props): VNode {
  const { client, isUtc } = useSession();
  return (
    <header class="top-bar">
      <a class="brand" href={link([])}>
        <img src="icon.svg" alt="" /> Leat
      </a>
      <nav aria-label="Services">
        <a href={link(["streams"])} aria-current="true">
          Streams
        </a>
      </nav>
      <label class="check">
        <input type="checkbox" checked={isUtc} onChange={(event) => onUtcChange(event.currentTarget.checked)} /> UTC
      </label>
      {client.server.needsKey && (
        <>
          <code class="key-id">{client.accessKeyId}</code>
          <button type="button" onClick={onSignOut}>
            Sign out
          </button>
        </>
      )}
    </header>
  );
}
