/** Compares settings and keys by their normal forms, in which the name of a message's variable does not matter. */
import { getOrAdd } from '../../../base/get-or-add.ts';
import { sha256 } from '../../../base/sha256.ts';
import type { CompiledExpression } from '../../feel.ts';
import { childExpressions, pathOf, type Expression } from '../../feel/ast.ts';
import type { AliasDefinition, ProcessDefinition } from '../../model/model.ts';
import { overlap, readsIn } from '../../model/variables/accesses.ts';
import { normalForm, type Rename } from '../../model/variables/normal-form.ts';
import { readsAndWrites } from '../../model/variables/reads-and-writes.ts';
import { receiversOf, type Receiver } from './receivers.ts';

type Path = readonly string[];

/** Drops the comments of an XML file, and the white space between its tags. */
export function formOfXml(text: string): string {
  return text
    .replaceAll('\r\n', '\n')
    .replace(/(<!\[CDATA\[.*?\]\]>|<\?.*?\?>)|<!--.*?-->|(?<=>)\s+(?=<|$)/gs, '$1');
}

/** Lists the names of the settings that differ. */
export function changedSettings<Owner>(
  settings: Readonly<Record<string, (owner: Owner) => unknown>>,
  old: Owner,
  next: Owner,
): readonly string[] {
  return Object.entries(settings).flatMap(([name, read]) =>
    normalForm(read(old)) === normalForm(read(next)) ? [] : name,
  );
}

/** A wait that inherits the start's key reads its message by the start's variable. */
export function messageNamesOf({ process, source }: Receiver, alias?: AliasDefinition): Rename {
  const isInherited = alias?.expression.tree.kind === 'null';
  return (name) =>
    name === source?.variable || (isInherited && variablesOf(process).roles.get(name) === START)
      ? 'payload'
      : name;
}

/** Returns the form of the value that an instance registers, with the expressions that set the variables which it reads. */
export function formOfKey(
  { process, node, source, isStart }: Receiver,
  expression: CompiledExpression,
): string {
  const { roles } = variablesOf(process);
  const rename: Rename = (name) =>
    roles.get(name) ?? (name === 'payload' ? roles.get(source?.variable ?? '') : null) ?? name;
  // No step has run when a start computes its keys.
  const isFirst = isStart && !readsAndWrites(node).writes.some(({ origin }) => origin.kind === 'mapping');
  const reads = isFirst ? [] : readsIn(expression);
  return normalForm(expression, rename) + reads.map(({ path }) => formOfVariable(process, ...path)).join('');
}

/** Returns a hash of all expressions from which a variable or its field is computed, or an empty string if there are none. */
export function formOfVariable(process: ProcessDefinition, ...path: Path): string {
  const { roles, setters, forms } = variablesOf(process);
  const rename: Rename = (name) => roles.get(name) ?? name;
  const hashOf = (found: readonly Setter[]): string => {
    const texts = found.map(({ path: [name = '', ...fields], expression }) =>
      normalForm([rename(name), fields, expression], rename),
    );
    return texts.length === 0 ? '' : sha256(texts.toSorted().join()).toString('base64url');
  };
  return getOrAdd(forms, path.join('.'), () => {
    const found = settersBehind(setters, path);
    return found === null ? getOrAdd(forms, null, () => hashOf([...setters.values()].flat())) : hashOf(found);
  });
}

/** Lists the paths, and all those from which their values are computed. */
export function pathsBehind(process: ProcessDefinition, paths: readonly Path[]): readonly Path[] {
  const { setters } = variablesOf(process);
  const found = new Set(
    paths.flatMap((path) => settersBehind(setters, path) ?? [...setters.values()].flat()),
  );
  return [...paths, ...[...found].flatMap(({ expression }) => readsIn(expression)).map(({ path }) => path)];
}

/** Lists the expressions that give a variable or its field a value. A field of a copied object is named by its whole path. */
export function settersOf(process: ProcessDefinition, path: Path): readonly CompiledExpression[] {
  return (variablesOf(process).setters.get(path[0]) ?? [])
    .filter((setter) => overlap(setter.path, path) && !putsOtherField(setter, path))
    .map(({ path: { length }, expression }) => {
      const rest = path.slice(length);
      if (pathOf(expression.tree) === null) return fieldOf(expression, rest);
      const { from, to } = expression.tree;
      const tree = rest.reduce(
        (source, name): Expression => ({ kind: 'path', source, property: { name, from, to }, from, to }),
        expression.tree,
      );
      return { ...expression, tree };
    });
}

