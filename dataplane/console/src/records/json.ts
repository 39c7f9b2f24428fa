// Indents JSON without parsing its values. `JSON.parse` would round large numbers, and drop repeated members.

const TOKEN = /"[^"\\]*(?:\\.[^"\\]*)*"|[{[]\s*[}\]]|[{}[\],:]|[^\s{}[\],:"]+/g;
const INDENT_MAX = 32;
const ESCAPE = /\\(?:u[dD][89abAB][\da-fA-F]{2}\\u[\da-fA-F]{4}|u[\da-fA-F]{4}|["\\/bfnrt])/g;

export interface JsonToken {
  type: "name" | "string" | "literal" | "punctuation";
  text: string;
}

export function isJson(text: string): boolean {
  try {
    JSON.parse(text);
    return true;
  } catch {
    return false;
  }
}

export function unescapeJson(text: string): string {
  return text.replace(ESCAPE, (escaped) => JSON.parse(`"${escaped}"`));
}

/** Replaces the escapes of visible characters in JSON, which keeps its meaning. */
export function withReadableLetters(text: string): string {
  if (!/^\s*[{["]/.test(text)) return text;
  return text.replace(ESCAPE, (escaped) =>
    /["\\\p{C}]/u.test(unescapeJson(escaped)) ? escaped : unescapeJson(escaped),
  );
}

/** Splits valid JSON into tokens. The punctuation includes line breaks and indentation. */
export function indentJson(json: string): JsonToken[] {
  const texts = withReadableLetters(json).match(TOKEN) ?? [];
  let depth = 0;
  const newLine = (change: number): string => {
    depth += change;
    return `\n${"  ".repeat(Math.min(depth, INDENT_MAX))}`;
  };
  return texts.map((text, at): JsonToken => {
    if (text.startsWith('"')) return { type: texts[at + 1] === ":" ? "name" : "string", text };
    if (text === "{" || text === "[") return { type: "punctuation", text: text + newLine(1) };
    if (text === "}" || text === "]") return { type: "punctuation", text: newLine(-1) + text };
    if (text === ",") return { type: "punctuation", text: text + newLine(0) };
    if (text === ":") return { type: "punctuation", text: ": " };
    return /^[{[]/.test(text) ? { type: "punctuation", text: text.replace(/\s/g, "") } : { type: "literal", text };
  });
}
