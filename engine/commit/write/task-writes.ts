/** Writes the attempts that a batch has ended, and updates the runs whose jobs they are. */
import { MAX_BACKOFF_ATTEMPTS } from '../../../definitions/model/backoff.ts';
import type { StatementRunner } from '../../ports/statement-runner.ts';
import { outcomeOf } from '../../ports/task-completion.ts';
import { RESOLVE_WITHDRAWN_INCIDENTS } from '../../store/instances/withdrawals.ts';
import { endJobs, reopenJob, type EndedJob } from '../../store/runs/jobs.ts';
import { lockRuns, updateRuns } from '../../store/runs/runs.ts';
import { endAttempts } from '../../store/tasks/end-attempts.ts';
import { upgradeTask } from '../../store/tasks/replay.ts';
import type { AttemptEnd } from '../../tasks/end-attempt.ts';

/** Send these writes before the batch's withdrawals, holds and blocks, which must override them. */
export function writeEnds(runner: StatementRunner, ends: readonly AttemptEnd[]): Promise<unknown>[] {
  const writes: Promise<unknown>[] = [];
  if (ends.some(({ next, attempt }) => next !== 'done' || attempt !== null))
    writes.push(endAttempts(runner, ends));
  // Upgrades and resolutions come from operators and are rare, so each gets its own statement.
  for (const { call, facts, task } of ends) {
    const { action, taskId } = call;
    if (action.kind === 'rearm' && action.replay?.upgrade) {
      // The task's retries decide. Its policy shows the attempts of its whole life, as far as a policy can have them.
      const attempts = Math.min((task?.failures ?? 0) + action.retries, MAX_BACKOFF_ATTEMPTS);
      writes.push(upgradeTask(runner, taskId, action.replay.upgrade, attempts));
    }
    if (action.kind === 'resolve' || action.kind === 'renew')
      writes.push(runner.run(RESOLVE_WITHDRAWN_INCIDENTS, [[facts.instanceId], [taskId]]));
  }
  return writes;
}

/**
 * Send these writes after those of the tasks. The result is the number of tasks that became fetchable, by channel, or null if no
 * turn concerns a run.
 */
export function writeRuns(
  runner: StatementRunner,
  ends: readonly AttemptEnd[],
): Promise<ReadonlyMap<string, number>> | null {
  const ofRuns = ends.filter(({ task }) => task?.terms.isStep === true);
  const ended = ofRuns.flatMap(endedJobOf);
  const reopened = ofRuns.filter(({ call }) => call.action.kind === 'rearm').map(({ facts }) => facts);
  if (ended.length + reopened.length === 0) return null;
  const runIds = [
    ...new Set([...ended.map(({ runId }) => runId), ...reopened.map(({ instanceId }) => instanceId)]),
  ];
  const writes = Promise.all([
    lockRuns(runner, runIds),
    Promise.all(reopened.map(({ taskId }) => reopenJob(runner, taskId))),
    endJobs(runner, ended),
    updateRuns(runner, runIds),
  ]);
  return writes.then(([, , released]) => released);
}

function endedJobOf({ task, next, call }: AttemptEnd): EndedJob | [] {
  if (task === undefined || (next !== 'done' && next?.isTerminal !== true)) return [];
  const step = { id: task.id, runId: task.instanceId, attempts: task.generation };
  // A result that exhausts its step was refused, and may hold a secret.
  if (next !== 'done') return { outcome: 'EXHAUSTED', result: null, ...step };
  const outcome = outcomeOf(call);
  return { outcome: 'SUCCEEDED', result: outcome?.kind === 'completed' ? outcome.result : null, ...step };
}
