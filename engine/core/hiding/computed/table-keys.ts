/** Views hide the values of a sensitive object, and take its keys for the names of fields. In `{"Okafor": 84000}` a key is data. */
import { getOrAdd } from '../../../../base/get-or-add.ts';
import { isContext, type Context, type Value } from '../../../../definitions/data/values/value.ts';
import { kindOf } from '../../../../definitions/feel/value-kind.ts';
import type { ProcessDefinition } from '../../../../definitions/model/model.ts';
import { expressionsOf } from '../../../../definitions/model/variables/reads-and-writes.ts';
import { declaredSecretsOf, mentionsOf } from '../../../../definitions/package/sensitive-names.ts';
import { DATA_KEY } from '../sensitive-values.ts';

const mentionsOfProcesses = new WeakMap<ProcessDefinition, ReadonlySet<string>>();

/**
 * Returns the declared secrets with an object whose keys may be data, and are not hidden. The model names no key of such an object,
 * and its values are all of one kind.
 */
export function secretsWithTables(
  variables: readonly Value[],
  process: ProcessDefinition,
): ReadonlySet<string> {
  const mentions = getOrAdd(
    mentionsOfProcesses,
    process,
    () => new Set(expressionsOf(process).flatMap((each) => [...mentionsOf(each)])),
  );
  const declared = declaredSecretsOf(process);
  const isHidden = (key: string): boolean => process.rules.hidesUnrecognisedSecrets && DATA_KEY.test(key);
  const isTable = (object: Context): boolean => {
    const keys = Object.keys(object);
    const kinds = new Set(Object.values(object).flatMap((each) => (each === null ? [] : kindOf(each))));
    return kinds.size <= 1 && !keys.every(isHidden) && !keys.some((key) => mentions.has(key));
  };
  const found = new Set<string>();
  const visit = (value: Value, secret: string | null, isItem = false): void => {
    // The items of a list are mostly records of one form, and a loop may write a long list in each turn.
    if (Array.isArray(value)) visit((value as readonly Value[])[0] ?? null, secret, true);
    if (!isContext(value)) return;
    if (secret !== null && !isItem && isTable(value)) found.add(secret);
    else
      for (const [key, inner] of Object.entries(value))
        visit(inner, secret ?? (declared.includes(key) ? key : null));
  };
  for (const each of variables) visit(each, null);
  return found;
}
