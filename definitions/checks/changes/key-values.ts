/** Finds the new keys of a start whose value, by the schema of what was sent, may be one that no key can have. */
import { quoteText } from '../../../base/quote-text.ts';
import type { CompiledExpression } from '../../feel.ts';
import { pathOf, type Expression, type If } from '../../feel/ast.ts';
import { checkExpression } from '../../feel/check/check-expression.ts';
import { mayBe } from '../../feel/check/static-type.ts';
import { MAX_ALIAS_LENGTH } from '../../model/messaging.ts';
import type { AliasDefinition } from '../../model/model.ts';
import { MESSAGE_NAMES, readsIn } from '../../model/variables/accesses.ts';
import { normalForm } from '../../model/variables/normal-form.ts';
import { callOf } from '../nulls/guards.ts';
import { differences, type Conflict } from './conflict.ts';
import { sentFieldsOf } from './field-uses.ts';
import { formOfVariable, MAX_SETTERS, messageNamesOf, pathsBehind, settersOf } from './normal-forms.ts';
import { receiversOf, type Receiver } from './receivers.ts';
import { fieldOf, kindsOf, SchemaShapes, TooComplex, valuesOf, type Part } from './schema-shapes.ts';

/** Gives the old schema of a variable. The message is `payload`. */
type SchemaOf = (variable: string) => Part | null | undefined;

/** This is the greatest length of a value, or a kind that no key can have. Infinity means that no limit is known. */
type Size = number | 'a list' | 'an object';

interface StartKey {
  readonly alias: AliasDefinition;
  readonly form: string;
  readonly isLater: boolean;
}

/** A number or a date is taken to fit in this many characters. */
const SCALAR_LENGTH = 64;

export function newKeyValues(old: Receiver, next: Receiver, schemaOf: SchemaOf): readonly Conflict[] {
  const known = new Set(keysFromStart(old).map(({ form }) => form));
  return keysFromStart(next).flatMap(
    ({ alias: { name, expression, place }, form, isLater }): Conflict | [] => {
      if (known.has(form)) return [];
      const size = sizeOfKey(expression, next, schemaOf, isLater);
      const fault = faultOf(size, MAX_ALIAS_LENGTH);
      const mismatches = differences([
        fault &&
          `the correlation key ${quoteText(name)} now takes ${quoteText(expression.text)}, which ${fault}`,
      ]);
      const kind = size === Infinity ? 'key-length' : 'key-value';
      return { kind, name: next.process.id, processId: null, isOfSenders: true, mismatches, place };
    },
  );
}

export function faultOf(size: Size, maxLength: number): string | false {
  if (typeof size === 'string') return `may be ${size}`;
  if (size === Infinity) return `is not known to fit in ${maxLength} characters`;
  return size > maxLength && `may be over ${maxLength} characters long`;
}

/** Lists a start's keys, and those that waits compute from its data. A value that is no key fails the instance there. */
function keysFromStart(start: Receiver): readonly StartKey[] {
  const { process, source } = start;
  const isSent = (path: readonly string[]): boolean =>
    settersOf(process, path).length > 0 || sentFieldsOf(process, source)(path) !== null;
  const later = receiversOf(process)
    .flatMap(({ isStart, aliases }) => (isStart ? [] : aliases))
    .flatMap((alias) => {
      const paths = readsIn(alias.expression).map(({ path }) => path);
      if (paths.length === 0 || !pathsBehind(process, paths).every(isSent)) return [];
      return { alias, isLater: true, steps: paths.map((path) => formOfVariable(process, ...path)).join('') };
    });
  return [...start.aliases.map((alias) => ({ alias, isLater: false, steps: '' })), ...later].map(
    ({ steps, ...key }) => ({
      ...key,
      form: normalForm(key.alias.expression, messageNamesOf(start)) + steps,
    }),
  );
}

