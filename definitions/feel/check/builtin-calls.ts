/**
 * Checks the arguments of calls of built-in functions, and infers their result types.
 *
 * A call passes if any signature accepts its argument types, because the data may decide which signature applies.
 *
 * Source: DMN 1.5, 10.3.2.13 (parameters), 10.3.2.9.4 (conversions).
 */
import { quoteText } from '../../../base/quote-text.ts';
import { argumentValues, type Identifier, type Invocation } from '../ast.ts';
import { isBuiltinSignature } from '../builtins/define.ts';
import { wrong, type Kind } from '../builtins/parameter.ts';
import { writtenZoneOf, zoneNamed } from '../builtins/zone-conversion.ts';
import { CallArguments, type Arrangement } from '../compile/arguments.ts';
import type { FeelFunction } from '../runtime.ts';
import { itemsError, resultOf } from './builtin-types.ts';
import type { Checker } from './checker.ts';
import { resultOfConstants, type Fit } from './constant-calls.ts';
import { DATE_HINT } from './findings.ts';
import { refuseArguments } from './refuse-arguments.ts';
import { anyType, describe, kindsOf, mayBe, membersOf, type StaticType } from './static-type.ts';

export function typeOfBuiltinCall(
  node: Invocation,
  callee: Identifier,
  builtin: FeelFunction,
  checker: Checker,
): StaticType {
  const nodes = argumentValues(node.arguments);
  const values = nodes.map((value) => checker.typeOf(value));
  const fitting = builtin.signatures.flatMap((signature) => {
    const places = CallArguments.of(node.arguments).placesIn([signature]);
    return places === null ? [] : [{ signature, places }];
  });
  const [first] = fitting;
  if (first === undefined) return refuseArguments(node, builtin.signatures, checker);
  const problems = fitting.map((fit) => argumentError(callee.name, fit, values));
  const zone = checker.scope.dialect === 'camunda' ? null : writtenZoneOf(node);
  const namesZone = zone !== null && zoneNamed(zone.value) !== null;
  // The signature with a zone is the last, and a real zone shows that the author meant it.
  const problem = problems.at(namesZone ? -1 : 0);
  if (problem !== undefined && problem !== null && !problems.includes(null)) {
    const place = problem.index === null ? undefined : nodes[problem.index];
    return place === undefined
      ? checker.error('SUTRA.FEEL.ARGUMENTS_INVALID', node, problem.message)
      : checker.error('SUTRA.FEEL.TYPE_MISMATCH', place, problem.message);
  }
  if (zone !== null && !namesZone) {
    const message = `${quoteText(zone.value)} is not a known time zone; write an IANA name such as "Europe/Berlin", an offset such as "+01:00", or a time such as @"17:00:00"`;
    return checker.error('SUTRA.FEEL.VALUE_INVALID', zone, message);
  }
  const constant = resultOfConstants(callee.name, builtin, first, nodes);
  if (constant !== null && constant.problem !== null) {
    return checker.error('SUTRA.FEEL.VALUE_INVALID', node, constant.problem);
  }
  const result = resultOf(callee.name, inOrder(first.places, values), nodes);
  return membersOf(result).find(({ kind }) => kind === constant?.kind) ?? result;
}

interface ArgumentError {
  /** This is the index of the argument, or null if it is not given. */
  readonly index: number | null;
  readonly message: string;
}

/** Finds the first argument that is missing, or whose type the function never accepts. Returns null if all may be valid. */
function argumentError(
  name: string,
  { signature, places }: Fit,
  values: readonly StaticType[],
): ArgumentError | null {
  const parameters = isBuiltinSignature(signature) ? signature.parameters : [];
  for (const [position, indexes] of argumentsByParameter(places, values.length).entries()) {
    const parameter = parameters[position];
    if (parameter !== undefined && indexes.length === 0 && parameter[1].read(undefined) === wrong) {
      return { index: null, message: `"${parameter[0]}" of ${name}() is not given` };
    }
    for (const index of indexes) {
      const type = values[index] ?? anyType;
      if (parameter === undefined || mayBeTaken(type, parameter[1])) continue;
      const message = `"${parameter[0]}" of ${name}() must be ${parameter[1].what}, not ${describe(type)}`;
      const wantsDate = type.kind === 'string' && parameter[1].what.startsWith('a date');
      return { index, message: wantsDate ? message + DATE_HINT : message };
    }
  }
  return itemsError(name, values);
}

/** Lists the indexes of the arguments that each parameter receives. */
function argumentsByParameter(places: Arrangement, count: number): readonly (readonly number[])[] {
  if (places === 'in order') return Array.from({ length: count }, (_, index) => [index]);
  const single = places.ofParameters.map((index) => (index === null ? [] : [index]));
  return places.ofList === null ? single : [...single, places.ofList];
}

/** Whether the parameter may accept an argument of this type, either directly or by unwrapping a list of one. */
function mayBeTaken(type: StaticType, { takes }: Kind<unknown>): boolean {
  const kinds = kindsOf(type);
  if (takes === null || kinds === null || kinds.some((kind) => takes.has(kind))) return true;
  return membersOf(type).some((member) => member.kind === 'list' && mayBe(member.element, ...takes));
}

/** Orders the arguments' types like the parameters. The arguments of a variadic parameter come last. */
function inOrder(places: Arrangement, values: readonly StaticType[]): readonly StaticType[] {
  if (places === 'in order') return values;
  const fixed = places.ofParameters.map((index) => (index === null ? anyType : (values[index] ?? anyType)));
  return [...fixed, ...(places.ofList ?? []).map((index) => values[index] ?? anyType)];
}
