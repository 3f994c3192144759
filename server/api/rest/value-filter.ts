/** The parameters of a search by value, which the lists of instances and of user tasks share. */
import { EngineError } from '../../../base/engine-error.ts';
import type { ValueQuery } from '../views/value-search.ts';

/** Returns null if the request does not search by value. @throws EngineError SUTRA.HTTP.QUERY_INVALID */
export function valueQueryOf({
  variable,
  value,
}: Record<'variable' | 'value', string | null>): ValueQuery | null {
  if (value !== null) return { variable, value };
  if (variable === null) return null;
  throw new EngineError('SUTRA.HTTP.QUERY_INVALID', 'variable needs a value to look for', {
    attributes: { parameter: 'value' },
  });
}
