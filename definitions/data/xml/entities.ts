/**
 * Matches character references and predefined entities in well-formed XML.
 *
 * XML without a document type declaration has no other references, so decoding never makes a string longer.
 */
const REFERENCE = /&(?:#x([0-9a-fA-F]+)|#([0-9]+)|(lt|gt|amp|quot|apos));/g;
const NAMED: Readonly<Record<string, string>> = { lt: '<', gt: '>', amp: '&', quot: '"', apos: "'" };

export function decodeText(raw: string): string {
  return raw.includes('&') ? raw.replace(REFERENCE, replaceReference) : raw;
}

/** Works like `decodeText`, but a literal tab or line end first becomes a space. Source: XML 1.0 §3.3.3. */
export function decodeAttribute(raw: string): string {
  return decodeText(raw.replace(/[\t\n]/g, ' '));
}

/** Returns the offset in `raw` of the character that is at `decodedIndex` once references are decoded. */
export function rawIndex(raw: string, decodedIndex: number): number {
  // Decoding the references so far has shortened the string by this many characters.
  let shrunkBy = 0;
  for (const match of raw.matchAll(REFERENCE)) {
    if (match.index - shrunkBy >= decodedIndex) {
      break;
    }
    const decodedLength = decodeText(match[0]).length;
    if (match.index - shrunkBy + decodedLength > decodedIndex) {
      return match.index;
    }
    shrunkBy += match[0].length - decodedLength;
  }
  return decodedIndex + shrunkBy;
}

function replaceReference(
  reference: string,
  hex: string | undefined,
  decimal: string | undefined,
  name: string | undefined,
): string {
  if (name !== undefined) {
    return NAMED[name] ?? reference;
  }
  return String.fromCodePoint(
    hex === undefined ? Number.parseInt(decimal ?? '', 10) : Number.parseInt(hex, 16),
  );
}
