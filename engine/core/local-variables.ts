/**
 * The local variables that a client gives to an element while it is active.
 *
 * They go into the element's own scope. A task without mappings or a loop has no scope, so its wait keeps them, and they end with
 * the wait.
 */
import { isContext, mergeContext, type Context, type Value } from '../../definitions/data/values/value.ts';
import { define, processScopeOf } from './data/scope-variables.ts';
import { isRun, type LiveScope, type LiveToken } from './state/live-state.ts';
import type { WaitOf } from './state/snapshot.ts';
import type { Step } from './state/step.ts';

type TaskWait = WaitOf<'call' | 'user-task'>;

/** Returns false if the element has no place for them, as a gateway, an event or a whole loop. */
export function setLocals(step: Step, token: LiveToken, variables: Context): boolean {
  const [scope, wait] = [ownScopeOf(token), taskWaitOf(token)];
  if (scope !== undefined) for (const [name, value] of Object.entries(variables)) define(scope, name, value);
  else if (wait === undefined) return false;
  else step.replaceWait({ ...wait, locals: mergeContext(wait.locals ?? {}, variables) });
  return true;
}

/** Writes each variable where the element sees it, or else to the process. Unlike a result, it also leaves a task with outputs. */
export function setNearest(step: Step, token: LiveToken, variables: Context): void {
  const process = processScopeOf(token.scope);
  for (const [name, value] of Object.entries(variables)) {
    let scope = ownScopeOf(token) ?? token.scope;
    while (scope !== process && !Object.hasOwn(scope.variables, name)) scope = scope.parent ?? process;
    if (Object.hasOwn(taskWaitOf(token)?.locals ?? {}, name)) setLocals(step, token, { [name]: value });
    else define(scope, name, value);
  }
}

/** Returns the part of a task's result that leaves the task. A name that is local to it stays behind, as it does in a scope. */
export function withoutLocals<Result extends Value>({ locals }: TaskWait, result: Result): Result | Context {
  if (locals === undefined || !isContext(result)) return result;
  return Object.fromEntries(Object.entries(result).filter(([name]) => !Object.hasOwn(locals, name)));
}

function ownScopeOf(token: LiveToken): LiveScope | undefined {
  if (isRun(token)) return token.scope;
  if (token.loop !== null) return undefined;
  return [...(token.childScopes ?? [])].find(({ kind }) => kind === undefined || kind === 'frame');
}

/** A user task also has a call while one of its listeners runs. The variables belong to the task. */
function taskWaitOf({ waits }: LiveToken): TaskWait | undefined {
  return waits.find((wait) => wait.kind === 'user-task') ?? waits.find((wait) => wait.kind === 'call');
}
