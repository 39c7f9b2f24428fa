// Conversions between bytes and text.

export type Bytes = Uint8Array<ArrayBuffer>;

// A byte order mark is part of the data.
const UTF8 = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true });

export function fromBase64(text: string): Bytes {
  const binary = atob(text);
  const bytes = new Uint8Array(binary.length);
  for (let at = 0; at < binary.length; at++) bytes[at] = binary.charCodeAt(at);
  return bytes;
}

export function toBase64(bytes: Bytes): string {
  let binary = "";
  for (let at = 0; at < bytes.length; at += 8192) binary += String.fromCharCode(...bytes.subarray(at, at + 8192));
  return btoa(binary);
}

/** Returns `undefined` unless the bytes are valid UTF-8. */
export function toText(bytes: Bytes): string | undefined {
  try {
    return UTF8.decode(bytes);
  } catch {
    return undefined;
  }
}

export function toHex(bytes: Bytes): string {
  return Array.from(bytes, (byte) => byte.toString(16).padStart(2, "0")).join(" ");
}

/** Lines of 16 bytes, each with its offset and its ASCII characters. */
export function toHexDump(bytes: Bytes): string {
  const lines = [];
  for (let at = 0; at < bytes.length; at += 16) {
    const line = bytes.subarray(at, at + 16);
    const ascii = String.fromCharCode(...line).replace(/[^ -~]/g, ".");
    lines.push(`${at.toString(16).padStart(8, "0")}  ${toHex(line).padEnd(47)}  ${ascii}`);
  }
  return lines.join("\n");
}

export function startsWith(bytes: Bytes, prefix: ArrayLike<number>): boolean {
  return Array.from(prefix).every((byte, at) => bytes[at] === byte);
}
