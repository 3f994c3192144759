/** Reads attribute values by the types of XML Schema. */

export const MAX_ID_LENGTH = 255;
/** Matches an XML id (NCName in Namespaces in XML 1.0), approximated by Unicode's character classes. */
const ID = /^[\p{L}_][\p{L}\p{M}\p{N}._\u00B7-]*$/u;

/** Returns whether the text is an XML name that is short enough for the engine's tables. */
export function isXmlName(text: string): boolean {
  return text.length <= MAX_ID_LENGTH && ID.test(text);
}

/**
 * Trims the value, and replaces each run of white space inside it by one space.
 *
 * Source: XML Schema 1.0 Part 2, §4.3.6, whiteSpace=collapse; it holds for names, references, booleans and numbers.
 */
export function collapsed(text: string): string {
  return text.replace(/[ \t\r\n]+/g, ' ').replace(/^ | $/g, '');
}

/** Reads a boolean of XML Schema. Returns null for any other text. */
export function readBoolean(text: string): boolean | null {
  const value = collapsed(text);
  if (value === 'true' || value === '1') {
    return true;
  }
  return value === 'false' || value === '0' ? false : null;
}
