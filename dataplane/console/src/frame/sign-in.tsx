import type { VNode } from "preact";
import { useState } from "preact/hooks";
import { type AccessKey, Client, isKeyRejected, type Server } from "../api/client";
import { checkKey } from "../api/streams";
import { onSubmit } from "../ui/forms";
import { ErrorNotice } from "../ui/notices";
import { useTitle } from "../ui/use-title";

/** The API's own messages are AWS's, and do not help in this form. */
const ADVICE: Record<string, string> = {
  UnrecognizedClientException: "The access key ID is unknown, or the session token is wrong.",
  InvalidSignatureException: "The secret access key is wrong, or a proxy has changed the header Host.",
};

interface Props {
  server: Server;
  /** The error that ended the previous session. */
  rejection?: Error;
  onSignIn: (key: AccessKey) => void;
}

export function SignIn({ server, rejection, onSignIn }: Props): VNode {
  useTitle("Sign in");
  const [error, setError] = useState<unknown>(rejection);
  const signIn = async (field: (name: string) => string): Promise<void> => {
    const key = {
      accessKeyId: field("id").trim(),
      secretAccessKey: field("secret").trim(),
      sessionToken: field("token").trim() || undefined,
    };
    await checkKey(new Client(server, key)).then(() => onSignIn(key), setError);
  };
  return (
    <main class="sign-in">
      <form class="card" onSubmit={onSubmit(signIn)}>
        <h1 class="brand">
          <img src="icon.svg" alt="" /> Sign in to Leat
        </h1>
        <p class="muted">Use the same access key as your programs. The console can do only what the key may do.</p>
        <label>
          Access key ID
          <input name="id" autocomplete="username" autocapitalize="off" spellcheck={false} required />
        </label>
        <label>
          Secret access key
          <input name="secret" type="password" autocomplete="current-password" required />
        </label>
        <details>
          <summary>The key has a session token</summary>
          <label>
            Session token
            <input name="token" type="password" autocomplete="off" />
          </label>
        </details>
        {isKeyRejected(error) ? (
          <ErrorNotice error={ADVICE[error.code] ?? error} title="Leat does not accept this key" />
        ) : (
          <ErrorNotice error={error} />
        )}
        <button type="submit" class="primary">
          Sign in
        </button>
        <p class="muted small">The secret is never sent. This tab keeps it until you sign out.</p>
      </form>
    </main>
  );
}
