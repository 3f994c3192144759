/** Applies the type of a table's column to its values. */
import type { Place } from '../../../base/engine-error.ts';
import { converted } from '../camunda/camunda7-types.ts';
import type { BoxedScope, Compiled } from '../compile/scope.ts';
import { typed } from '../compile/typed.ts';
import type { TypeReference } from '../model.ts';

/** The standard checks the value, Camunda 7 converts it, and Camunda 8 ignores the type. */
export function ofColumnType(
  compiled: Compiled,
  type: TypeReference | null,
  subject: string,
  place: Place,
  scope: BoxedScope,
): Compiled {
  switch (scope.compilation.dialect) {
    case 'standard':
      return typed(compiled, scope.typeOf(type), subject, place);
    case 'camunda7':
      return converted(compiled, type, subject, place);
    case 'camunda8':
      return compiled;
  }
}
