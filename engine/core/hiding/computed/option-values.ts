/** Collects the values among which a secret has chosen. Those that it has not taken count too, or the hiding would tell the choice. */
import { isFeelNumber } from '../../../../definitions/data/values/number.ts';
import { isContext, ownProperty, Temporal, type Value } from '../../../../definitions/data/values/value.ts';
import type { Expression } from '../../../../definitions/feel/ast.ts';
import { constantOf } from '../../../../definitions/feel/compile/constants.ts';
import type { ParamDefinition } from '../../../../definitions/model/messaging.ts';
import { ALL_VARIABLES } from '../../../../definitions/model/variables/template-names.ts';
import type { Path } from '../../../../definitions/package/neighbours.ts';
import { NO_NAMES } from '../quoted-values.ts';
import { namesIn } from '../scope-names.ts';
import { SensitiveValues } from '../sensitive-values.ts';
import { MIN_CHARACTERS } from '../text-search.ts';
import { optionsChosenBy, type Option } from './choices.ts';
import { inputOf, quotedIn } from './computation-inputs.ts';
import { mentionsAny, nameTestOf } from './computed-parts.ts';
import { MAX_OPTIONS } from './listed-options.ts';
import type { Evaluation } from './sendable-results.ts';

export interface OptionValues {
  /** The expression chooses by a secret. */
  readonly isChoice: boolean;
  readonly scalars: readonly Value[];
  /** Some values are missing, because they are too many or must not be stored. */
  readonly hasUnlisted: boolean;
}

/** Of a table with more values, only the selected ones count. No answer is likely to list the others. */
const MAX_TABLE_VALUES = 100;

/** @param names the expression reads a secret under these */
export function optionValuesOf(
  names: readonly string[],
  evaluation: Evaluation,
  params: readonly ParamDefinition[],
): OptionValues {
  const options = optionsChosenBy(names, evaluation.expression);
  const scalars = new Set<Value>();
  let hasUnlisted = false;
  const readsTransient = options.length === 0 ? () => false : transientTestOf(evaluation, params);
  for (const option of options) {
    const limit = option.isTable ? MAX_TABLE_VALUES : MAX_OPTIONS;
    const own = scalarsOf(option, evaluation, limit);
    if (own.size <= limit && (own.size === 0 || !readsTransient(option.node)))
      for (const scalar of own) scalars.add(scalar);
    else hasUnlisted ||= !option.isTable;
  }
  return { isChoice: options.length > 0, scalars: [...scalars], hasUnlisted };
}

/** Leaves out the lower-case texts that quote a secret. They are hidden by it, and must not be kept longer than it. */
export function withoutSecrets(texts: readonly string[], { step, scope }: Evaluation): readonly string[] {
  const quoted = texts.length === 0 ? [] : quotedIn(step, scope, [inputOf(texts, [], NO_NAMES, null)]).flat();
  if (quoted.length === 0) return texts;
  const secrets = new SensitiveValues();
  secrets.addQuoted(quoted);
  return texts.filter((text) => secrets.quotedIn(text).length === 0);
}

function transientTestOf(
  { scope, expression }: Evaluation,
  params: readonly ParamDefinition[],
): (node: Expression) => boolean {
  const transient = scope.graph.transientVariables.filter((name) => !namesIn(scope).has(name));
  if (transient.length === 0) return () => false;
  const inputs = params.filter((param) => mentionsAny(transient, param.expression));
  const reads = nameTestOf([...transient, ...inputs.map(({ name }) => name)], expression);
  return (node) => node.kind !== 'string' && reads(node);
}

/** Stops as soon as it has more than `limit` values. */
function scalarsOf({ node, keys }: Option, { scope, find, calls }: Evaluation, limit: number): Set<Value> {
  const [scalars, hidden] = [new Set<Value>(), namesIn(scope)];
  const add = (value: Value | undefined, path: Path): void => {
    const [key, ...rest] = path;
    if (Array.isArray(value)) {
      for (const item of value as readonly Value[]) if (scalars.size <= limit) add(item, path);
    } else if (isContext(value)) {
      for (const name of key === undefined ? Object.keys(value) : [key])
        if (scalars.size <= limit && !hidden.has(name)) add(ownProperty(value, name), rest);
    } else if (key === undefined && isScalar(value)) scalars.add(value);
  };
  if (node.kind === 'string') add(phrasesIn(node.value), []);
  else if (node.kind === 'number' || node.kind === 'boolean' || node.kind === 'at')
    add(constantOf(node) as Value, keys);
  else {
    if (node.kind === 'name' && node.name !== ALL_VARIABLES) add(find(node.name), keys);
    add(calls.takenAt(node), keys);
  }
  return scalars;
}

function isScalar(value: Value | undefined): value is Value {
  if (typeof value === 'string' || typeof value === 'boolean') return true;
  return value !== undefined && (value instanceof Temporal || isFeelNumber(value));
}

/** The name of an XML element, or a key before its value. */
const FIELD_NAME = /<\/?[\w:.-]+|(?<![\p{L}\p{N}_-])\p{L}[\p{L}\p{N}_-]*["']?\s?[:=]/gu;
const PHRASE = /[\p{L}\p{N}]+(?:[-_./@ ][\p{L}\p{N}]+)*/gu;
const MARKUP = /["<>{},;\n]/;

/** A constant may be a piece of a document, such as `"tier": "gold",`, from which a worker takes only the value. */
function phrasesIn(constant: string): readonly string[] {
  const phrases = constant.replace(FIELD_NAME, '\0').match(PHRASE) ?? [];
  const words = phrases
    .flatMap((phrase) => phrase.split(' '))
    .filter(({ length }) => length >= MIN_CHARACTERS);
  return [...(MARKUP.test(constant) ? [] : [constant.trim()]), ...phrases, ...words];
}
