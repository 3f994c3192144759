/** Decides for which format a template's values are escaped, and under which content type its text is sent. */
import { formatOf } from '../../data/formats/media-format.ts';
import type { TemplateFormat } from './escaping.ts';

export interface FormatChoice {
  readonly contentType: string;
  /** The format for escaping, or null if neither the content type nor the file's name gives a known one. */
  readonly format: TemplateFormat | null;
}

const TYPES_BY_ENDING: ReadonlyMap<string, string> = new Map([
  ['xml', 'application/xml'],
  ['html', 'text/html'],
  ['json', 'application/json'],
  ['jsonl', 'application/x-ndjson'],
  ['ndjson', 'application/x-ndjson'],
  ['csv', 'text/csv'],
  ['tsv', 'text/tab-separated-values'],
  ['yaml', 'application/yaml'],
  ['yml', 'application/yaml'],
  ['txt', 'text/plain'],
]);

/** @param named the content type that the element names for the text */
export function chooseFormat(path: string, text: string, named: string | null): FormatChoice {
  const ending = /\.([a-z]+)\.hbs$/i.exec(path)?.[1]?.toLowerCase();
  const byName = TYPES_BY_ENDING.get(ending ?? '');
  const contentType = named ?? byName ?? typeByBeginning(text);
  const isUnknownEnding =
    (named ?? byName) === undefined && ending !== undefined && contentType === 'text/plain';
  // Output of the type `application/octet-stream` is read as base64, whatever the file's name says.
  if (isUnknownEnding || /^application\/octet-stream/i.test(contentType))
    return { contentType, format: null };
  return { contentType, format: knownFormat(contentType) ?? knownFormat(byName ?? '') };
}

/** Chooses as the original format does, which knows fewer endings and content types. */
export function chooseBasicFormat(path: string, text: string, named: string | null): FormatChoice {
  const ending = /\.(xml|html|json|csv|txt)\.hbs$/.exec(path)?.[1];
  const contentType = named ?? TYPES_BY_ENDING.get(ending ?? '') ?? typeByBeginning(text);
  return { contentType, format: basicFormat(contentType) === 'text' ? 'text' : knownFormat(contentType) };
}

/** Maps a content type to a basic format. `json` covers only types that hold one JSON value, and `text` all unknown types. */
export function basicFormat(contentType: string): TemplateFormat {
  if (/^[^;]*[/+]json\s*(?:;|$)/i.test(contentType)) return 'json';
  const format = /^text\/html\b/i.test(contentType) ? 'xml' : formatOf(contentType);
  return format === null || format === 'multipart' ? 'text' : format;
}

function knownFormat(contentType: string): TemplateFormat | null {
  if (/^text\/html\b/i.test(contentType)) return 'html';
  if (/^text\/tab-separated-values\b/i.test(contentType)) return 'tsv';
  const format = basicFormat(contentType);
  if (format !== 'text' || /^text\/plain\b/i.test(contentType)) return format;
  if (/^[^;]*json/i.test(contentType)) return 'json';
  return /^[^;]*\bya?ml\b/i.test(contentType) ? 'yaml' : null;
}

function typeByBeginning(text: string): string {
  const start = text.replaceAll(/\{\{[^{}]*\}\}/g, '').trimStart();
  if (start.startsWith('<')) return 'application/xml';
  return /^(?:\{\s*["}]|\[\s*[[{"\]])/.test(start) ? 'application/json' : 'text/plain';
}
