/** Finds out why an expression may be null or an empty list, by the way in which FEEL passes a null on. */
import type { CompiledExpression } from '../../feel.ts';
import {
  childExpressions,
  type Conjunction,
  type Disjunction,
  type Expression,
  type Filter,
  type For,
  type If,
  type Quantified,
} from '../../feel/ast.ts';
import { AGGREGATES, callOf, guardsAgainst, guardsOf, pathOf, type Guard } from './guards.ts';
import {
  EMPTY,
  firstCause,
  IS_EMPTY,
  IS_NULL,
  ITEM,
  ofItems,
  within,
  type Cause,
  type Question,
} from './null-search.ts';

export interface ExpressionScope {
  readonly text: string;
  /** The id of the element that has the expression. */
  readonly ownerId: string;
  /** The surrounding operators have established these guards. */
  readonly guards: readonly Guard[];
  /** Whether a `null` that the author has written is a cause. Lint takes it to be meant. */
  readonly countsLiterals?: boolean;
  readonly definitionOf: (name: string) => CompiledExpression | undefined;
  /** Whether the search ends here, because earlier steps have established one of the guards or its work is spent. */
  readonly isSettled: (guards: readonly Guard[], variable: string | undefined) => boolean;
  readonly causeInVariable: (name: string, question: Question, guards: readonly Guard[]) => Cause | null;
}

export function causeIn(node: Expression, question: Question, scope: ExpressionScope): Cause | null {
  const path = [...pathOf(node, scope.text), ...question.path];
  const guards = guardsAgainst(question.lack, path);
  if (guards.some((guard) => scope.guards.includes(guard)) || scope.isSettled(guards, path[0])) return null;
  const cause = unguardedCause(node, question, scope);
  return isOfWhole(question) && cause?.operand === undefined ? blame(cause, node, scope) : cause;
}

function isOfWhole({ lack, path }: Question): boolean {
  return lack === 'null' && path.length === 0;
}

function sourceOf({ from, to }: Expression, { text }: ExpressionScope): string {
  return text.slice(from, to).replaceAll(/\s*\n\s*/g, ' ');
}

function withDefault(value: string, otherwise = '<default>'): string {
  return `(if ${value} = null then ${otherwise} else ${value})`;
}

function blame(cause: Cause | null, node: Expression, scope: ExpressionScope, remedy?: string): Cause | null {
  if (cause === null) return null;
  const text = sourceOf(node, scope);
  return {
    reason: cause.reason,
    operand: { text, remedy: remedy ?? withDefault(text), ownerId: scope.ownerId },
  };
}

function unguardedCause(node: Expression, question: Question, scope: ExpressionScope): Cause | null {
  switch (node.kind) {
    case 'null':
      return scope.countsLiterals === true && isOfWhole(question) ? { reason: 'that branch is taken' } : null;
    case 'name':
      return scope.causeInVariable(node.name, question, scope.guards);
    case 'path': {
      const ofSource = isOfWhole(question) ? blame(causeIn(node.source, IS_NULL, scope), node, scope) : null;
      return ofSource ?? causeIn(node.source, within(node.property.name, question), scope);
    }
    case 'context': {
      const [name, ...path] = question.path;
      const entry = node.entries.find(({ key }) => key.name === name);
      return entry === undefined ? null : causeIn(entry.value, { lack: question.lack, path }, scope);
    }
    case 'list': {
      const inner = ofItems(question);
      if (inner !== null) return firstCause(node.items, (item) => causeIn(item, inner, scope));
      return question.lack === 'empty' && node.items.length === 0 ? EMPTY : null;
    }
    case 'if':
      return causeInBranches(node, question, scope);
    case 'filter':
      return causeInFilter(node, question, scope);
    case 'for':
    case 'quantified':
      return causeInIteration(node, question, scope);
    case 'invocation':
      return causeInCall(node, question, scope);
    case 'conjunction':
    case 'disjunction':
      return isOfWhole(question) ? causeInJunction(node, scope) : null;
    default:
      return isOfWhole(question) ? nullAmong(strictOperandsOf(node), scope) : null;
  }
}

function nullAmong(nodes: readonly Expression[], scope: ExpressionScope): Cause | null {
  return firstCause(nodes, (node) => causeIn(node, IS_NULL, scope));
}

/** Lists the operands whose null makes the result null. A test for equality has none. */
function strictOperandsOf(node: Expression): readonly Expression[] {
  if (node.kind === 'in') {
    const ranges = node.tests.filter(({ kind }) => kind === 'range');
    return ranges.length === 0 ? [] : [node.value, ...ranges.flatMap(childExpressions)];
  }
  const isOrder = node.kind === 'comparison' && node.operator !== '=' && node.operator !== '!=';
  return isOrder || ['arithmetic', 'negation', 'between'].includes(node.kind) ? childExpressions(node) : [];
}

