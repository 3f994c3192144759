/** The zod schemas of what workers send. Every refusal is SUTRA.EXTERNAL_TASK.REQUEST_INVALID with the field's name. */
import { z } from 'zod';
import { EngineError } from '../../../../base/engine-error.ts';
import { parseRequestDuration } from '../../../../base/iso8601.ts';
import { isUuid } from '../../../../base/new-id.ts';
import { quoteText } from '../../../../base/quote-text.ts';
import {
  countViolation,
  durationViolation,
  invalidField,
  MAX_NAME_LENGTH,
  nameViolation,
  type Limit,
} from '../../../../channels/pull/task-limits.ts';
import type { FieldError } from '../../http/parse-request.ts';
import { nullish, refuse, rule } from '../request-fields.ts';
import { jsonBody, type BodyOptions, type RestBody } from '../rest-route.ts';

export function taskBody<Body>(
  name: string,
  schema: z.ZodType<Body>,
  options: BodyOptions = {},
): RestBody<Body> {
  return jsonBody(name, schema, { ...options, refuse: (error) => taskRefusal(error, 'body') });
}

/** Creates the error for an invalid field. @param subject the name to use if the whole value is invalid */
export function taskRefusal(
  { field, reason, isUnknown, attributes }: FieldError,
  subject: string,
): EngineError {
  const options = {
    attributes: { field: field === '' && isUnknown !== true ? subject : field, ...attributes },
  };
  const named = isUnknown === true ? `field ${quoteText(field)}` : field || `the ${subject}`;
  return new EngineError('SUTRA.EXTERNAL_TASK.REQUEST_INVALID', `${named} ${reason}`, options);
}

/** The id is converted to lower case, as the database writes it. */
export const taskId = z
  .string()
  .check(({ value }) => {
    if (!isUuid(value)) throw invalidField('id', `${quoteText(value)} is not a UUID`);
  })
  .toLowerCase();

/** OpenAPI gives the id its format only in a body. In a path it stays a plain string, as generated clients expect. */
export const listedTaskId = taskId.meta({ format: 'uuid' });

const nameBounds = { minLength: 1, maxLength: MAX_NAME_LENGTH };

export const name = z.string().check(rule(nameViolation)).meta(nameBounds);
export const workerId = z.string().trim().check(rule(nameViolation)).meta(nameBounds);
export const lockToken = nullish(name);

/** An empty code counts as absent, because that is what Go writes if the target's error has none. */
export const failureCode = z
  .string()
  .check(rule((code) => (code === '' ? null : nameViolation(code))))
  .meta({ maxLength: MAX_NAME_LENGTH })
  .transform((code) => (code === '' ? null : code));

/** The schema of an integer within a limit. OpenAPI omits the limit, because each operator configures their own. */
export function count(limit: Limit): z.ZodType<number> {
  return z
    .number()
    .check(
      rule((value) =>
        Number.isInteger(value)
          ? countViolation(value, limit)
          : { reason: `is the number ${value}, not a whole number` },
      ),
    )
    .meta({ type: 'integer', minimum: limit.min });
}

/** The schema of an ISO 8601 duration within a limit. It yields milliseconds, rounded up before the limit judges them. */
export function duration(limit: Limit): z.ZodType<number> {
  return z
    .string()
    .transform((written, context) => {
      const parsed = parseRequestDuration(written);
      if (!parsed.ok) return refuse(context, { reason: `is invalid: ${parsed.message}` });
      const violation = durationViolation(parsed.ms, limit, written);
      return violation === null ? parsed.ms : refuse(context, violation);
    })
    .meta({ format: 'duration', description: 'ISO-8601, weeks to seconds.' });
}
