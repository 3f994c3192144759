/** The parameters of a search by value, which the lists of instances and of user tasks share. */
import { EngineError } from '../../../base/engine-error.ts';
import type { ValueQuery } from '../views/value-search.ts';
import * as q from './query-parameters.ts';

export const valueFilter = {
  variable: q.valuePath('Where to look for `value`: a path into the variables, such as `order.orderId`.'),
  value: q.text(
    'Only with this string, number, boolean or time at `variable`. Without `variable`: in any variable, or as the business key or an alias. A page may be short or empty before the last one.',
  ),
};

/** Null: the list is not searched. @throws EngineError SUTRA.HTTP.QUERY_INVALID */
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
