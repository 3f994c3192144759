/** Collects the texts that an expression or a decision has read, and finds the secrets among them. */
import { getOrAdd } from '../../../../base/get-or-add.ts';
import { isContext, type Value } from '../../../../definitions/data/values/value.ts';
import type { CompiledExpression } from '../../../../definitions/feel.ts';
import { readsIn } from '../../../../definitions/model/variables/accesses.ts';
import { DISSOLVED, mentionsOf } from '../../../../definitions/package/derivations.ts';
import { mapLeaves } from '../../messages/redactions.ts';
import type { LiveScope } from '../../state/live-state.ts';
import type { NamedValue } from '../../state/snapshot.ts';
import type { Step } from '../../state/step.ts';
import type { ReadTexts } from '../read-secrets.ts';
import { ReplacedSecrets } from '../replaced-secrets.ts';
import { namesIn } from '../scope-names.ts';
import { MAX_SEARCHED, searchableText, SensitiveValues } from '../sensitive-values.ts';
import { SourceMemo } from './source-memo.ts';

export type Find = (name: string) => Value | undefined;

export interface Input extends ReadTexts {
  joined?: string;
  readonly quoted: WeakMap<SensitiveValues, readonly NamedValue[]>;
}

export function readsSecret(
  step: Step,
  scope: LiveScope,
  expression: CompiledExpression,
  find: Find,
): boolean {
  const inputs = inputsOf(scope, expression, find);
  return inputs.some(({ fields }) => fields.length > 0) || quotedIn(step, scope, inputs).length > 0;
}

export function newTextsOf(result: Value, inputs: readonly Input[]): readonly string[] {
  return textsOf(result).filter(
    (text) =>
      text.length > 1 && !/^(?:true|false)$/.test(text) && !inputs.some(({ others }) => others.has(text)),
  );
}

export function inputsOf(
  scope: LiveScope,
  expression: CompiledExpression,
  find: Find,
  seesAllFields = mentionsOf(expression).has(DISSOLVED),
): readonly Input[] {
  const [mentions, hidden] = [mentionsOf(expression), namesIn(scope)];
  return readsIn(expression).flatMap(({ path: [name = '', ...rest] }) =>
    mentions.has(name) ? inputOf(find(name) ?? null, rest, hidden, seesAllFields ? null : mentions) : [],
  );
}

/** Each run of a loop may read the whole list, which is walked only once. */
const inputsOfObjects = new WeakMap<object, Map<string, Input>>();

/** @param keys the fields beyond the path that the computation can see, or null for all */
export function inputOf(
  whole: Value,
  wholePath: readonly string[],
  hidden: ReadonlySet<string>,
  keys: ReadonlySet<string> | null,
): Input {
  const input: Input = { fields: [], others: new Set(), keys: new Set(), quoted: new WeakMap() };
  const add = (value: Value, path: readonly string[]): Input => {
    if (Array.isArray(value)) for (const item of value as readonly Value[]) add(item, path);
    else if (isContext(value))
      for (const [key, inner] of Object.entries(value)) {
        if (path.length === 0) input.keys?.add(key.toLowerCase());
        if (path.length > 0 ? key !== path[0] : keys?.has(key) === false) continue;
        if (hidden.has(key)) for (const text of textsOf(inner)) input.fields.push([text, key]);
        else add(inner, path.slice(1));
      }
    else input.others.add(searchableText(value));
    return input;
  };
  if (!Array.isArray(whole) && !isContext(whole)) return add(whole, wholePath);
  const known = getOrAdd(inputsOfObjects, whole, () => new Map<string, Input>());
  return getOrAdd(known, JSON.stringify([wholePath, [...hidden], keys && [...keys]]), () =>
    add(whole, wholePath),
  );
}

export function textsOf(value: Value): readonly string[] {
  const texts: string[] = [];
  mapLeaves(value, '', (_, leaf) => {
    if (leaf !== null) texts.push(typeof leaf === 'boolean' ? String(leaf) : searchableText(leaf));
    return leaf;
  });
  return texts;
}

