import type { VNode } from "preact";
import { useEffect, useLayoutEffect, useRef, useState } from "preact/hooks";
import type { QueryEnd } from "../api/replies";
import { ErrorNotice } from "../ui/notices";
import { useQuery } from "../ui/use-query";
import type { Editor, EditorOptions } from "./editor";

function loadEditor(): Promise<typeof import("./editor")> {
  return import("./editor");
}

export function SqlEditor(props: EditorOptions & { error?: QueryEnd }): VNode {
  const { text, error } = props;
  const host = useRef<HTMLDivElement>(null);
  const latest = useRef(props);
  latest.current = props;
  const { data: module, error: loadError } = useQuery(loadEditor);
  const [editor, setEditor] = useState<Editor>();
  useEffect(() => {
    if (!module || !host.current) return;
    const created = module.createEditor(host.current, {
      text: latest.current.text,
      completions: () => latest.current.completions(),
      onChange: (changed) => latest.current.onChange(changed),
      onRun: () => latest.current.onRun(),
    });
    setEditor(created);
    return created.destroy;
  }, [module]);
  // A later effect could put back a text that the user has typed past.
  useLayoutEffect(() => editor?.setText(text), [editor, text]);
  useEffect(() => editor?.showError(error), [editor, error]);
  return (
    <>
      <div ref={host} class="sql-editor" />
      <ErrorNotice error={loadError} />
    </>
  );
}
