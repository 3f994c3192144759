/** Gives the expressions of a decision as they are written, for a check that needs only to know which words they have. */
import { getOrAdd } from '../../base/get-or-add.ts';
import type { Decision } from './decisions.ts';
import type { DmnModel } from './model.ts';

const textsOfModels = new WeakMap<DmnModel, string>();
const fieldsOfDecisions = new WeakMap<Decision, readonly string[]>();
const packedTexts = new WeakMap<Decision, string>();
const pathsOfModels = new WeakMap<DmnModel, readonly (readonly string[])[]>();

/** Returns one lower-case text for each file that the decision may use. */
export function writtenTextsOf(decision: Decision): readonly string[] {
  return modelsOf(decision).map((model) =>
    getOrAdd(textsOfModels, model, () => expressionsIn(model).join('\n').toLowerCase()),
  );
}

/** These functions read the fields of a value without naming them. */
const READS_ANY_FIELD = /(?<!sub)string\(|getentries\(|getvalue\(|tojson\(/;

const withoutBlanks = (text: string): string => text.replaceAll(/\s+/g, '');

/** Whether the decision may read a field with this key, in any way. */
export function mayReadField(decision: Decision, key: string): boolean {
  const text = getOrAdd(packedTexts, decision, () => withoutBlanks(writtenTextsOf(decision).join(';')));
  return text.includes(withoutBlanks(key.toLowerCase())) || READS_ANY_FIELD.test(text);
}

/** Returns the fields that the decision may read, such as `age` for `applicant.age`. */
export function fieldsNamedIn(decision: Decision): readonly string[] {
  return getOrAdd(fieldsOfDecisions, decision, () => {
    const fields = modelsOf(decision).flatMap((model) => {
      const unread = unreadInputsOf(decision, model);
      const paths = getOrAdd(pathsOfModels, model, () => pathsIn(model));
      return paths.flatMap(([root = '', ...rest]) => (unread.has(root) ? [] : rest));
    });
    return [...new Set(fields)];
  });
}

function pathsIn(model: DmnModel): readonly (readonly string[])[] {
  const words = new Set(expressionsIn(model).flatMap((text) => text.match(/[\p{L}\p{N}_.]+/gu) ?? []));
  return [...words].filter((word) => word.includes('.')).map((word) => word.split('.'));
}

/** Only other decisions of the file read these inputs. That is not known if a name can stand for something else. */
function unreadInputsOf({ inputs, place }: Decision, model: DmnModel): ReadonlySet<string> {
  const isPlain =
    model.file === place.file &&
    model.isOpen !== true &&
    model.imports.length + model.knowledgeModels.length === 0;
  const unread = new Set(isPlain ? model.inputs.map(({ name }) => name) : []);
  for (const { name } of inputs) unread.delete(name);
  return unread;
}

function modelsOf({ sources, place }: Decision): readonly DmnModel[] {
  const own = sources.find(({ file }) => file === place.file);
  return own?.imports.length === 0 ? [own] : sources;
}

function expressionsIn(root: unknown): readonly string[] {
  const texts: string[] = [];
  const parts = new Set([root]);
  for (const part of parts) {
    if (typeof part !== 'object' || part === null) continue;
    if ('placeAt' in part && 'text' in part) texts.push(String(part.text));
    else for (const inner of Object.values(part)) parts.add(inner);
  }
  return texts;
}
