import { createContext } from "preact";
import { useContext } from "preact/hooks";
import type { Client } from "../api/client";

export interface Session {
  client: Client;
  /** False if times are in the zone of the browser. */
  isUtc: boolean;
}

export const SessionContext = createContext<Session | undefined>(undefined);

export function useSession(): Session {
  const session = useContext(SessionContext);
  if (!session) throw new Error("a view is shown before the sign-in");
  return session;
}
