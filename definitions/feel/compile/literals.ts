/** Compiles literals, lists, contexts and ranges. */
import { setProperty } from '../../data/values/value.ts';
import type { ContextLiteral, EqualityTest, Expression, ListLiteral, RangeLiteral } from '../ast.ts';
import { FeelRange, type FeelContext, type FeelValue } from '../runtime.ts';
import { kindOf, orderedKinds } from '../value-kind.ts';
import { constantOf } from './constants.ts';
import { evaluateAll, type Code, type Frame } from './evaluation.ts';
import { NameScope, type Scope } from './scope.ts';
import { describe, warn } from './warnings.ts';

type Literal = Extract<Expression, { readonly kind: 'number' | 'string' | 'boolean' | 'null' | 'at' }>;

export function compileLiteral(node: Literal): Code {
  const value = constantOf(node);
  if (value !== undefined) return () => value;
  return node.kind === 'number'
    ? (frame) => warn(frame, node, 'NUMBER', 'the number is too large')
    : (frame) => warn(frame, node, 'ARGUMENT', 'the text is no date, time or duration');
}

export function compileList(node: ListLiteral, scope: Scope): Code {
  const constant = constantOf(node);
  if (constant !== undefined) return () => constant;
  const items = node.items.map((item) => scope.compile(item));
  return (frame) => evaluateAll(items, frame);
}

/** An entry of a context, compiled. */
export interface EntryCode {
  readonly key: string;
  readonly value: Code;
  /** The slot in which later entries find this entry's value, or null if none refers to it. */
  readonly slot: number | null;
}

/** Compiles a context literal. Each entry sees the entries before it, and a duplicate key makes the context null. */
export function compileContext(node: ContextLiteral, scope: Scope): Code {
  const keys = node.entries.map(({ key }) => key.name);
  const repeated = node.entries.find(({ key }, index) => keys.indexOf(key.name) < index);
  if (repeated !== undefined) {
    const { key } = repeated;
    return (frame) => warn(frame, key, 'PROPERTY', `the context has the key '${key.name}' twice`);
  }
  const scopes: NameScope[] = [];
  const values: Code[] = [];
  for (const { key, value } of node.entries) {
    const inner = scopes.at(-1) ?? scope;
    values.push(inner.compile(value));
    scopes.push(new NameScope(inner, key.name));
  }
  const entries = values.map((value, index): EntryCode => ({
    key: keys[index] ?? '',
    value,
    slot: scopes[index]?.slot ?? null,
  }));
  return (frame) => buildContext(entries, frame);
}

/** Evaluates a context's entries in order, so that each can read the entries before it. */
export function buildContext(entries: readonly EntryCode[], frame: Frame): FeelContext {
  const context: Record<string, FeelValue> = {};
  for (const { key, value: code, slot } of entries) {
    const value = code(frame);
    if (slot !== null) frame.slots[slot] = value;
    setProperty(context, key, value);
  }
  return context;
}

/** Compiles a range. It evaluates to null if a written end is null or has no order, or if the ends differ in type. */
export function compileRange(node: RangeLiteral, scope: Scope): Code {
  const { isStartIncluded, isEndIncluded } = node;
  const start = node.start === null ? null : scope.compile(node.start);
  const end = node.end === null ? null : scope.compile(node.end);
  return (frame) => {
    const first = start === null ? null : start(frame);
    const last = end === null ? null : end(frame);
    if (!isBound(first, start) || !isBound(last, end) || !goTogether(first, last)) {
      const ends = [...(start === null ? [] : [describe(first)]), ...(end === null ? [] : [describe(last)])];
      const operand = (first === null ? node.start : null) ?? (last === null ? node.end : null);
      frame.run.noteFailure(node, `${ends.join(' and ')} cannot limit a range`, operand);
      return warn(frame, node, 'OPERAND', `a range does not go to ${ends.join(' and ')}`);
    }
    return new FeelRange(first, isStartIncluded, last, isEndIncluded);
  };
}

/** Compiles `(= 5)` or `(!= 5)` outside a unary test, where it is a range value, as `(< 5)` is. DMN 1.5, 10.3.2.7. */
export function compileEqualityRange(node: EqualityTest, scope: Scope): Code {
  const operand = scope.compile(node.operand);
  const { operator } = node;
  return (frame) => {
    const point = operand(frame);
    if (!isBound(point, operand))
      return warn(frame, node, 'OPERAND', `a range does not go to ${describe(point)}`);
    return new FeelRange(point, operator === '=', point, operator === '=', operator);
  };
}

function isBound(value: FeelValue, code: Code | null): boolean {
  return code === null || orderedKinds.includes(kindOf(value));
}

function goTogether(first: FeelValue, last: FeelValue): boolean {
  return first === null || last === null || kindOf(first) === kindOf(last);
}
