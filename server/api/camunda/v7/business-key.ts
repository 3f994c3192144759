/**
 * The business key is the process variable `businessKey`, in this API as in the others. JUEL's `execution.processBusinessKey`
 * and `camunda:in businessKey` use that variable too. It is registered as an alias of the same name, for lookups.
 */
import { ownProperty, type Context } from '../../../../definitions/data/values/value.ts';
import type { CamundaFields } from './camunda-request.ts';
import { requestInvalid } from './camunda-request.ts';

export const BUSINESS_KEY = 'businessKey';

/** This is the length of Camunda's column for the business key. */
const MAX_CHARACTERS = 255;

/** Returns null if the request has no business key, or an empty one. */
export function businessKeyOf(fields: CamundaFields): string | null {
  return fields.raw(BUSINESS_KEY) === '' ? null : fields.text(BUSINESS_KEY, MAX_CHARACTERS);
}

/** Adds the business key to the variables. @throws EngineError if they already have a different `businessKey` */
export function withBusinessKey(variables: Context, businessKey: string | null): Context {
  if (businessKey === null) return variables;
  const own = ownProperty(variables, BUSINESS_KEY);
  if (own !== undefined && own !== businessKey) {
    throw requestInvalid(
      BUSINESS_KEY,
      'is a variable here, and the variables give it another value: give it once',
    );
  }
  return { ...variables, [BUSINESS_KEY]: businessKey };
}
