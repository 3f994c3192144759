/** Opens and changes the JSON Schema of a form or a message. The page edits the text itself, so it is written as it comes. */
import { EngineError } from '../../../base/engine-error.ts';
import { decodeFileText } from '../../../base/file-text.ts';
import type { Edit, EditableSchema, ShownModel } from '../../../base/operate/editor.ts';
import { defaultJsonLimits, parseExactJsonText } from '../../data/values/exact-json.ts';
import { withLineFeeds } from '../../data/xml/decode-bytes.ts';
import type { PackageFile } from '../../model/package-model.ts';
import { encodeLike } from './encode-like.ts';
import { shown } from './open-model.ts';

export function emptySchema(path: string): PackageFile {
  return { path, content: Buffer.from(`${JSON.stringify({ type: 'object', properties: {} }, null, 2)}\n`) };
}

export function openSchema({ content }: PackageFile): EditableSchema | ShownModel {
  const text = decodeFileText(content);
  if (text === null) return shown('This file is neither UTF-8 nor UTF-16. Correct it in a text editor.');
  const problem = problemOf(text);
  if (problem !== null) return shown(`This file ${problem}. Correct it in a text editor.`);
  return { kind: 'editable', json: withLineFeeds(text), source: Buffer.from(content).toString('base64') };
}

/** @throws EngineError SUTRA.HTTP.FIELD_INVALID if the result could not be opened again */
export function applySchemaEdit({ source, before, after }: Edit): Buffer {
  const original = Buffer.from(source, 'base64');
  if (before === after) return original;
  const problem = problemOf(after);
  if (problem !== null) throw new EngineError('SUTRA.HTTP.FIELD_INVALID', `the schema ${problem}`);
  return encodeLike(original, withLineFeeds(after));
}

function problemOf(text: string): string | null {
  const parsed = parseExactJsonText(text, { ...defaultJsonLimits, numbers: 'all' });
  if (!parsed.ok) return `is not valid JSON: ${parsed.message}`;
  return text.trimStart().startsWith('{') ? null : 'is not a JSON object';
}
