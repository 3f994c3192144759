/** Takes sensitive values out of a failure's message before the process gets it. */
import { declaredSensitiveNames } from '../../../definitions/package/sensitive-names.ts';
import type { LiveScope } from '../state/live-state.ts';
import type { Failure } from '../state/snapshot.ts';
import { hidingProcessOf, withoutGuesses } from './former-names.ts';
import { SensitiveValues } from './sensitive-values.ts';

/**
 * Redacts the values of variables declared as sensitive, as the operator's views do. Derived names would hide most of the message.
 * @param reader a process may choose its path by the message, so it gets the values that only a guess hides
 */
export function withoutSensitiveValues<Failed extends Pick<Failure, 'message'>>(
  failure: Failed,
  scopes: readonly LiveScope[],
  reader: 'process' | 'person' = 'person',
): Failed {
  const hiding = [...new Set(scopes.map(hidingProcessOf))];
  const processes = reader === 'process' ? hiding.map(withoutGuesses) : hiding;
  const names = new Set(
    declaredSensitiveNames(processes.filter((each) => each.sensitiveNames !== undefined)),
  );
  if (names.size === 0) return failure;
  const values = new SensitiveValues({ findsShort: true });
  for (const { variables } of scopes) values.collectVariables(variables, names);
  return { ...failure, message: values.redact(failure.message) };
}
