/** Warns of a record's key that is computed from a hidden value. Records are listed by their keys, so no view hides one. */
import type { Finding } from '../../../base/engine-error.ts';
import { quoteText } from '../../../base/quote-text.ts';
import { warning } from '../../checks/lint/lint-check.ts';
import type { PackageModel } from '../../model/package-model.ts';
import { declaredSensitiveNames, mentionsOf, openNamesOf } from '../sensitive-names.ts';
import { usesOf } from '../store-uses.ts';

export function checkSecretStoreKeys(processes: PackageModel['processes']): readonly Finding[] {
  const sensitive = declaredSensitiveNames(processes.values());
  return [...processes.values()].flatMap((process) => {
    const open = openNamesOf(process);
    const references = new Set(usesOf(process).map(({ reference }) => reference));
    return [...references].flatMap(({ store, key, place }): readonly Finding[] => {
      const source = sensitive.find((name) => mentionsOf(key).has(name) && !open.includes(name));
      if (source === undefined) return [];
      const message =
        `the key of a record in ${quoteText(store)} is computed from the sensitive ${quoteText(source)}, and operators are shown it; ` +
        'use another value, or if the key may be seen, put it into a variable with sensitive: false and use that';
      return [{ ...warning('SUTRA.LINT.SENSITIVE_VALUE_SHOWN', place, message), countsFrom: 6 }];
    });
  });
}
