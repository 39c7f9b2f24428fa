import type { VNode } from "preact";

/** One item of a `<dl class="figures">`. */
export function Figure({ label, value, isHot }: { label: string; value: string; isHot?: boolean }): VNode {
  return (
    <div class={isHot ? "card hot" : "card"}>
      <dt>{label}</dt>
      <dd>{value}</dd>
    </div>
  );
}
