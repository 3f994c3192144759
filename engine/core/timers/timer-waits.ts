/** Replaces the wait of a timer event when its time changes. The rules F2 to F4 are in follow-variables.ts. */
import { redactSecrets } from '../../../base/redact-secrets.ts';
import type { TimerDefinition } from '../../../definitions/model/time/timer-definition.ts';
import type { TimerTimes } from '../../../definitions/model/time/timer-times.ts';
import { waitForTime } from '../semantics/event-waits.ts';
import { ElementFailure } from '../state/element-failure.ts';
import type { TimerMemory, WaitOf } from '../state/snapshot.ts';
import type { Step } from '../state/step.ts';

export type TimerWait = WaitOf<'timer' | 'idle-timer'>;

/** Returns the definition of a timer event, or null for the timer of a call or a loop. */
export function timerOf(step: Step, wait: TimerWait): TimerDefinition | null {
  const node = step.scopeOf(wait).graph.node(wait.elementId);
  const trigger = 'triggers' in node ? node.triggers[wait.trigger ?? 0] : undefined;
  return trigger?.kind === 'timer' ? trigger.timer : null;
}

export function hasFailed(wait: TimerWait): boolean {
  return wait.kind === 'idle-timer' && wait.hasFailed === true;
}

export function memoryOf({ armedAtMs, firedForMs, time }: TimerMemory): TimerMemory {
  return {
    ...(armedAtMs !== undefined && { armedAtMs }),
    ...(firedForMs !== undefined && { firedForMs }),
    ...(time !== undefined && { time }),
  };
}

/** Returns the date that the timer's expression gave, before a calendar or a command moved it. */
export function valueOf({
  time,
  computedMs,
  dueAtMs,
}: Pick<WaitOf<'timer'>, 'time' | 'computedMs' | 'dueAtMs'>): number {
  return time?.kind === 'date' ? time.dueAtMs : (computedMs ?? dueAtMs);
}

/** Gives the timer these times, or with null makes it idle. A wait that would not change keeps its id and its row. */
export function replaceTimer(
  step: Step,
  wait: TimerWait,
  times: TimerTimes | null,
  memory: TimerMemory,
): void {
  const oldDueAtMs = wait.kind === 'timer' ? wait.dueAtMs : null;
  const dueAtMs = times?.dueAtMs ?? null;
  const isPlain = !hasFailed(wait) && !('computedMs' in wait) && !('time' in wait);
  if (dueAtMs === oldDueAtMs && isPlain) return;
  step.withdrawWait(wait);
  if (times === null) addIdleTimer(step, wait, memory);
  else waitForTime(step, step.holderOf(wait), wait.elementId, times, wait.trigger ?? 0, memory);
  if (dueAtMs !== oldDueAtMs) step.historyIn(step.scopeOf(wait), 'timerMoved', wait.elementId, { dueAtMs });
}

/** Runs `work`. If that cannot compute the timer's time, the timer becomes idle and the instance fails. */
export function failingAt(step: Step, wait: TimerWait, memory: TimerMemory, work: () => void): void {
  try {
    work();
  } catch (error) {
    if (!(error instanceof ElementFailure)) throw error;
    const { code, message } = error;
    const { elementId } = wait;
    if (!hasFailed(wait) || step.failures.length === 0)
      step.historyIn(step.scopeOf(wait), 'failed', elementId, { code });
    const atMs = step.context.nowMs;
    step.failures.push({ code, message: redactSecrets(message), elementId, tokenId: null, atMs });
    if (hasFailed(wait)) return;
    step.withdrawWait(wait);
    addIdleTimer(step, wait, { ...memory, hasFailed: true });
  }
}

export function addIdleTimer(
  step: Step,
  old: TimerWait,
  fields: TimerMemory & { readonly hasFailed?: true },
): void {
  const { tokenId, scopeId, elementId, trigger } = old;
  step.addWait(step.holderOf(old), {
    kind: 'idle-timer',
    id: step.allocate(),
    tokenId,
    ...(scopeId !== undefined && { scopeId }),
    elementId,
    ...(trigger !== undefined && { trigger }),
    ...fields,
  });
}
