/** Calls on seeded tasks, which have no instance and so can have no turn. */
import { RowCache } from '../../engine/commit/read/row-cache.ts';
import { keepSummary } from '../../engine/deployments/version-summary.ts';
import { TaskCalls } from '../../engine/intake/task-calls.ts';
import { explainTask } from '../../engine/tasks/known-tasks.ts';
import { silentLog } from '../../engine/telemetry/observe.ts';

/** Seeded tasks name these deployments, which have no package and so no sensitive values. */
const live = ['dep-1', 'dep-2'].map((deploymentId) => ({ model: { deploymentId } }));
for (const { model } of live) keepSummary(model, { hasSecrets: false });

export function taskCalls(database, submit = () => Promise.reject(new Error('no turn is expected here'))) {
  const retryDefaults = {
    retryTimeoutMs: 10_000,
    maxRetryTimeoutMs: Infinity,
    maxAttempts: 20,
    random: Math.random,
  };
  return new TaskCalls({
    database,
    deployments: {
      compiledModel: () => undefined,
      model: () => Promise.resolve(null),
      lazyModel: (deploymentId) =>
        Promise.resolve(live.find(({ model }) => model.deploymentId === deploymentId)?.model ?? null),
      live: () => live,
    },
    remembered: new RowCache(),
    retryDefaults,
    submit,
    log: silentLog,
    timerDue: () => {},
    changed: () => {},
  });
}

export function failureCall(taskId, { workerId = 'w', ...changes } = {}) {
  const unsaid = {
    code: null,
    details: null,
    outcome: null,
    retries: null,
    retryTimeoutMs: null,
    retryAfterMs: null,
  };
  const action = { kind: 'failed', message: 'downstream 500', ...unsaid, ...changes };
  return { taskId, workerId, lockToken: null, completionId: null, action };
}

/** Answers what is left of the task. */
export async function reportFailure(database, taskId, changes) {
  return (await taskCalls(database).call(failureCall(taskId, changes))).standing;
}

export async function verdictOf(database, taskId, workerId, tokenHash = null) {
  return (await explainTask(database, { taskId, workerId, tokenHash })).lockStatus;
}
