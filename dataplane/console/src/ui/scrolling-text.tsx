import type { ComponentChildren, VNode } from "preact";

export function ScrollingText({ isWrapped, children }: { isWrapped?: boolean; children: ComponentChildren }): VNode {
  return (
    // biome-ignore lint/a11y/noNoninteractiveTabindex: a keyboard must be able to scroll it
    <pre tabIndex={0} class={isWrapped ? "scrolling" : "scrolling unwrapped"}>
      {children}
    </pre>
  );
}
