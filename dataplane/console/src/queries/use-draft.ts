// The settings of the query page, which outlive the page.

import { useState } from "preact/hooks";
import type { Client } from "../api/client";
import { useSession } from "../frame/session";
import { streamInSql } from "./sql";

export interface Draft {
  stream: string;
  text: string;
  minutes: number;
  end: "never" | "newest" | "time";
  /** As a `datetime-local` input has it. */
  endTime: string;
  /** The chosen types of the members of `stream`. */
  types: Record<string, string>;
  /** Set to read the records as CSV. */
  delimiter?: string;
}

/** People leave the page to look at a record. Each sign-in has a draft for each address of the page. */
const DRAFTS = new WeakMap<Client, Map<string, Draft>>();

export function useDraft(parameters: URLSearchParams): [Draft, (change: Partial<Draft>) => void] {
  const { client } = useSession();
  const drafts = DRAFTS.get(client) ?? new Map<string, Draft>();
  DRAFTS.set(client, drafts);
  const [address] = useState(location.hash);
  const stream = parameters.get("stream") ?? "";
  const text = parameters.get("sql") ?? (stream && `SELECT *\nFROM ${streamInSql(stream)}`);
  const [draft, setDraft] = useState<Draft>(
    drafts.get(address) ?? { stream, text, minutes: 15, end: "never", endTime: "", types: {} },
  );
  const edit = (change: Partial<Draft>): void =>
    setDraft((before) => {
      const after = { ...before, ...change };
      // A run changes the address.
      drafts.set(address, after).set(location.hash, after);
      return after;
    });
  return [draft, edit];
}