/** @param isLater steps may have set the variables that the key reads */
export function sizeOfKey(
  { tree }: CompiledExpression,
  receiver: Receiver,
  schemaOf: SchemaOf,
  isLater = false,
): Size {
  const { process, source } = receiver;
  const shapes = new SchemaShapes();
  let setterCount = 0;
  const sizeAt = (whole: readonly string[]): Size => {
    const [variable = '', ...path] = whole;
    const name = messageNamesOf(receiver)(variable);
    const isMerged = source?.mergesPayload === true && !MESSAGE_NAMES.includes(name);
    const schema = schemaOf(isMerged ? 'payload' : name);
    const setters = isLater ? settersOf(process, whole) : [];
    if ((setterCount += setters.length) > MAX_SETTERS) return Infinity;
    if (setters.length > 0) return setters.map((each) => sizeOf(each.tree, sizeAt)).reduce(larger);
    return schema ? sizeInSchema(shapes, [schema], isMerged ? whole : path) : Infinity;
  };
  try {
    return sizeOf(tree, sizeAt);
  } catch (error) {
    if (error instanceof TooComplex) return Infinity;
    throw error;
  }
}

function sizeOf(tree: Expression, sizeAt: (path: readonly string[]) => Size): Size {
  const inner = (each: Expression): Size => sizeOf(each, sizeAt);
  const path = pathOf(tree);
  if (path !== null) return sizeAt(path);
  if (tree.kind === 'null') return 0;
  if (tree.kind === 'string') return tree.value.length;
  if (tree.kind === 'if')
    return larger(testedLength(tree) ?? inner(tree.consequent), inner(tree.alternative));
  if (tree.kind === 'arithmetic') {
    const [left, right] = [inner(tree.left), inner(tree.right)];
    return typeof left === 'number' && typeof right === 'number' ? left + right : larger(left, right);
  }
  const [name, text, , length] = callOf(tree);
  if (name === 'substring' && length?.kind === 'number') return Number(length.text);
  if (text !== undefined && /^(?:string|(?:upper|lower) case|substring(?: before| after)?)$/.test(name)) {
    const size = inner(text);
    return typeof size === 'number' ? size : Infinity;
  }
  const { type } = checkExpression(tree, { names: new Map(), unknownNames: 'nothing' });
  return (['string', 'list', 'context'] as const).some((kind) => mayBe(type, kind))
    ? Infinity
    : SCALAR_LENGTH;
}

/** Returns 100 for `if string length(note) <= 100 then note else null`. */
function testedLength({ condition, consequent }: If): number | null {
  for (const test of condition.kind === 'conjunction' ? condition.operands : [condition]) {
    if (test.kind !== 'comparison' || !test.operator.startsWith('<') || test.right.kind !== 'number')
      continue;
    const [name, text] = callOf(test.left);
    if (name === 'string length' && normalForm(text) === normalForm(consequent))
      return Number(test.right.text);
  }
  return null;
}

function sizeInSchema(
  shapes: SchemaShapes,
  parts: readonly Part[],
  [name, ...rest]: readonly string[],
): Size {
  const sizes = shapes.of(parts).map((shape): Size => {
    const values = valuesOf(shape);
    const isTyped = values !== null || shape.some(({ schema }) => 'type' in schema);
    const kinds = kindsOf(shape);
    if (isTyped && kinds.includes('array')) return 'a list';
    if (name !== undefined)
      return kinds.includes('object') ? sizeInSchema(shapes, fieldOf(shape, name), rest) : 0;
    if (kinds.includes('object')) return isTyped ? 'an object' : Infinity;
    if (values !== null)
      return [...values.values()].map((value): Size => String(value).length).reduce(larger, 0);
    if (!kinds.includes('string')) return SCALAR_LENGTH;
    return Math.min(...shape.map(({ schema }) => Number(schema['maxLength'] ?? Infinity)));
  });
  return sizes.reduce(larger, 0);
}

function larger(one: Size, other: Size): Size {
  if (typeof one === 'string') return one;
  return typeof other === 'string' ? other : Math.max(one, other);
}
