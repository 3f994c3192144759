/** The parameters of a search by value, which the lists of instances and of user tasks share. */
import { EngineError } from '../../../base/engine-error.ts';
import { readNumberLiteral } from '../../../definitions/data/values/number-literal.ts';
import { leafText } from '../../../definitions/data/values/value-path.ts';
import { timeOf } from '../../../engine/commit/write/typed-values.ts';
import type { ValueRange } from '../../../engine/store/searchable/value-ranges.ts';
import { isInOrder } from '../views/value-range.ts';
import type { ValueQuery } from '../views/value-search.ts';

type Parameter = 'variable' | 'value' | 'valueFrom' | 'valueTo';

/** Returns null if the request does not search by value. @throws EngineError SUTRA.HTTP.QUERY_INVALID */
export function valueQueryOf({
  variable,
  value,
  valueFrom,
  valueTo,
}: Record<Parameter, string | null>): ValueQuery | null {
  if (valueFrom !== null || valueTo !== null) {
    if (value !== null) throw invalid('value', 'give either value, or valueFrom and valueTo');
    if (variable === null) throw invalid('variable', 'a range needs the variable to look in');
    return { variable, value, range: rangeOf(valueFrom, valueTo) };
  }
  if (value !== null) return { variable, value };
  if (variable === null) return null;
  throw invalid('value', 'variable needs a value to look for');
}

function rangeOf(valueFrom: string | null, valueTo: string | null): ValueRange {
  const from = valueFrom === null ? null : boundOf('valueFrom', valueFrom);
  const to = valueTo === null ? null : boundOf('valueTo', valueTo);
  if (from !== null && to !== null) {
    if (from.kind !== to.kind)
      throw invalid('valueTo', `valueFrom is a ${from.kind}, but valueTo is a ${to.kind}`);
    if (!isInOrder(from.kind, from.text, to.text)) throw invalid('valueTo', 'valueFrom comes after valueTo');
  }
  return { kind: (from ?? to)?.kind ?? 'number', from: from?.text ?? null, to: to?.text ?? null };
}

interface Bound {
  readonly kind: ValueRange['kind'];
  readonly text: string;
}

function boundOf(parameter: 'valueFrom' | 'valueTo', given: string): Bound {
  const number = readNumberLiteral(given);
  if (number !== null) return { kind: 'number', text: leafText(number) };
  const isLastDay = parameter === 'valueTo' && !given.includes('T');
  const time = timeOf(isLastDay ? `${given}T23:59:59.999999Z` : given);
  if (time !== null) return { kind: 'time', text: time };
  throw invalid(
    parameter,
    `${parameter} must be a number of up to 34 digits such as 1234.5, a date such as 2026-03-01, or a date and time with an offset such as 2026-03-01T10:00:00Z`,
  );
}

function invalid(parameter: Parameter, message: string): EngineError {
  return new EngineError('SUTRA.HTTP.QUERY_INVALID', message, { attributes: { parameter } });
}
