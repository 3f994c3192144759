/**
 * Matches the arguments of a call to the signatures of the called function.
 *
 * - The first signature that fits the arguments' number or names is used.
 * - A positional call must supply every required parameter. A named call may omit some, which are then undefined, but a
 *   signature whose required parameters are all supplied is preferred.
 *
 * Source: DMN 1.5, 10.3.2.13 (positional and named parameters).
 */
import type { Arguments } from '../ast.ts';
import type { FeelValue, Signature } from '../runtime.ts';

/** Maps a function's parameters to the indexes of a call's arguments. */
interface Places {
  /** The index of the argument for each parameter, or null if the parameter gets none. */
  readonly ofParameters: readonly (number | null)[];
  /** These arguments go as one list to the variadic parameter. It is null if there is no such parameter. */
  readonly ofList: readonly number[] | null;
  /** The signature that matched the named arguments, or undefined for a positional call. */
  readonly byNames: Signature | undefined;
}

/** How a call's arguments map to parameters. `in order` means that they need no rearranging. */
export type Arrangement = Places | 'in order';

/** The number of a call's positional arguments, or the names of its named arguments. */
export type GivenArguments = number | readonly string[];

/** Matches one call's arguments to signatures. It caches the last match, as a call nearly always reaches the same function. */
export class CallArguments {
  readonly #given: GivenArguments;
  #last: { readonly signatures: readonly Signature[]; readonly found: Arrangement | null } | null = null;

  constructor(given: GivenArguments) {
    this.#given = given;
  }

  static of(args: Arguments): CallArguments {
    return new CallArguments(
      args.kind === 'positional' ? args.values.length : args.entries.map(({ name }) => name.name),
    );
  }

  /** Maps the call's arguments to the first signature that fits, or returns null if none does. */
  placesIn(signatures: readonly Signature[]): Arrangement | null {
    if (this.#last?.signatures !== signatures) this.#last = { signatures, found: this.#find(signatures) };
    return this.#last.found;
  }

  #find(signatures: readonly Signature[]): Arrangement | null {
    const given = this.#given;
    if (typeof given === 'number') return firstOf(signatures, (signature) => positional(signature, given));
    return (
      firstOf(signatures, (signature) =>
        named(signature, given, signature.least ?? signature.names.length),
      ) ?? firstOf(signatures, (signature) => named(signature, given, 0))
    );
  }
}

function firstOf(
  signatures: readonly Signature[],
  find: (signature: Signature) => Arrangement | null,
): Arrangement | null {
  for (const signature of signatures) {
    const found = find(signature);
    if (found !== null) return found;
  }
  return null;
}

function positional(signature: Signature, count: number): Arrangement | null {
  const { names, least = names.length, isVariadic = false } = signature;
  if (count < least || (count > names.length && !isVariadic)) return null;
  if (!isVariadic) return 'in order';
  const all = Array.from({ length: count }, (_, index) => index);
  const fixed = names.slice(0, -1).map((_, index) => all[index] ?? null);
  const ofList = count < names.length ? null : all.slice(names.length - 1);
  return { ofParameters: fixed, ofList, byNames: undefined };
}

/** Matches named arguments to a signature, or returns null. A variadic parameter can get only one argument by name. */
function named(signature: Signature, given: readonly string[], least: number): Places | null {
  const { names, isVariadic = false } = signature;
  if (new Set(given).size < given.length || !given.every((name) => names.includes(name))) return null;
  const ofParameters = names.map((name) => (given.includes(name) ? given.indexOf(name) : null));
  if (ofParameters.slice(0, least).includes(null)) return null;
  if (!isVariadic) return { ofParameters, ofList: null, byNames: signature };
  const last = ofParameters.at(-1) ?? null;
  return {
    ofParameters: ofParameters.slice(0, -1),
    ofList: last === null ? null : [last],
    byNames: signature,
  };
}

/** The arguments in the order of the parameters. */
export function arranged(
  places: Arrangement,
  values: readonly FeelValue[],
): readonly (FeelValue | undefined)[] {
  if (places === 'in order') return values;
  const args = places.ofParameters.map((index) => (index === null ? undefined : values[index]));
  if (places.ofList !== null) args.push(places.ofList.map((index) => values[index] ?? null));
  return args;
}
