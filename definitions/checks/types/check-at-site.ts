/** Checks one expression against the types that its variables have at its place in the process. */
import type { Finding } from '../../../base/engine-error.ts';
import { editDistance } from '../../../base/nearest-name.ts';
import type { CompiledExpression } from '../../feel.ts';
import { checkExpression, type Expectation, type FeelFinding } from '../../feel/check/check-expression.ts';
import { anyType, type StaticType } from '../../feel/check/static-type.ts';
import type { FlowNode } from '../../model/model.ts';
import type { Site } from '../../model/variables/write-graph.ts';
import type { Variable, VariableTypes } from './variable-types.ts';

export interface CheckedSite {
  readonly types: VariableTypes;
  readonly site: Site;
  /** These names stand for something else than a variable here, such as the counts of a loop. */
  readonly special: ReadonlyMap<string, StaticType>;
}

export function checkAtSite(
  { tree, dialect, names, text }: CompiledExpression,
  expected: Expectation,
  { types, site, special }: CheckedSite,
): readonly FeelFinding[] {
  const variables = new Map<string, Variable>(
    names.filter((name) => !special.has(name)).map((name) => [name, types.lookUp(name, site)]),
  );
  const get = (name: string): StaticType | undefined => {
    const variable = variables.get(name);
    if (variable === undefined) return special.get(name) ?? anyType;
    if (typeof variable !== 'string') return variable.type;
    // Without a variable of that name, `payload` is the message or answer that has just come.
    if (name === 'payload') return anyType;
    return variable === 'missing' || isMisspelt(name, types, site) ? undefined : anyType;
  };
  const scope = { names: { get, keys: () => types.names() }, unknownNames: 'warning', dialect } as const;
  const mayHaveMoreFields = [...variables.values()].some(
    (each) => typeof each !== 'string' && each.mayBeReplaced,
  );
  return checkExpression(tree, scope, expected).findings.flatMap((finding) => {
    const hasSuggestion = finding.message.endsWith('?');
    if (finding.code === 'SUTRA.FEEL.PATH_UNKNOWN' && mayHaveMoreFields && !hasSuggestion) return [];
    const name = text.slice(finding.from, finding.to);
    if (finding.code !== 'SUTRA.FEEL.NAME_UNKNOWN') return [finding];
    if (variables.get(name) === 'unlisted')
      return [
        { ...finding, message: `${finding.message} If it comes from outside, declare it as a variable` },
      ];
    if (!types.names().has(name)) return [finding];
    return [
      {
        ...finding,
        message: `the variable '${name}' is not set here: only a later step, another branch or an inner block sets it`,
      },
    ];
  });
}

/** A loop that collects a variable which nothing sets gives a list of nulls. */
export function checkCollected(node: FlowNode, types: VariableTypes): readonly Finding[] {
  return types.graph.at(node.id).writes.flatMap(({ origin, site }): Finding[] => {
    if (origin.kind !== 'collected' || origin.loop.outputElement !== undefined) return [];
    const {
      variable: name,
      loop: { place },
    } = origin;
    if (name === null || types.names().has(name)) return [];
    if (types.isOpenAt(site) && !isMisspelt(name, types, site)) return [];
    const message = `the loop collects '${name}', which no step sets`;
    return [{ code: 'SUTRA.FEEL.NAME_UNKNOWN', severity: 'warning', message, place }];
  });
}

/** Shorter names differ by one letter too often. Longer ones cost too much to compare. */
const [MIN_LENGTH, MAX_LENGTH] = [4, 64];

/**
 * Where variables of any name can be there, a name is taken for a mistake only if one slip of the keyboard separates it from a
 * variable that has a schema. A number or a plural at its end is no slip.
 */
function isMisspelt(name: string, types: VariableTypes, site: Site): boolean {
  if (name.length > MAX_LENGTH || types.facts.isExhausted) return false;
  const known = types.names();
  if (known.has(name)) return false;
  const stemOf = (word: string): string => word.replace(/(?:s|\d+|[A-Z])$/, '');
  const lettersOf = (word: string): string => word.split('').sort().join('');
  return [...known].some((other) => {
    if (
      other.length < MIN_LENGTH ||
      Math.abs(other.length - name.length) > 1 ||
      stemOf(other) === stemOf(name)
    )
      return false;
    types.facts.spend(name.length ** 2);
    if (types.facts.isExhausted || editDistance(name, other) > (lettersOf(name) === lettersOf(other) ? 2 : 1))
      return false;
    const variable = types.lookUp(other, site);
    return typeof variable !== 'string' && variable.isDeclared;
  });
}
