/** A process with `inputs` is a function: it gets exactly these variables, may give a result, and leaves its undo steps to its caller. */
import type { Place } from '../../../base/engine-error.ts';
import { nearestName } from '../../../base/nearest-name.ts';
import { quoteText } from '../../../base/quote-text.ts';
import type { FeelType } from '../../feel/compile/conformance.ts';
import type { ParamDefinition } from '../messaging.ts';

/** A start may bring thousands of variables, and its refusal names only this many. */
const MAX_UNKNOWN_NAMES = 5;

export interface Signature {
  /** Each input is a declared variable too. Without this map, a caller may give any variables. */
  readonly inputs?: ReadonlyMap<string, InputDeclaration>;
  /** These fields are evaluated when the process ends. Only a process with `inputs` has them. */
  readonly result?: readonly ParamDefinition[];
}

export interface InputDeclaration {
  readonly name: string;
  readonly type: FeelType | { readonly kind: 'schema'; readonly schemaName: string };
  /** An optional input may be left out, and is then null. */
  readonly isOptional: boolean;
  readonly place: Place;
}

/** An instance that has completed shows its result in this variable. */
export const RESULT_VARIABLE = 'result';

/** Describes the names that a start must not give or must not leave out. */
export function nameProblems(
  inputs: ReadonlyMap<string, InputDeclaration>,
  givenNames: readonly string[],
): readonly string[] {
  const absent = [...inputs.values()].filter(({ name }) => !givenNames.includes(name));
  const unknown = givenNames.filter((name) => !inputs.has(name)).slice(0, MAX_UNKNOWN_NAMES);
  const absentNames = absent.map(({ name }) => name);
  const meant = unknown.map((name) => nearestName(name, absentNames));
  return [
    ...unknown.map((name, index) => {
      const near = meant[index] ?? null;
      return `there is no input ${quoteText(name)}${near === null ? '' : `, but there is ${quoteText(near)}`}`;
    }),
    ...absent
      .filter(({ name, isOptional }) => !isOptional && !meant.includes(name))
      .map(({ name }) => `the input ${quoteText(name)} is missing`),
  ];
}

export function mayBeNull({ isOptional, type }: InputDeclaration): boolean {
  return isOptional || type.kind === 'any';
}
