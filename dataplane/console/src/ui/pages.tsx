// Long lists are shown in pages, so that the browser draws and loads only a few rows.

import type { VNode } from "preact";
import { useState } from "preact/hooks";
import { formatCount } from "./format";

export interface Page<Item> {
  items: Item[];
  /** The buttons for other pages, if there are any. */
  pager: VNode | null;
  reset: () => void;
}

export function usePage<Item>(all: Item[], size: number): Page<Item> {
  const [wanted, setWanted] = useState(0);
  const last = Math.max(0, Math.ceil(all.length / size) - 1);
  const page = Math.min(wanted, last);
  const items = all.slice(page * size, (page + 1) * size);
  const pager = (
    <div class="pager">
      <span class="muted">
        {formatCount(page * size + 1)}–{formatCount(page * size + items.length)} of {formatCount(all.length)}
      </span>
      <button type="button" disabled={page === 0} onClick={() => setWanted(page - 1)}>
        Previous
      </button>
      <button type="button" disabled={page === last} onClick={() => setWanted(page + 1)}>
        Next
      </button>
    </div>
  );
  return { items, pager: last === 0 ? null : pager, reset: () => setWanted(0) };
}
