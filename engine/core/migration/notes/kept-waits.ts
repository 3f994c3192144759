/** Describes the timers, user tasks and requests that a migration keeps although their definitions change, and the timers that it begins. */
import { shellWord } from '../../../../base/quote-text.ts';
import { DEFAULT_TERMS } from '../../../../definitions/model/task-contract.ts';
import { requestOf } from '../../calls/guarded-calls.ts';
import { channelsAt } from '../../semantics/send.ts';
import type { Wait, WaitOf } from '../../state/snapshot.ts';
import type { Step } from '../../state/step.ts';
import { timerOf } from '../../timers/timer-waits.ts';
import { stepWord, withMove, type Advice } from './move-advice.ts';
import type { MigrationNote } from './note.ts';
import { isAlike, type Progress } from './progress.ts';

type Terms = Readonly<Record<string, unknown>>;

/** Returns null if the new version would have opened the wait in the same way. @throws NeedsHistory, NeedsRequests */
export function noteOnWait(
  step: Step,
  next: Step,
  progress: Progress,
  wait: Wait,
): (Advice & Pick<MigrationNote, 'kind'>) | null {
  const { elementId } = wait;
  const old = step.waits.get(wait.id);
  if (old === undefined)
    return wait.kind === 'timer'
      ? { kind: 'timerBegun', message: begunTimer(step, next, wait), command: null }
      : null;
  const [before, after] = [termsOf(step, old), termsOf(next, wait)];
  const changed = Object.keys({ ...before, ...after })
    .filter((name) => !isAlike(before[name], after[name]))
    .map((name) => name.replaceAll(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`))
    .join(', ');
  if (changed === '') return null;
  const holder = next.holderOf(wait);
  const token = 'tokens' in holder ? undefined : holder;
  const keeps = `keeps its old ${changed}, which the new version has changed`;
  if (wait.kind === 'user-task')
    return {
      kind: 'userTaskKept',
      ...withMove(`the open user task ${elementId} ${keeps}`, next, progress, token),
    };
  if (wait.kind === 'call') {
    const noun = channelsAt(next, next.scopeOf(wait))?.outgoingOf?.(wait.requestChannel)
      ? 'delivery'
      : 'task';
    const fact = `the pending ${noun} of ${elementId} ${keeps}`;
    // No command renews the job of another engine's model.
    if (progress.graph.rules.isOfOtherEngine)
      return { kind: 'requestKept', ...withMove(fact, next, progress, token) };
    return { kind: 'requestKept', ...withRetry(fact, noun, next, wait) };
  }
  const fact = `the timer of ${elementId} ${keeps}`;
  if (wait.kind === 'timer' && wait.purpose === 'event')
    return { kind: 'timerKept', ...withMove(fact, next, progress, token) };
  return {
    kind: 'timerKept',
    message: `${fact}; later attempts follow the new version`,
    command: null,
  };
}

/** The retry has a new idempotency key. The engine refuses that for a delivery in doubt, but not for a task. */
function withRetry(fact: string, noun: 'task' | 'delivery', next: Step, wait: WaitOf<'call'>): Advice {
  const flags = `--element ${stepWord(next, next.scopeOf(wait).graph, wait.elementId)} --new-input`;
  if (noun === 'task')
    return {
      message: `${fact}; once it is out of attempts, sutra task retry --instance <id> ${flags} would apply the change, but its new idempotency key could repeat the effect of an earlier attempt`,
      command: null,
    };
  const request = requestOf(next, wait.idempotencyKey);
  if (request === null) return { message: `${fact}; its service has already accepted it`, command: null };
  return {
    message: `${fact}; after an attempt has failed without an effect, a retry with new input applies the change`,
    command: `sutra delivery retry --instance ${next.before.instanceId} ${flags}${request.isTerminal ? '' : ' --failing'}`,
  };
}

function begunTimer(step: Step, next: Step, wait: WaitOf<'timer'>): string {
  const fact = `the new timer ${wait.elementId} begins at the migration, so the time that has passed does not count`;
  const [dropped, ...others] = step
    .holderOf(wait)
    .waits.filter(({ id, kind }) => kind === 'timer' && !next.waits.has(id));
  return dropped === undefined || others.length > 0 || dropped.elementId === wait.elementId
    ? `${fact}; sutra instance fire-timer ends it early`
    : `${fact}; a migration with --map ${shellWord(`${dropped.elementId}=${wait.elementId}`)} keeps the old due time`;
}

/** Returns the parts of the model that were fixed when the wait began, by their names. */
function termsOf(step: Step, wait: Wait): Terms {
  const scope = step.scopeOf(wait);
  const node = scope.graph.node(wait.elementId);
  if (wait.kind === 'user-task' && node.kind === 'userTask')
    return {
      title: node.name,
      form: node.details?.formId,
      ...Object.fromEntries(node.details?.settings ?? []),
    };
  if (wait.kind === 'timer') {
    // A timer that began with a calendar is counted again on the new one.
    const timer = timerOf(step, wait);
    if (timer !== null) return { 'due time': wait.time === undefined ? timer : { ...timer, calendar: null } };
    return wait.purpose === 'call-retry' && 'retry' in node ? { 'retry delay': node.retry } : {};
  }
  if (wait.kind !== 'call' || wait.kept !== undefined || !('implementation' in node)) return {};
  const task = channelsAt(step, scope)?.definitionOf?.(wait.requestChannel)?.task;
  const { timeoutMs, lostLock, badResult, onTerminal, backoff } = task?.contract?.terms ?? DEFAULT_TERMS;
  return {
    retry: [node.taskRetry, node.job?.retries, task?.retry, task?.retries, task?.retryTimeoutMs, backoff],
    timeout: [node.timeoutMs, timeoutMs],
    lockDuration: task?.lockDurationMs,
    priority: task?.priority,
    fairnessKey: task?.keyLimit ? null : task?.fairnessKey,
    lostLock,
    badResult,
    onTerminal,
  };
}
