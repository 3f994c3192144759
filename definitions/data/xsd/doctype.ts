/**
 * Takes the document type declaration out of a schema of the package, as W3C's schema of signatures has one. Its internal
 * entities are expanded here, within bounds, so that no parser ever sees a DTD. Source: XML 1.0 §2.8, §3.3 and §4.2.
 */
import { quoteText } from '../../../base/quote-text.ts';
import { FormatError } from '../formats/format-error.ts';
import type { PackageFile } from '../package-file.ts';
import { decodeXmlBytes } from '../xml/decode-bytes.ts';
import { findDoctype } from '../xml/well-formed.ts';

/** All references of one file may expand to this many characters, counted at each level. */
const MAX_EXPANDED_LENGTH = 1_000_000;
const MAX_ENTITY_DEPTH = 16;

const LITERAL = `(?:"[^"]*"|'[^']*')`;
/** Published schemas name the DTD of XSD itself. It only repeats the rules of XSD, so it is not needed. */
const OPENING = new RegExp(
  String.raw`^<!DOCTYPE\s+[\w:.-]+(?:\s+(?:SYSTEM|PUBLIC\s+${LITERAL})\s+["'][^"']*XMLSchema\.dtd["'])?\s*(\[)?`,
);
const DECLARATION = new RegExp(
  String.raw`\s+|<!--[^]*?-->|<!ELEMENT\s[^>%]*>|<!ENTITY\s+(?<isParameter>%\s+)?(?<name>[\w:.-]+)\s+(?<value>${LITERAL})\s*>|<!ATTLIST\s(?<attributes>[^>]*)>`,
  'gy',
);
/** Matches entity references, and also the comments, CDATA sections and processing instructions in which they do not count. */
const REFERENCE =
  /<!--[^]*?(?:-->|$)|<!\[CDATA\[[^]*?(?:\]\]>|$)|<\?[^]*?(?:\?>|$)|&(?!(?:lt|gt|amp|quot|apos);)([\w:.-]+);/g;

/** Removes the DOCTYPE and expands its entities. The lines of the file keep their numbers. @throws FormatError */
export function withoutDoctype(file: PackageFile): PackageFile {
  const decoded = decodeXmlBytes(file.content, file.path);
  const start = decoded.ok ? findDoctype(decoded.text) : null;
  if (!decoded.ok || start === null) return file;
  const { text } = decoded;
  const { length, entities } = readDoctype(text.slice(start));
  const lineEnds = text.slice(0, start + length).replaceAll(/[^\n]+/g, '');
  return { path: file.path, content: Buffer.from(lineEnds + expanded(text.slice(start + length), entities)) };
}

function readDoctype(text: string): { length: number; entities: ReadonlyMap<string, string> } {
  const [opening = '', bracket] = OPENING.exec(text) ?? [];
  const entities = new Map<string, string>();
  let { length } = opening;
  for (const match of bracket === undefined ? [] : text.slice(length).matchAll(DECLARATION)) {
    const { isParameter, name, value = '', attributes = '' } = match.groups ?? {};
    length += match[0].length;
    if (name !== undefined && isParameter === undefined && !entities.has(name))
      entities.set(name, value.slice(1, -1));
    // A prefix that only the DTD declares is reported where it is used. Any other default would be lost in silence.
    if (/["']/.test(attributes.replaceAll(/\sxmlns:\S+\s+CDATA\s+(?:#FIXED\s+)?(?:"[^"]*"|'[^']*')/g, '')))
      throw new FormatError('its DOCTYPE gives an attribute a default; write the attribute on its elements');
  }
  const [ending] = (bracket === undefined ? /^>/ : /^\]\s*>/).exec(text.slice(length)) ?? [];
  if (ending === undefined)
    throw new FormatError(
      'its DOCTYPE may declare only internal entities, elements and attributes, and may use no parameter entity',
    );
  return { length: length + ending.length, entities };
}

function expanded(body: string, entities: ReadonlyMap<string, string>): string {
  let room = MAX_EXPANDED_LENGTH;
  const expand = (text: string, depth: number): string =>
    text.replaceAll(REFERENCE, (whole, name: string | undefined) => {
      const value = entities.get(name ?? '');
      if (value === undefined) return whole;
      room -= value.length + 1;
      if (room < 0 || depth === MAX_ENTITY_DEPTH)
        throw new FormatError(
          `the entities of its DOCTYPE expand to more than ${MAX_EXPANDED_LENGTH} characters or ${MAX_ENTITY_DEPTH} levels at ${quoteText(whole)}`,
        );
      // A quote in an entity does not end the attribute that refers to the entity.
      const safe = value.includes('<') ? value : value.replaceAll('"', '&quot;').replaceAll("'", '&apos;');
      return expand(safe.replaceAll('\n', ' '), depth + 1);
    });
  return expand(body, 0);
}