/** Returns lists of the secrets that the inputs quote. No list is empty. */
export function quotedIn(
  step: Step,
  scope: LiveScope,
  inputs: readonly Input[],
): readonly (readonly NamedValue[])[] {
  const around = [...secretsAround(step, scope)].filter(({ isEmpty }) => !isEmpty);
  return inputs
    .flatMap((input) =>
      around.map((values) =>
        getOrAdd(input.quoted, values, () =>
          values.quotedIn((input.joined ??= [...input.others].join('\0'))),
        ),
      ),
    )
    .filter(({ length }) => length > 0);
}

/** A loop evaluates many expressions in one turn, which index its list only once. */
const secretsOfObjects = new WeakMap<object, Map<string, SensitiveValues>>();

/** Collects the values that the scope sees or has seen in this turn, and those of the scopes that the turn has ended. */
function secretsAround(step: Step, from: LiveScope): ReadonlySet<SensitiveValues> {
  const { before } = step;
  const all = new Set<SensitiveValues>();
  const scalars: Scalar[] = [];
  const add = (name: string, value: Value, names: ReadonlySet<string>): void => {
    const collect = (): SensitiveValues => {
      const values = new SensitiveValues({ findsShort: true });
      values.collectVariables({ [name]: value }, names);
      return values;
    };
    if (Array.isArray(value) || isContext(value)) {
      const known = getOrAdd(secretsOfObjects, value, () => new Map<string, SensitiveValues>());
      all.add(getOrAdd(known, JSON.stringify([name, ...names]), collect));
    } else if (names.has(name)) scalars.push([name, value]);
  };
  const gone = [secretsOfEnded(step)];
  for (let scope: LiveScope | null = from; scope !== null; scope = scope.parent) {
    const [scopeId, names] = [scope.id, namesIn(scope)];
    const earlier = before.scopes.find(({ id }) => id === scopeId)?.variables ?? {};
    for (const [name, value] of [scope.variables, earlier].flatMap((each) => Object.entries(each)))
      add(name, value, names);
    if (scope.replacedSecrets) gone.push(scope.replacedSecrets);
  }
  // A loop may compute a secret in each round. Those that have come from outside are the first.
  for (const [name, values] of gone.flatMap((each) => Object.entries(each.asVariables())))
    for (const value of values.slice(0, MAX_SEARCHED)) add(name, value, new Set([name]));
  return new Set([looseSecretsOf(step, scalars), ...all, ...(step.cutSecrets?.escaped ?? [])]);
}

type Scalar = readonly [name: string, value: Value];

/** An input remembers its search for these values, so the runs of a loop must get the same ones. */
const looseOfSteps = new SourceMemo<Step, SensitiveValues>();

/** Collects the scalars with the values that the instance has listed. */
function looseSecretsOf(step: Step, scalars: readonly Scalar[]): SensitiveValues {
  return looseOfSteps.of(step, [step.suspectTexts, ...scalars.flat()], () => {
    const values = new SensitiveValues({ findsShort: true });
    values.addQuoted(step.before.quotedValues ?? []);
    values.addQuoted(step.suspectTexts ?? []);
    for (const [name, value] of scalars) values.collectVariables({ [name]: value }, new Set([name]));
    return values;
  });
}

const endedOfSteps = new WeakMap<Step, { readonly secrets: ReplacedSecrets; count: number }>();

function secretsOfEnded(step: Step): ReplacedSecrets {
  const known = getOrAdd(endedOfSteps, step, () => ({ secrets: new ReplacedSecrets(), count: 0 }));
  for (const scope of step.endedScopes?.slice(known.count) ?? []) {
    known.secrets.note(
      namesIn(scope),
      '',
      [scope.variables, scope.replacedSecrets?.asVariables() ?? null],
      null,
    );
    known.count += 1;
  }
  return known.secrets;
}