/** Describes the value at `path`, whose variable is given an expression, the variable of the `same` name, or nothing. */
export function passedValue(
  process: ProcessDefinition,
  given: CompiledExpression | 'same' | null,
  path: Path,
): { form: string; reads: readonly Path[] } {
  if (given === null) return { form: '', reads: [] };
  const rename: Rename = (name) => variablesOf(process).roles.get(name) ?? name;
  const whole = given === 'same' ? path : pathOf(given.tree)?.concat(path.slice(1));
  const part = given === 'same' ? null : fieldOf(given, path.slice(1));
  const reads = whole ? [whole] : readsIn(part).map((read) => read.path);
  const form = normalForm(whole?.with(0, rename(whole[0] ?? '')) ?? part, rename);
  return { form: form + reads.map((read) => formOfVariable(process, ...read)).join(''), reads };
}

/** Returns null if there are too many to follow. */
function settersBehind(setters: Variables['setters'], first: Path): readonly Setter[] | null {
  const found: Setter[] = [];
  const paths = new Map([[first.join('.'), first]]);
  for (const path of paths.values())
    for (const setter of setters.get(path[0]) ?? []) {
      if (!overlap(setter.path, path) || putsOtherField(setter, path)) continue;
      if (found.length === MAX_SETTERS) return null;
      const expression = fieldOf(setter.expression, path.slice(setter.path.length));
      found.push({ ...setter, expression });
      for (const read of readsIn(expression)) paths.set(read.path.join('.'), read.path);
    }
  return found;
}

/** Setting `order` to `context put(order, "state", 1)` leaves `order.id` as it is. */
function putsOtherField({ path, expression: { tree } }: Setter, [variable, field]: Path): boolean {
  if (tree.kind !== 'invocation' || path.length > 1 || field === undefined) return false;
  const [callee, context, key] = childExpressions(tree);
  const [calleeName, contextName] = [callee, context].map((each) => each?.kind === 'name' && each.name);
  return (
    calleeName === 'context put' && contextName === variable && key?.kind === 'string' && key.value !== field
  );
}

function fieldOf(expression: CompiledExpression, path: Path): CompiledExpression {
  const tree = narrowed(expression.tree, path);
  return tree === expression.tree ? expression : { ...expression, tree, names: [...new Set(namesIn(tree))] };
}

/** Narrows `{id: a, total: b}` to `a` for the field `id`, unless that entry reads another one. */
function narrowed(tree: Expression, path: Path): Expression {
  if (path.length === 0) return tree;
  const inner = (each: Expression): Expression => narrowed(each, path);
  if (tree.kind === 'if')
    return { ...tree, consequent: inner(tree.consequent), alternative: inner(tree.alternative) };
  if (tree.kind === 'for') return { ...tree, body: inner(tree.body) };
  if (tree.kind === 'list') return { ...tree, items: tree.items.map(inner) };
  const entries = tree.kind === 'context' ? tree.entries : [];
  const entry = entries.findLast(({ key }) => key.name === path[0]);
  if (entry === undefined) return tree;
  const names = new Set(namesIn(entry.value));
  const readsOther = entries.slice(0, entries.indexOf(entry)).some(({ key }) => names.has(key.name));
  return readsOther ? tree : narrowed(entry.value, path.slice(1));
}

function namesIn(tree: Expression): readonly string[] {
  return tree.kind === 'name' ? [tree.name] : childExpressions(tree).flatMap(namesIn);
}

interface Setter {
  readonly path: Path;
  readonly expression: CompiledExpression;
}

interface Variables {
  /** A variable that receives a message is known by that message, whatever its name. */
  readonly roles: Map<string, string>;
  readonly setters: Map<string | undefined, Setter[]>;
  /** The form of all setters together is kept under null. */
  readonly forms: Map<string | null, string>;
}

/** A key that depends on more expressions is taken to depend on all that set a variable. The number is a guess. */
export const MAX_SETTERS = 32;
const START = '(start)';
const variables = new WeakMap<ProcessDefinition, Variables>();

function variablesOf(process: ProcessDefinition): Variables {
  return getOrAdd(variables, process, () => {
    const { roles, setters, forms }: Variables = { roles: new Map(), setters: new Map(), forms: new Map() };
    for (const { source, isStart } of receiversOf(process))
      if (source !== null && (isStart || !roles.has(source.variable)))
        roles.set(source.variable, isStart ? START : `(message on ${source.channel})`);
    for (const { path, origin } of [...process.nodes.values()].flatMap((node) => readsAndWrites(node).writes))
      if (origin.kind === 'mapping' || origin.kind === 'script')
        getOrAdd(setters, path[0], () => []).push({ path, expression: origin.expression });
    return { roles, setters, forms };
  });
}
