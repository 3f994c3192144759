/**
 * Works out the mark of what an expression, a template or a decision gives, from the marks of what it reads.
 *
 * A path, an index, a filter, a `for`, and a context or list that is spelled out keep the marks of their parts. `count` and a
 * comparison with null read no field. Anything else has one mark as a whole.
 */
import { contentOf, isJavaObject } from '../../../definitions/data/values/java-object.ts';
import { isContext, ownProperty, type Context, type Value } from '../../../definitions/data/values/value.ts';
import type { Decision } from '../../../definitions/dmn/decisions.ts';
import { mayReadField } from '../../../definitions/dmn/written-text.ts';
import type { CompiledExpression } from '../../../definitions/feel.ts';
import {
  argumentValues,
  childExpressions,
  type Expression,
  type Filter,
  type For,
  type Quantified,
} from '../../../definitions/feel/ast.ts';
import type { ProcessDefinition } from '../../../definitions/model/model.ts';
import { mentionsOf, readsAnyField, variablesReadBy } from '../../../definitions/model/variables/mentions.ts';
import { readsOwnEntries, selectionOf } from '../../../definitions/model/variables/selection.ts';
import type { InstanceMarks } from './instance-marks.ts';
import type { Mark } from './mark-types.ts';
import {
  CLEAN,
  fieldOf,
  flattened,
  hiddenBy,
  join,
  joinAll,
  namesIn,
  ownMark,
  withFields,
  type Names,
} from './mark.ts';

/** The value is undefined if it is not known without evaluating. Any key in it is then covered by the mark. */
export interface Marked {
  readonly mark: Mark;
  readonly value: Value | undefined;
}

/** What an expression sees. */
export interface Reader {
  readonly names: Names;
  read(name: string): Marked;
}

export function markOfExpression({ tree }: CompiledExpression, reader: Reader): Mark {
  return markedTree(tree, reader).mark;
}

/** Returns the mark of a text that is made from all of the expression's result. */
export function markOfText({ tree }: CompiledExpression, reader: Reader): Mark {
  const { mark, value } = markedTree(tree, reader);
  return flattened(mark, value, reader.names);
}

/** Returns the cause for which any part of the value at the path is hidden, or null. */
export function causeAt(
  marks: InstanceMarks,
  process: ProcessDefinition,
  [name = '', ...keys]: readonly string[],
  variables: Context,
): string | null {
  const { names } = marks;
  const mark = keys.reduce((outer, key) => fieldOf(outer, key, names), marks.of(process, name));
  const value = keys.reduce((outer, key) => partOf(outer, key, names), ownProperty(variables, name));
  return hiddenBy(flattened(mark, value, names));
}

function markedTree(node: Expression, reader: Reader): Marked {
  if (node.kind === 'name') return reader.read(node.name);
  const selection = selectionOf(node);
  if (selection !== null) {
    const { mark, value } = markedTree(selection.source, reader);
    const { key } = selection;
    return key === null
      ? { mark, value }
      : { mark: fieldOf(mark, key, reader.names), value: partOf(value, key, reader.names) };
  }
  if (node.kind === 'context' && !readsOwnEntries(node)) {
    const entries = node.entries.map(({ key, value }) => [key.name, markedTree(value, reader)] as const);
    return {
      mark: withFields(entries.map(([key, { mark }]) => [key, mark])),
      value: Object.fromEntries(entries.map(([key, { value }]) => [key, value ?? null])),
    };
  }
  if (node.kind === 'filter') return markedFilter(node, reader);
  if (node.kind === 'quantified') return markedWhole(markedIteration(node, node.condition, reader), reader);
  // `partial` is the list of the results so far.
  if (node.kind === 'for' && !mentions(node.body, 'partial')) return markedIteration(node, node.body, reader);
  const measured = measuredBy(node);
  if (measured !== null) return { mark: ownMark(markedTree(measured, reader).mark), value: undefined };
  const parts = childExpressions(node).map((child) => markedTree(child, reader));
  if (node.kind === 'list')
    return { mark: joinAll(parts.map(({ mark }) => mark)), value: parts.map(({ value }) => value ?? null) };
  return { mark: joinAll(parts.map((part) => markedWhole(part, reader).mark)), value: undefined };
}

