/** Takes sensitive values out of a failure's message before the process gets it. */
import { declaredSensitiveNames } from '../../../definitions/package/sensitive-names.ts';
import type { LiveScope } from '../state/live-state.ts';
import type { Failure } from '../state/snapshot.ts';
import { hidingProcessOf } from './former-names.ts';
import { SensitiveValues } from './sensitive-values.ts';
import { hidesUnrecognised } from './turn-hiding.ts';

/** Redacts the values of variables declared as sensitive, as the operator's views do. Derived names would hide most of the message. */
export function withoutSensitiveValues<Failed extends Pick<Failure, 'message'>>(
  failure: Failed,
  scopes: readonly LiveScope[],
): Failed {
  const processes = [...new Set(scopes.map(hidingProcessOf))];
  const names = new Set(
    declaredSensitiveNames(processes.filter((each) => each.sensitiveNames !== undefined)),
  );
  if (names.size === 0) return failure;
  const values = new SensitiveValues({ findsShort: hidesUnrecognised(scopes) });
  for (const { variables } of scopes) values.collectVariables(variables, names);
  return { ...failure, message: values.redact(failure.message) };
}
