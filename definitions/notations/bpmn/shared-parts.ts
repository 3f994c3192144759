/**
 * Lets models share equal objects. With a thousand processes in use, none stays in the CPU cache, so each unshared object that a
 * turn touches costs a cache miss.
 *
 * P1 A shared object equals the one that it replaces, and is frozen with its model. Sharing affects only speed and memory.
 * P2 Memory is bounded: the cache is cleared when its expressions have `MAX_SHARED_CHARACTERS` together.
 */
import { compileExpression, type CompiledExpression, type FeelDialect } from '../../feel.ts';
import type { ActivityData, FlowNode } from '../../model/model.ts';

/** The size of the cache of compiled expressions, each character of which takes up to 150 bytes. The number is a guess. */
export const MAX_SHARED_CHARACTERS = 262_144;

/** Even the shortest expression counts as so many characters. */
const MIN_LENGTH = 32;

const NONE: readonly never[] = [];
const NO_DATA: ActivityData = { locals: NONE, inputs: NONE, outputs: NONE, isClosed: false };

const expressions = new Map<string, CompiledExpression>();
let sharedCharacters = 0;

/** Compiles an expression and caches it, because other files repeat it, and so do the other versions of its own file. */
export function sharedExpression(text: string, dialect: FeelDialect = 'standard'): CompiledExpression {
  const known = expressions.get(text);
  if (known?.dialect === dialect) return known;
  // The string is copied because it may be a slice of the whole file, which the cache would then keep in memory.
  const copy = structuredClone(text);
  const compiled = compileExpression(copy, dialect);
  if (sharedCharacters > MAX_SHARED_CHARACTERS) {
    expressions.clear();
    sharedCharacters = 0;
  }
  sharedCharacters += Math.max(text.length, MIN_LENGTH);
  expressions.set(copy, compiled);
  return compiled;
}

/** Copies a node so that it shares its empty parts, and its V8 hidden class, with other nodes (see contributing/hot-path.md). */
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
