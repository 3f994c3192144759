/** Decides which variables of a result or an event reach the scope around the element, in a depth-first process. */
import { isContext, type Context, type Value } from '../../../definitions/data/values/value.ts';
import { define } from '../data/scope-variables.ts';
import type { LiveScope, LiveToken } from '../state/live-state.ts';
import { depthFirstOf } from './elements.ts';

/** Takes a script's result out of the variables that it sets, if that result is null. */
export function withoutNullResult({ scope, elementId }: LiveToken, variables: Context): Context {
  const name = depthFirstOf(scope)?.scriptResults.get(elementId);
  if (name === undefined || variables[name] !== null) return variables;
  return Object.fromEntries(Object.entries(variables).filter(([key]) => key !== name));
}

/** Writes the entries of a boundary event's payload that match the activity's input variables, and returns the other entries. */
export function afterSettingInputs(holder: LiveToken | LiveScope, payload: Value): Value {
  if ('tokens' in holder || depthFirstOf(holder.scope) === undefined || !isContext(payload)) return payload;
  const [frame] = holder.childScopes ?? [];
  if (frame?.kind !== 'frame' || frame.index !== undefined) return payload;
  const entries = Object.entries(payload);
  for (const [name, value] of entries) if (Object.hasOwn(frame.variables, name)) define(frame, name, value);
  return Object.fromEntries(entries.filter(([name]) => !Object.hasOwn(frame.variables, name)));
}
