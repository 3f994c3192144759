/** Gives the expressions of a decision as they are written, for a check that needs only to know which words they have. */
import { getOrAdd } from '../../base/get-or-add.ts';
import type { Decision } from './decisions.ts';
import type { DmnModel } from './model.ts';

const textsOfModels = new WeakMap<DmnModel, string>();
const callsOfDecisions = new WeakMap<Decision, Map<string, boolean>>();
const fieldsOfDecisions = new WeakMap<Decision, readonly string[]>();
const pathsOfModels = new WeakMap<DmnModel, readonly (readonly string[])[]>();

/** Returns one lower-case text for each file that the decision may use. */
export function writtenTextsOf(decision: Decision): readonly string[] {
  return modelsOf(decision).map((model) =>
    getOrAdd(textsOfModels, model, () => expressionsIn(model).join('\n').toLowerCase()),
  );
}

/** Returns those of the functions that the decision may call. A single word counts only before a parenthesis. */
export function calledIn(decision: Decision, functions: readonly string[]): readonly string[] {
  const known = getOrAdd(callsOfDecisions, decision, () => new Map<string, boolean>());
  return functions.filter((name) => getOrAdd(known, name, () => mayCall(decision, name)));
}

function mayCall(decision: Decision, name: string): boolean {
  const pattern = new RegExp(name.includes(' ') ? name.replace(' ', '\\s+') : `\\b${name}\\s*\\(`);
  return writtenTextsOf(decision).some((text) => pattern.test(text));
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

/** Finds a string or a number that is a whole expression, or a whole branch. */
const RESULT = /(?:^|\bthen\b|\belse\b)\s*(?:"([^"\\]*)"|(-?\d+(?:\.\d+)?))\s*(?=$|else\b|[),}\]])/g;
const outputsOfDecisions = new WeakMap<Decision, readonly string[]>();

/** Returns the constants that the decision's own table or expression may give, in lower case. */
export function constantOutputsOf(decision: Decision): readonly string[] {
  return getOrAdd(outputsOfDecisions, decision, () => {
    const own = decision.sources.find(({ file }) => file === decision.place.file);
    const logic = own?.decisions.find(({ name }) => name === decision.name)?.logic;
    const results =
      logic?.kind === 'decision-table'
        ? [logic.rules.map(({ outputs }) => outputs), logic.outputs.map(({ defaultValue }) => defaultValue)]
        : logic;
    const texts = expressionsIn(results).flatMap(
      (text) => /^\[(.*)\]$/s.exec(text.trim())?.[1]?.split(',') ?? text,
    );
    const found = texts.flatMap((text) => [...text.matchAll(RESULT)]);
    return [...new Set(found.map(([, text, number]) => text?.toLowerCase() ?? String(Number(number))))];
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
