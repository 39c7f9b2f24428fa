import type { VNode } from "preact";
import { useState } from "preact/hooks";
import { type AccessKey, Client, isKeyRejected, type Server } from "../api/client";
import { checkKey } from "../api/streams";
import { exchangeToken } from "../api/tokens";
import { onSubmit } from "../ui/forms";
import { ErrorNotice } from "../ui/notices";
import { Switch } from "../ui/switch";
import { useTitle } from "../ui/use-title";
import { readStored, store } from "./storage";

const WITH_KEY = "Access key";
const WITH_TOKEN = "Kubernetes token";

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
  const [usesToken, setUsesToken] = useState(
    () => server.acceptsTokens && readStored("localStorage", "signIn") === WITH_TOKEN,
  );
  const choose = (method: string): void => {
    store("localStorage", "signIn", method);
    setUsesToken(method === WITH_TOKEN);
    setError(undefined);
  };
  const signInWithToken = async (field: (name: string) => string): Promise<void> => {
    const namespace = field("namespace").trim();
    store("localStorage", "namespace", namespace);
    await exchangeToken(field("token"), namespace).then(onSignIn, setError);
  };
  const signInWithKey = async (field: (name: string) => string): Promise<void> => {
    const key = {
      accessKeyId: field("id").trim(),
      secretAccessKey: field("secret").trim(),
      sessionToken: field("token").trim() || undefined,
    };
    await checkKey(new Client(server, key)).then(() => onSignIn(key), setError);
  };
  return (
    <main class="sign-in">
      <form class="card" onSubmit={onSubmit(usesToken ? signInWithToken : signInWithKey)}>
        <h1 class="brand">
          <img src="icon.svg" alt="" /> Sign in to Leat
        </h1>
        {server.acceptsTokens && (
          <Switch choices={[WITH_KEY, WITH_TOKEN]} chosen={usesToken ? WITH_TOKEN : WITH_KEY} onChoose={choose} />
        )}
        {usesToken ? <TokenFields /> : <KeyFields />}
        {isKeyRejected(error) && !usesToken ? (
          <ErrorNotice error={ADVICE[error.code] ?? error} title="Leat does not accept this key" />
        ) : (
          <ErrorNotice error={error} title={usesToken ? "You are not signed in" : undefined} />
        )}
        <button type="submit" class="primary">
          Sign in
        </button>
        <p class="muted small">
          {usesToken
            ? "Leat exchanges the token for a temporary key. This tab keeps only the key."
            : "The secret is never sent. This tab keeps it until you sign out."}
        </p>
      </form>
    </main>
  );
}

function KeyFields(): VNode {
  return (
    <>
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
    </>
  );
}

function TokenFields(): VNode {
  return (
    <>
      <p class="muted">
        Use a token that your cluster accepts: that of your own login, or one from <code>kubectl create token</code>.
        Your roles in the namespace decide what you may do.
      </p>
      <label>
        Namespace
        <input
          name="namespace"
          defaultValue={readStored("localStorage", "namespace") ?? "default"}
          autocapitalize="off"
          spellcheck={false}
          required
        />
      </label>
      <label>
        Token
        <input name="token" type="password" autocomplete="off" required />
      </label>
    </>
  );
}
