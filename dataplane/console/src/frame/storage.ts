// Keeps the sign-in and preferences over a reload. Users can forbid storage, and then nothing is kept.

import { sha256 } from "@noble/hashes/sha2.js";
import type { AccessKey } from "../api/client";
import { type Bytes, fromBase64, toBase64 } from "../records/bytes";

type Area = "localStorage" | "sessionStorage";

interface HistoryState {
  pad: Bytes;
  /** The hash of the encrypted key, which another page could change. */
  hash: string;
}

export function readStored(area: Area, name: string): string | undefined {
  try {
    return window[area].getItem(`leat.${name}`) ?? undefined;
  } catch {
    return undefined;
  }
}

export function store(area: Area, name: string, value?: string): void {
  try {
    if (value === undefined) window[area].removeItem(`leat.${name}`);
    else window[area].setItem(`leat.${name}`, value);
  } catch {}
}

/**
 * Other pages of this origin, such as others behind the same proxy, can read `sessionStorage`. So it has the key encrypted with a
 * one-time pad. The pad is in the state of the console's history entries, which other pages cannot read.
 */
export function storeKey(key?: AccessKey): void {
  const plain = new TextEncoder().encode(key && JSON.stringify(key));
  const pad = crypto.getRandomValues(new Uint8Array(plain.length));
  const encrypted = xor(plain, pad);
  store("sessionStorage", "key", key && toBase64(encrypted));
  keepInHistory({ pad, hash: sha256(encrypted).join() });
}

export function restoreKey(): AccessKey | undefined {
  try {
    const [state, encrypted]: [HistoryState, Bytes] = [
      history.state,
      fromBase64(readStored("sessionStorage", "key") ?? ""),
    ];
    if (state.hash !== sha256(encrypted).join()) return undefined;
    keepInHistory(state);
    return JSON.parse(new TextDecoder().decode(xor(encrypted, state.pad)));
  } catch {
    return undefined;
  }
}

function xor(bytes: Bytes, pad: Bytes): Bytes {
  return bytes.map((byte, at) => byte ^ (pad[at] ?? 0));
}

function keepInHistory(state: HistoryState): void {
  const keep = (): void => history.replaceState(state, "");
  // Each link to a view makes an entry without state.
  window.onpopstate = keep;
  keep();
}
