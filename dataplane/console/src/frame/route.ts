// Addresses of views. They are in the fragment of the URL, so that the server has one page, under any path prefix.

import { useEffect, useMemo, useState } from "preact/hooks";

export interface Route {
  path: string[];
  parameters: URLSearchParams;
}

type Parameters = Record<string, string | undefined>;

export function link(path: string[], parameters: Parameters = {}): string {
  const query = new URLSearchParams();
  for (const [name, value] of Object.entries(parameters)) if (value) query.set(name, value);
  return `#/${path.map(encodeURIComponent).join("/")}${query.size ? `?${query}` : ""}`;
}

export function useRoute(): Route {
  const [hash, setHash] = useState(location.hash);
  useEffect(() => {
    const update = (): void => setHash(location.hash);
    update();
    addEventListener("hashchange", update);
    return () => removeEventListener("hashchange", update);
  }, []);
  return useMemo(() => {
    const [path = "", ...query] = hash.slice(1).split("?");
    return { path: path.split("/").filter(Boolean).map(decode), parameters: new URLSearchParams(query.join("?")) };
  }, [hash]);
}

function decode(part: string): string {
  try {
    return decodeURIComponent(part);
  } catch {
    return part;
  }
}