function guardedBy(guards: readonly Guard[], scope: ExpressionScope): ExpressionScope {
  return { ...scope, guards: [...scope.guards, ...guards] };
}

function causeInBranches(node: If, question: Question, scope: ExpressionScope): Cause | null {
  const after = (outcome: boolean): ExpressionScope =>
    guardedBy(guardsOf(node.condition, outcome, { isDecided: true, ...scope }), scope);
  return causeIn(node.consequent, question, after(true)) ?? causeIn(node.alternative, question, after(false));
}

/** A null operand matters only if no other decides the result, wherever that one stands. */
function causeInJunction(node: Conjunction | Disjunction, scope: ExpressionScope): Cause | null {
  const guards = guardsOf(node, node.kind === 'conjunction', { isDecided: false, ...scope });
  return nullAmong(node.operands, guardedBy(guards, scope));
}

function causeInFilter(
  { source, condition }: Filter,
  question: Question,
  scope: ExpressionScope,
): Cause | null {
  const ofSource = isOfWhole(question) ? causeIn(source, IS_NULL, scope) : null;
  if (ofSource !== null) return ofSource;
  if (condition.kind === 'number') {
    const ofList = isOfWhole(question) ? causeIn(source, IS_EMPTY, scope) : null;
    return ofList ?? causeIn(source, within(ITEM, question), scope);
  }
  // Any other condition may be an index. Nothing is said about the items, because the condition may guard them.
  const isTest = ['comparison', 'conjunction', 'disjunction', 'between', 'in'].includes(condition.kind);
  return isTest && question.lack === 'empty' && !question.path.includes(ITEM) ? EMPTY : null;
}

function causeInIteration(node: For | Quantified, question: Question, scope: ExpressionScope): Cause | null {
  const ofBody = node.kind === 'for' ? ofItems(question) : question;
  let inner = scope;
  for (const { variable, domain } of node.iterations) {
    const outer = inner;
    const ofDomain = (asked: Question): Cause | null =>
      domain.kind === 'iteration-range' ? null : causeIn(domain, asked, outer);
    const isOfDomain = isOfWhole(question) || (ofBody === null && question.lack === 'empty');
    const cause = isOfDomain ? ofDomain({ lack: question.lack, path: [] }) : null;
    if (cause !== null) return cause;
    inner = {
      ...outer,
      causeInVariable: (name, asked, guards) =>
        name === variable.name ? ofDomain(within(ITEM, asked)) : outer.causeInVariable(name, asked, guards),
    };
  }
  return ofBody === null ? null : causeIn(node.kind === 'for' ? node.body : node.condition, ofBody, inner);
}

/** These functions give a list with the items of their first argument. */
const REORDERING = ['sort', 'reverse', 'distinct values'];
/** These functions have a result for a null argument. */
const TOLERANT = ['is', 'all', 'any'];
/** These functions take any value after their first argument, also null. */
const TAKING_ITEMS = [
  'append',
  'list contains',
  'index of',
  'insert before',
  'list replace',
  'context put',
  'string join',
];

function causeInCall(node: Expression, question: Question, scope: ExpressionScope): Cause | null {
  const [name, first, ...others] = callOf(node);
  if (first === undefined || TOLERANT.includes(name)) return null;
  if (!isOfWhole(question)) {
    const ofItem = name === 'append' ? ofItems(question) : null;
    if (ofItem !== null)
      return causeIn(first, question, scope) ?? firstCause(others, (item) => causeIn(item, ofItem, scope));
    return REORDERING.includes(name) ? causeIn(first, question, scope) : null;
  }
  if (!AGGREGATES.includes(name) || others.length > 0)
    return nullAmong(TAKING_ITEMS.includes(name) ? [first] : [first, ...others], scope);
  const ofList = causeIn(first, IS_NULL, scope);
  const ofItem = causeIn(first, within(ITEM, IS_NULL), scope);
  if (ofItem?.operand !== undefined) return ofItem;
  const list = ofItem === null ? sourceOf(first, scope) : `(${sourceOf(first, scope)})[item != null]`;
  const ofSum = ofList === null ? `sum(append(${list}, 0))` : withDefault(`sum(${list})`, '0');
  const remedy = name === 'sum' ? ofSum : withDefault(`${name}(${list})`);
  return blame(ofList ?? ofItem ?? causeIn(first, IS_EMPTY, scope), node, scope, remedy);
}
