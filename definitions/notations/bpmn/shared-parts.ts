/**
 * One object for what many models have alike. With a thousand processes in use, none of them is in the processor's caches
 * when its turn comes, and each object of its own that the turn touches costs a wait for memory.
 *
 * P1 What is shared equals what it stands for and is frozen with its model: nothing but speed and memory depends on it.
 * P2 Memory is bounded: when `MAX_SHARED_EXPRESSIONS` are kept, all are forgotten.
 */
import { compileExpression, type CompiledExpression, type FeelDialect } from '../../feel.ts';
import type { ActivityData, FlowNode } from '../../model/model.ts';

/** A guess. */
export const MAX_SHARED_EXPRESSIONS = 2_048;

const MAX_SHARED_LENGTH = 128;

const NONE: readonly never[] = [];
const NO_DATA: ActivityData = { locals: NONE, inputs: NONE, outputs: NONE, isClosed: false };

const expressions = new Map<string, CompiledExpression>();

/** Compiles an expression, and caches a short one, because other files repeat those. */
export function sharedExpression(text: string, dialect: FeelDialect = 'standard'): CompiledExpression {
  if (text.length > MAX_SHARED_LENGTH) return compileExpression(text, dialect);
  const known = expressions.get(text);
  if (known?.dialect === dialect) return known;
  // The text that was given may be a window on its whole file, which it would keep alive.
  const copy = structuredClone(text);
  const compiled = compileExpression(copy, dialect);
  if (expressions.size === MAX_SHARED_EXPRESSIONS) expressions.clear();
  expressions.set(copy, compiled);
  return compiled;
}

/** An equal node. Also in a shared hidden class: spreads have given it one of its own (CONTRIBUTING.md). */
export function withSharedParts(node: FlowNode): FlowNode {
  const entries = Object.entries(node).map(([key, value]: [string, unknown]) => {
    if (Array.isArray(value) && value.length === 0) return [key, NONE];
    return [key, key === 'data' && isEmpty(value as ActivityData) ? NO_DATA : value];
  });
  return Object.fromEntries(entries) as FlowNode;
}

function isEmpty({ locals, inputs, outputs, isClosed }: ActivityData): boolean {
  return locals.length + inputs.length + outputs.length === 0 && !isClosed;
}
