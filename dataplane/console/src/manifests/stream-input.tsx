import type { VNode } from "preact";
import { useStreamNames } from "../ui/use-stream";

interface Props {
  id: string;
  value: string;
  onChange: (name: string) => void;
}

/** Offers the existing streams. Another name is allowed, because manifests can be applied in any order. */
export function StreamInput({ id, value, onChange }: Props): VNode {
  const names = useStreamNames();
  return (
    <>
      <input
        id={id}
        list={`${id}-streams`}
        autocapitalize="off"
        autocomplete="off"
        spellcheck={false}
        value={value}
        onInput={(event) => onChange(event.currentTarget.value)}
      />
      <datalist id={`${id}-streams`}>
        {names?.map((name) => (
          <option key={name} value={name} />
        ))}
      </datalist>
      {value && names && !names.includes(value) && <p class="notice warning">There is no stream {value}.</p>}
    </>
  );
}
