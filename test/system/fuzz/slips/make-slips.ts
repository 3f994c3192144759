/** Makes every slip of a package, one at a time. A slip in a word keeps all lines of its file where they were. */
import { createHash } from 'node:crypto';
import type { PackageFile, PackageModel } from '../../../../definitions/model/package-model.ts';
import { readsAndWrites } from '../../../../definitions/model/variables/reads-and-writes.ts';
import { spotsOfBpmn, spotsOfFlow, type Range, type Spots } from './spots.ts';
import { changesOfBpmn, changesOfFlow, reusedOutputs } from './structure.ts';
import { isModel, type Subject } from './subjects.ts';

interface Edit extends Range {
  readonly kind: string;
  /** This is the name or the expression that the author meant. */
  readonly meant: string;
  readonly written: string;
  readonly schema?: PackageFile;
}

export interface Slip extends Edit {
  readonly file: string;
  readonly line: number;
  readonly isOfStructure: boolean;
  readonly files: readonly PackageFile[];
  /** Tells whether a line of the file belongs to the step that has the slip, and not to a step inside it. */
  isInStep(line: number): boolean;
}

export function slipsOf({ files, notation }: Subject, model: PackageModel, seed: number): Slip[] {
  return files.filter(isModel).flatMap(({ path, content }) => {
    const text = Buffer.from(content).toString();
    const spots = notation === 'flows' ? spotsOfFlow(text) : spotsOfBpmn(text);
    const lineAt = (offset: number) => text.slice(0, offset).split('\n').length;
    const steps = spots.steps.map(({ from, to }) => [
      lineAt(from),
      lineAt(text.slice(0, to).trimEnd().length),
    ]);
    const stepAt = (line: number) => steps.findLast(([first, last]) => first <= line && line <= last);
    const changes = [
      ...(notation === 'flows' ? changesOfFlow : changesOfBpmn)(text),
      ...reusedOutputs(text, spots),
    ];
    const all = [
      ...[...editsOf(text, spots, schemasOf(model, path), seed)].map((edit) => ({
        ...edit,
        edits: [edit],
        isOfStructure: false,
      })),
      ...changes.map((change) => ({ ...change.edits[0], ...change, written: '', isOfStructure: true })),
    ];
    return all.map(({ edits, ...edit }) => {
      const changed = [{ path, content: Buffer.from(edited(text, edits)) }, edit.schema];
      const line = lineAt(edit.from);
      return {
        ...edit,
        file: path,
        line,
        files: files.map((file) => changed.find((each) => each?.path === file.path) ?? file),
        isInStep: (other) => stepAt(other) === stepAt(line),
      };
    });
  });
}

function edited(text: string, edits: readonly Pick<Edit, 'from' | 'to' | 'written'>[]): string {
  return edits
    .toSorted((one, other) => other.from - one.from)
    .reduce((each, { from, to, written }) => {
      const breaks = written.includes('\n') ? '' : each.slice(from, to).replaceAll(/[^\n]/g, '');
      return each.slice(0, from) + written + breaks + each.slice(to);
    }, text);
}

/** The schema of each variable. The fields of a schema under the empty name become variables themselves. */
type Schemas = readonly (readonly [string, PackageFile])[];

function* editsOf(text: string, { texts, entries }: Spots, schemas: Schemas, seed: number): Generator<Edit> {
  const misspelling = (what: string, meant: string, from: number): Edit => ({
    kind: `misspelt ${what}`,
    meant,
    written: misspell(meant, seed),
    from,
    to: from + meant.length,
  });
  for (const { role, name, from, to } of entries)
    yield { kind: `dropped ${role}`, meant: name, written: '', from, to };
  for (const { role, from, to } of texts) {
    const value = text.slice(from, to);
    if (role !== 'expression') {
      yield misspelling(role, value, from);
      continue;
    }
    if (value.startsWith('='))
      yield { kind: 'dropped =', meant: value.slice(1), written: '', from, to: from + 1 };
    for (const { what, word, index, path } of wordsOf(value)) {
      const edit = misspelling(what, word, from + index);
      yield edit;
      const schema = withOptionalField(schemas, path);
      if (schema !== undefined) yield { ...edit, kind: 'optional field', written: OPTIONAL, schema };
    }
  }
}

