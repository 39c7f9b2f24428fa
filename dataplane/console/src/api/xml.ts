/** Reads the XML that Leat writes. The page's policy for trusted types forbids `DOMParser`. */
export function elementText(xml: string, name: string): string | undefined {
  const text = new RegExp(`<${name}>([^<]*)<`).exec(xml)?.[1];
  return text?.replace(/&#(\d+);/g, (_, code: string) => String.fromCharCode(Number(code)));
}
