/** What a batch writes to runs when it has ended or replayed the tasks of their steps. */
import type { StatementRunner } from '../../ports/statement-runner.ts';
import { lockRuns, updateRuns } from '../../store/runs/runs.ts';
import { endSteps, reopenStep, type EndedStep } from '../../store/runs/steps.ts';
import type { ContractStep } from '../contracts/decide.ts';

/**
 * To be sent behind the writes of the tasks. Resolves to the number of tasks that became fetchable, by channel.
 * Null: no turn concerns a run.
 */
export function writeRuns(
  runner: StatementRunner,
  turns: readonly ContractStep[],
): Promise<ReadonlyMap<string, number>> | null {
  const ofRuns = turns.filter((turn) => turn.ofRun !== undefined);
  const ended = ofRuns.flatMap(endedStepOf);
  const reopened = ofRuns.filter(({ command }) => command?.kind === 'rearm').map(({ facts }) => facts);
  if (ended.length + reopened.length === 0) return null;
  const runIds = [
    ...new Set([...ended.map(({ runId }) => runId), ...reopened.map(({ instanceId }) => instanceId)]),
  ];
  const writes = Promise.all([
    lockRuns(runner, runIds),
    Promise.all(reopened.map(({ taskId }) => reopenStep(runner, taskId))),
    endSteps(runner, ended),
    updateRuns(runner, runIds),
  ]);
  return writes.then(([, , released]) => released);
}

function endedStepOf({ ofRun, endsTask, failed, facts }: ContractStep): EndedStep | [] {
  if (ofRun === undefined || !(endsTask || failed?.isTerminal === true)) return [];
  const { attempts, result } = ofRun;
  const outcome = endsTask ? 'SUCCEEDED' : 'EXHAUSTED';
  // A result that exhausts its step was refused, and may hold a secret.
  return { id: facts.taskId, runId: facts.instanceId, outcome, attempts, result: endsTask ? result : null };
}