const KEYWORD = /^(?:if|then|else|and|or|true|false|null|in|for|return)$/;

/** Yields the names of an expression, and its strings of one word. The expression may have XML's entities. */
function* wordsOf(expression: string) {
  for (const match of expression.matchAll(/("|&quot;)(.*?)\1|&\w+;|([a-z]\w*)/gi)) {
    const [whole, quote, string = '', name] = match;
    const before = expression.slice(0, match.index);
    const next = expression[match.index + whole.length];
    if (/^[a-z][\w-]+$/i.test(string)) {
      const what = before.endsWith('= ') ? 'compared word' : 'given word';
      yield { what, word: string, index: match.index + quote.length, path: [] };
    } else if (name !== undefined && !KEYWORD.test(name)) {
      const what = { ':': 'key', '(': 'function' }[next] ?? (before.endsWith('.') ? 'field' : 'read');
      const path = what === 'field' || what === 'read' ? /[\w.]*$/.exec(before + name)[0].split('.') : [];
      yield { what, word: name, index: match.index, path };
    }
  }
}

export const hashOf = (text: string) => createHash('sha256').update(text).digest().readUInt32BE();

/** Drops, doubles, replaces or swaps a letter, or changes its case. A word has the same misspelling in both notations. */
function misspell(word: string, seed: number): string {
  const spellings = [...word.matchAll(/[a-z]/gi)].flatMap(({ 0: letter, index }) => {
    const [before, after] = [word.slice(0, index), word.slice(index + 1)];
    const isUpper = letter === letter.toUpperCase();
    const other = String.fromCharCode((isUpper ? 65 : 97) + (hashOf(`${seed} ${before}`) % 26));
    const replacements = ['', letter + letter, other, isUpper ? letter.toLowerCase() : letter.toUpperCase()];
    const swapped = /^[a-z]/i.test(after) ? [before + after[0] + letter + after.slice(1)] : [];
    return [...replacements.map((each) => before + each + after), ...swapped].filter((each) => each !== word);
  });
  return spellings[hashOf(`${seed} ${word}`) % spellings.length];
}

const OPTIONAL = 'alternative';

/** The examples have few optional fields, so the schema gets one beside the required field, with the same type. */
function withOptionalField(schemas: Schemas, path: readonly string[]): PackageFile | undefined {
  for (const [variable, file] of schemas) {
    if (variable !== '' && variable !== path[0]) continue;
    const fields = path.slice(variable === '' ? 0 : 1);
    const schema = JSON.parse(Buffer.from(file.content).toString());
    const holder = fields.slice(0, -1).reduce((outer, name) => outer?.properties?.[name], schema);
    if (!holder?.required?.includes(fields.at(-1))) continue;
    holder.properties[OPTIONAL] = holder.properties[fields.at(-1)];
    return { path: file.path, content: Buffer.from(JSON.stringify(schema)) };
  }
  return undefined;
}

function schemasOf({ processes, channels, files }: PackageModel, modelFile: string): Schemas {
  const { nodes, inputs } = [...processes.values()].find(({ place }) => place.file === modelFile);
  const written = [...nodes.values()]
    .flatMap((node) => readsAndWrites(node).writes)
    .map(({ path: [variable = ''], origin }) => {
      if (origin.kind === 'person') return [variable, `forms/${origin.task.details.formId}.json`];
      const channel = channels.get(origin.source?.channel ?? origin.task?.implementation.channel);
      return [variable, `schemas/${channel?.schemaName}/default.json`];
    });
  const given = [...(inputs ?? [])].map(([name, { type }]) => [
    name,
    `schemas/${type.schemaName}/default.json`,
  ]);
  return [...written, ...given].flatMap(([variable, path]) =>
    files.filter((file) => file.path === path).map((file) => [variable, file] as const),
  );
}
