/**
 * Compiles `for`, `some` and `every`.
 *
 * - Later variables change faster, and see those before them.
 * - If any list to iterate over is null, the result is null.
 * - `some` is the `or` of its conditions, `every` the `and`: true, false or null as in logic.ts. They stop where the
 *   rest cannot change it.
 *
 * Source: DMN 1.5, 10.3.2.14 (for), 10.3.2.15, table 49 (some, every).
 */
import type { Expression, For, Iteration, Quantified, Span } from '../ast.ts';
import type { FeelValue } from '../runtime.ts';
import { domainParts, unitsPerElement } from './cost.ts';
import { compileDomain, type Domain } from './domains.ts';
import type { Code, Frame } from './evaluation.ts';
import { NameScope, type Scope } from './scope.ts';
import { describe, warn } from './warnings.ts';

/** The name by which the body of a `for` reads the list of its results so far. */
export const PARTIAL = 'partial';

/** One compiled `variable in domain` clause of an iteration. */
export interface Level {
  readonly domain: Domain;
  /** The expressions that follow see this scope. */
  readonly scope: NameScope;
}

/** Runs for each combination of items, and returns false to stop. */
type Visit = (frame: Frame) => boolean;

/** Compiles the `variable in domain` clauses of an iteration. `body` is needed only to compute the cost for each element. */
function compileLevels(iterations: readonly Iteration[], body: Expression, scope: Scope): readonly Level[] {
  const levels: Level[] = [];
  for (const [index, { variable, domain }] of iterations.entries()) {
    const outer = levels.at(-1)?.scope ?? scope;
    const next = iterations[index + 1];
    const units = unitsPerElement(next === undefined ? [body] : domainParts(next));
    levels.push({ domain: compileDomain(domain, outer, units), scope: new NameScope(outer, variable.name) });
  }
  return levels;
}

/** Visits each combination of elements. Returns null if a domain cannot be iterated, and false if `visit` has stopped. */
function visitAll(levels: readonly Level[], depth: number, frame: Frame, visit: Visit): boolean | null {
  const level = levels[depth];
  if (level === undefined) return true;
  const elements = level.domain(frame);
  if (elements === null) return null;
  const { slot } = level.scope;
  const isInnermost = depth === levels.length - 1;
  for (const element of elements) {
    if (slot !== null) frame.slots[slot] = element;
    const goesOn = isInnermost ? visit(frame) : visitAll(levels, depth + 1, frame, visit);
    if (goesOn !== true) return goesOn;
  }
  return true;
}

/** In the body, `partial` is the list of the results so far, unless a variable of the iteration has that name. */
export function compileFor(node: For, scope: Scope): Code {
  const levels = compileLevels(node.iterations, node.body, scope);
  const innermost = levels.at(-1)?.scope ?? scope;
  const isHidden = node.iterations.some(({ variable }) => variable.name === PARTIAL);
  const partial = isHidden ? null : new NameScope(innermost, PARTIAL, { isGrowing: true });
  const body = (partial ?? innermost).compile(node.body);
  return forEach(levels, body, partial?.slot ?? null);
}

/** Returns code that collects the body's value for each combination of elements. `slot` holds `partial`, or is null if unused. */
export function forEach(levels: readonly Level[], body: Code, slot: number | null): Code {
  return (frame) => {
    const results: FeelValue[] = [];
    if (slot !== null) frame.slots[slot] = results;
    const isDone = visitAll(levels, 0, frame, () => {
      results.push(body(frame));
      return true;
    });
    if (isDone === null) return null;
    frame.run.meter.makeElements(results.length);
    return results;
  };
}

export function compileQuantified(node: Quantified, scope: Scope): Code {
  const { condition } = node;
  const levels = compileLevels(node.iterations, condition, scope);
  const test = (levels.at(-1)?.scope ?? scope).compile(condition);
  return quantify(levels, { quantifier: node.quantifier, test, condition, isStrict: false });
}

interface Quantification {
  readonly quantifier: Quantified['quantifier'];
  readonly test: Code;
  /** The test was compiled from this part of the text. */
  readonly condition: Span;
  /** A result that is neither true, false nor null makes the whole expression null, whatever the other results are. */
  readonly isStrict: boolean;
}

export function quantify(
  levels: readonly Level[],
  { quantifier, test, condition, isStrict }: Quantification,
): Code {
  const decisive = quantifier === 'some';
  return (frame) => {
    const found: { result: boolean | null; isRefused: boolean } = { result: !decisive, isRefused: false };
    const { failures } = frame.run;
    const before = failures.first;
    const isDone = visitAll(levels, 0, frame, () => {
      const earlier = failures.takeSince(before);
      const value = test(frame);
      // As with `and` and `or`, an element that decides the result forgives the failures of those before it.
      if (value === decisive) return false;
      failures.first = earlier ?? failures.first;
      if (value === !decisive) return true;
      found.result = noCondition(condition, value, frame);
      found.isRefused = isStrict && value !== null;
      return !found.isRefused;
    });
    if (isDone === null || found.isRefused) return null;
    return isDone ? found.result : decisive;
  };
}

function noCondition(condition: Span, value: FeelValue, frame: Frame): null {
  const message = `the condition is ${describe(value)}, neither true nor false`;
  if (value !== null) return warn(frame, condition, 'CONDITION', message);
  frame.run.noteFailure(condition, message, condition);
  return null;
}
