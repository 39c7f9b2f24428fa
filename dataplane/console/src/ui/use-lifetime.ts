import { useEffect, useState } from "preact/hooks";

/** A signal that aborts when the component disappears. */
export function useLifetime(): AbortSignal {
  const [lifetime] = useState(() => new AbortController());
  useEffect(() => () => lifetime.abort(), [lifetime]);
  return lifetime.signal;
}
