/** A key mostly names a field or a variable, but in `{"Okafor": 84000}` it is data. Only a key that the model names is surely none. */
import { getOrAdd } from '../../../../base/get-or-add.ts';
import { isContext, type Context, type Value } from '../../../../definitions/data/values/value.ts';
import type { ProcessDefinition } from '../../../../definitions/model/model.ts';
import {
  expressionsOf,
  namesReadIn,
  namesWrittenBy,
} from '../../../../definitions/model/variables/reads-and-writes.ts';
import {
  declaredIn,
  declaredSecretsOf,
  mentionsOf,
} from '../../../../definitions/package/sensitive-names.ts';
import type { WarningEffect } from '../../state/effect.ts';
import type { LiveScope } from '../../state/live-state.ts';
import { TINY_KEY } from '../arrivals.ts';
import { withoutGuesses } from '../former-names.ts';
import { namesIn } from '../scope-names.ts';
import { DATA_KEY, type SensitiveValues } from '../sensitive-values.ts';

const PLAIN_WORD = /^\p{Ll}+$/u;

interface ModelNames {
  readonly variables: ReadonlySet<string>;
  /** These are the variables, and every field or text that an expression mentions. */
  readonly keys: ReadonlySet<string>;
}

const namesOfProcesses = new WeakMap<ProcessDefinition, ModelNames>();

function modelNamesOf(process: ProcessDefinition): ModelNames {
  return getOrAdd(namesOfProcesses, process, () => {
    const written = [...process.nodes.values()]
      .map(namesWrittenBy)
      .flatMap(({ before, after }) => [...before, ...after]);
    const declared = declaredIn(process).map(({ name }) => name);
    const variables = new Set([...namesReadIn(process), ...written, ...declared]);
    const mentions = expressionsOf(process).flatMap((each) => [...mentionsOf(each)]);
    return { variables, keys: new Set([...variables, ...mentions]) };
  });
}

/** Returns the declared secrets that have a key which the model does not name, and which no view hides. */
export function secretsWithShownKeys(value: Value, process: ProcessDefinition): readonly string[] {
  const { keys } = modelNamesOf(process);
  const declared = declaredSecretsOf(process);
  const isShown = (key: string): boolean => !keys.has(key) && !DATA_KEY.test(key);
  const visit = (node: Value, secret: string | null): readonly string[] => {
    if (!Array.isArray(node) && !isContext(node)) return [];
    if (secret !== null && isContext(node) && Object.keys(node).some(isShown)) return [secret];
    const found = Object.entries(node).flatMap(([key, inner]) =>
      visit(inner as Value, secret ?? (declared.includes(key) ? key : null)),
    );
    return [...new Set(found)];
  };
  return visit(value, null);
}

/**
 * Whether a variable's name shows a secret, as it may after a merged result.
 * @param hidden the names that are hidden in the variable's scope
 */
export function isSecretName(
  name: string,
  process: ProcessDefinition,
  hidden: ReadonlySet<string>,
  values: SensitiveValues,
): boolean {
  if (isNamed(name, process)) return false;
  if (hidden.has(name) && TINY_KEY.test(name)) return true;
  if (DATA_KEY.test(name)) return values.hide(name) !== name;
  // A form or a program may rely on `customer` or `mortgageOffers`, although a secret has such a word.
  const lower = name.toLowerCase();
  return values.hasOptionIn(lower) || (!PLAIN_WORD.test(name) && values.get(lower) !== undefined);
}

function isNamed(name: string, process: ProcessDefinition): boolean {
  return modelNamesOf(withoutGuesses(process)).variables.has(name);
}

/** Warns of a new variable whose name has a secret in it, and is shown because that may be chance. */
export function shownNameWarnings(
  scopes: readonly LiveScope[],
  earlier: ReadonlyMap<number, Context>,
  values: () => SensitiveValues,
): readonly WarningEffect[] {
  for (const scope of scopes) {
    const [{ process }, known] = [scope.graph, earlier.get(scope.id) ?? {}];
    const isShown = (name: string): boolean =>
      !Object.hasOwn(known, name) &&
      !isNamed(name, process) &&
      !values().hasUnlisted &&
      values().hide(name) !== name &&
      !isSecretName(name, process, namesIn(scope), values());
    if (Object.keys(scope.variables).some(isShown))
      return [{ kind: 'warning', event: 'nameShown', elementId: null, detail: { processId: process.id } }];
  }
  return [];
}