function markedWhole({ mark, value }: Marked, { names }: Reader): Marked {
  return { mark: flattened(mark, value, names), value: undefined };
}

function measuredBy(node: Expression): Expression | null {
  if (node.kind === 'comparison' && node.right.kind === 'null') return node.left;
  if (node.kind === 'comparison' && node.left.kind === 'null') return node.right;
  if (node.kind !== 'invocation' || node.callee.kind !== 'name' || node.callee.name !== 'count') return null;
  const [list = null, other] = argumentValues(node.arguments);
  return other === undefined ? list : null;
}

/** In the condition, a name is a field of the item, or else what it is outside. */
function markedFilter({ source, condition }: Filter, reader: Reader): Marked {
  const list = markedTree(source, reader);
  const { names } = reader;
  const read = (name: string): Marked => {
    const field = { mark: fieldOf(list.mark, name, names), value: partOf(list.value, name, names) };
    const meanings = [reader.read(name), field, ...(name === 'item' ? [list] : [])];
    return {
      mark: joinAll(meanings.map(({ mark }) => mark)),
      value: meanings.map(({ value }) => value ?? null),
    };
  };
  const choice = markedWhole(markedTree(condition, { names, read }), reader);
  return { mark: join(list.mark, choice.mark), value: list.value };
}

/** A list stands for its items, so each variable has the marks of its domain. */
function markedIteration({ iterations }: For | Quantified, body: Expression, outer: Reader): Marked {
  let [reader, shape] = [outer, CLEAN];
  for (const { variable, domain } of iterations) {
    const around = reader;
    const ends = domain.kind === 'iteration-range' ? [domain.start, domain.end] : [domain];
    const parts = ends.map((each) => markedTree(each, around));
    const item = {
      mark: joinAll(parts.map(({ mark }) => mark)),
      value: parts.map(({ value }) => value ?? null),
    };
    shape = join(shape, ownMark(item.mark));
    reader = { names: outer.names, read: (name) => (name === variable.name ? item : around.read(name)) };
  }
  const { mark, value } = markedTree(body, reader);
  return { mark: join(mark, shape), value };
}

function mentions(node: Expression, name: string): boolean {
  return node.kind === 'name'
    ? node.name === name
    : childExpressions(node).some((child) => mentions(child, name));
}

function partOf(stored: Value | undefined, key: string, names: Names): Value | undefined {
  const value = isJavaObject(stored) ? contentOf(stored) : stored;
  if (isContext(value)) return ownProperty(value, key);
  // Only the declared names in the result matter, so a long list without them is not walked again.
  if (!Array.isArray(value) || namesIn(value, names).length === 0) return undefined;
  return (value as readonly Value[]).map((item) => partOf(item, key, names) ?? null);
}

export function markOfTemplate(template: CompiledExpression, reader: Reader): Mark {
  const mentioned = mentionsOf(template);
  const readsAny = readsAnyField(template);
  return markOfReading(variablesReadBy(template), reader, (key) => readsAny || mentioned.has(key));
}

/** @param readNames the names that its evaluation has looked up */
export function markOfDecision(decision: Decision, readNames: Iterable<string>, reader: Reader): Mark {
  return markOfReading([...readNames], reader, (key) => mayReadField(decision, key));
}

/** A field with a declared name counts only if the template or decision may reach it. */
function markOfReading(
  variables: readonly string[],
  reader: Reader,
  mayReach: (key: string) => boolean,
): Mark {
  const names = new Set([...reader.names].filter(mayReach));
  return joinAll(
    variables.map((name) => reader.read(name)).map(({ mark, value }) => flattened(mark, value, names)),
  );
}
