/** Checks literals against an enumeration, such as the `enum` of a schema or the options of a form. */
import { quoteText } from '../../../base/quote-text.ts';
import type { Expression } from '../ast.ts';
import { constantOf } from '../compile/constants.ts';
import type { Checker } from './checker.ts';
import { choicesOf, membersOf, simple, unionOf, type Choice, type StaticType } from './static-type.ts';

const MAX_LISTED = 8;

/** Says why the type does not allow the literal. Returns null if it does, or if the node is no literal of its kind. */
export function choiceError(type: StaticType, node: Expression): string | null {
  const choices = choicesOf(type);
  if (choices === null) return null;
  const value = constantOf(node);
  if (typeof value !== 'string' && typeof value !== 'number') return null;
  if (typeof value !== type.kind || choices.includes(value)) return null;
  return `${listChoices([value])} is not among the possible values, ${listChoices(choices)}`;
}

export function listChoices(choices: readonly Choice[]): string {
  const listed = choices
    .slice(0, MAX_LISTED)
    .map((each) => (typeof each === 'string' ? quoteText(each) : each));
  return `${listed.join(', ')}${choices.length > MAX_LISTED ? ' and more' : ''}`;
}

/** Warns if a value of the type is compared with a literal, or a list of literals, that it can never equal. */
export function checkChoice(type: StaticType, node: Expression, checker: Checker): void {
  for (const literal of node.kind === 'list' ? node.items : [node]) {
    const problem = choiceError(type, literal);
    if (problem !== null) checker.warning('SUTRA.FEEL.TYPE_MISMATCH', literal, problem);
  }
}

/** Removes a type's enumeration, because a computed value, such as a negation, need not be among the enumerated values. */
export function withoutChoices(type: StaticType): StaticType {
  if (!membersOf(type).some((member) => 'values' in member)) return type;
  return unionOf(membersOf(type).map((member) => ('values' in member ? simple(member.kind) : member)));
}
