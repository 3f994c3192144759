/** The fields of a request that starts an instance: its variables, and where it begins. */
import type { z } from 'zod';
import { parseRequestInstant } from '../../../base/iso8601.ts';
import { MAX_NAME_LENGTH } from '../../../channels/pull/task-limits.ts';
import type { Context } from '../../../definitions/data/values/value.ts';
import { MAX_PLACED_ELEMENTS, type Position } from '../../../engine/core/state/position.ts';
import { list, nullish, nullishOr, object, refuse, text, variables } from './request-fields.ts';

export const variableFields = {
  variables: nullishOr(variables, {}),
  businessKey: nullish(text(MAX_NAME_LENGTH)).describe('Becomes the variable `businessKey`.'),
};

export function variablesWithKey(
  { variables: given, businessKey }: z.output<z.ZodObject<typeof variableFields>>,
  context: z.core.ParsePayload,
): Context {
  if (businessKey === null) return given;
  if (!Object.hasOwn(given, 'businessKey')) return { ...given, businessKey };
  return refuse(context, { reason: 'is among the variables too: give it once' }, 'businessKey');
}

export const positionFields = {
  ...variableFields,
  elements: list(text(MAX_NAME_LENGTH), MAX_PLACED_ELEMENTS).describe(
    'Flow nodes or sequence flows, at any depth. Each entry is one token.',
  ),
  timers: nullishOr(variables, {}).describe('By the id of a timer event: the instant at which it is due.'),
  calls: nullishOr(variables, {}).describe(
    'By the id of a call activity in `elements`: `elements`, `variables`, `businessKey`, `timers` and `calls` of its process.',
  ),
};

const calledPosition: z.ZodType<Position> = object(positionFields).transform(positionOf);

export function positionOf(
  fields: z.output<z.ZodObject<typeof positionFields>>,
  context: z.core.ParsePayload,
): Position & { readonly variables: Context } {
  const timers = new Map<string, number>();
  for (const [id, due] of Object.entries(fields.timers)) {
    const read = parseRequestInstant(typeof due === 'string' ? due : '');
    const reason = 'must be an instant with an offset, such as 2027-03-01T10:00:00Z';
    timers.set(id, read.ok ? read.ms : refuse(context, { reason }, 'timers', id));
  }
  const calls = new Map<string, Position>();
  for (const [id, given] of Object.entries(fields.calls)) {
    const { data, error } = calledPosition.safeParse(given);
    if (data !== undefined) calls.set(id, data);
    for (const issue of error?.issues ?? []) {
      const unknown = issue.code === 'unrecognized_keys' ? issue.keys.slice(0, 1) : [];
      refuse(context, { reason: issue.message }, 'calls', id, ...issue.path, ...unknown);
    }
  }
  return { elementIds: fields.elements, timers, calls, variables: variablesWithKey(fields, context) };
}
