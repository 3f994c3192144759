/** Defines the two dialects of FEEL: the standard's, and Camunda's for files that were made for that engine. */
import { builtins } from './builtins/index.ts';
import { addedFunctions } from './camunda/added-functions.ts';
import { changedFunctions } from './camunda/changed-functions.ts';
import { withExactLists } from './camunda/exact-lists.ts';
import { javaMethods } from './camunda/java-methods.ts';
import { lenientConversions, strictConversions } from './camunda/juel-conversions.ts';
import { juelMembers } from './camunda/juel-members.ts';
import { randomFunctions } from './camunda/random-functions.ts';
import { scriptArithmetic } from './camunda/script-arithmetic.ts';
import { scriptOperators } from './camunda/script-operators.ts';
import type { FeelFunction } from './runtime.ts';

export type FeelDialect = 'standard' | 'camunda';

export const builtinsOf: Readonly<Record<FeelDialect, ReadonlyMap<string, FeelFunction>>> = {
  standard: new Map([...builtins, ...lenientConversions]),
  camunda: new Map([
    ...[...builtins, ...changedFunctions, ...addedFunctions].map(withExactLists),
    ...randomFunctions,
    ...strictConversions,
    ...juelMembers,
    ...scriptOperators,
    ...scriptArithmetic,
    ...javaMethods,
  ]),
};
