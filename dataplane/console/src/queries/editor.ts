// CodeMirror for SQL. Only the page of queries loads this file.

import { autocompletion, type Completion, type CompletionContext, completeFromList } from "@codemirror/autocomplete";
import { defaultKeymap, history, historyKeymap } from "@codemirror/commands";
import { StandardSQL, sql } from "@codemirror/lang-sql";
import { HighlightStyle, syntaxHighlighting } from "@codemirror/language";
import { setDiagnostics } from "@codemirror/lint";
import { EditorView, keymap, lineNumbers, placeholder } from "@codemirror/view";
import { tags } from "@lezer/highlight";
import type { QueryEnd } from "../api/replies";

export interface EditorOptions {
  text: string;
  /** The names of streams and columns. */
  completions: () => Completion[];
  onChange: (text: string) => void;
  onRun: () => void;
}

export interface Editor {
  setText: (text: string) => void;
  showError: (error?: QueryEnd) => void;
  destroy: () => void;
}

const THEME = EditorView.theme({
  "&": { maxHeight: "40vh" },
  "&.cm-focused": { outline: "none" },
  ".cm-scroller": { font: "0.95rem / 1.6 var(--mono)" },
  ".cm-content, .cm-gutter": { minHeight: "7.5rem" },
  ".cm-content": { caretColor: "var(--text)" },
  ".cm-gutters": { border: "none", color: "var(--muted)", background: "var(--inset)" },
  ".cm-placeholder": { color: "var(--muted)" },
  ".cm-tooltip": { border: "1px solid var(--line)", background: "var(--surface)" },
  // CodeMirror's own mark is a picture in red only.
  ".cm-lintRange-error": { backgroundImage: "none", textDecoration: "underline wavy var(--bad)" },
});

const COLOURS = HighlightStyle.define([
  { tag: [tags.keyword, tags.typeName], color: "var(--accent)", fontWeight: "600" },
  { tag: tags.string, color: "var(--good)" },
  { tag: [tags.number, tags.bool, tags.null], color: "var(--json-literal)" },
  { tag: tags.comment, color: "var(--muted)" },
]);

export function createEditor(host: HTMLElement, { text, completions, onChange, onRun }: EditorOptions): Editor {
  const run = (): boolean => {
    onRun();
    return true;
  };
  // Outside a shadow root, CodeMirror adds an inline style sheet, which the content security policy refuses.
  const root = host.shadowRoot ?? host.attachShadow({ mode: "open" });
  const view = new EditorView({
    doc: text,
    parent: root,
    root,
    extensions: [
      keymap.of([{ key: "Mod-Enter", run }, ...defaultKeymap, ...historyKeymap]),
      [history(), lineNumbers(), autocompletion(), EditorView.lineWrapping],
      [THEME, syntaxHighlighting(COLOURS), placeholder("SELECT * FROM …")],
      sql({ upperCaseKeywords: true }),
      StandardSQL.language.data.of({
        autocomplete: (context: CompletionContext) => completeFromList(completions())(context),
      }),
      EditorView.contentAttributes.of({ "aria-label": "SQL query", tabindex: "0" }),
      EditorView.updateListener.of((update) => update.docChanged && onChange(update.state.doc.toString())),
    ],
  });
  return {
    setText: (insert) => {
      if (insert !== view.state.doc.toString())
        view.dispatch({ changes: { from: 0, to: view.state.doc.length, insert } });
    },
    showError: (error) => {
      const { doc } = view.state;
      const line = error?.Line && error.Line <= doc.lines ? doc.line(error.Line) : undefined;
      // The server counts characters, and CodeMirror counts units of UTF-16.
      const before = [...(line?.text ?? "")].slice(0, (error?.Column ?? 1) - 1).join("");
      const from = (line?.from ?? 0) + before.length;
      const to = Math.min(doc.length, view.state.wordAt(from)?.to ?? from + 1);
      const marks = error && line ? [{ from, to, severity: "error" as const, message: error.Message }] : [];
      view.dispatch(setDiagnostics(view.state, marks));
    },
    destroy: () => view.destroy(),
  };
}
