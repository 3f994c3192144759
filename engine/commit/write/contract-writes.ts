/** A batch's writes for the turns that follow the rules of contracts. */
import type { StatementRunner } from '../../ports/statement-runner.ts';
import { RESOLVE_WITHDRAWN_INCIDENTS } from '../../store/instances/withdrawals.ts';
import { endAttempts, insertAttempts } from '../../store/tasks/attempts.ts';
import { upgradeTask } from '../../store/tasks/replay.ts';
import { REARM_SUSPENDING_TASK } from '../../store/tasks/tasks.ts';
import type { ContractStep } from '../contracts/decide.ts';

/** To be sent before the withdrawals, holds and blocks of the batch, which have the last word on a task. */
export function writeContractSteps(
  runner: StatementRunner,
  steps: readonly ContractStep[],
): Promise<unknown>[] {
  if (steps.length === 0) return [];
  const attempts = steps.flatMap(({ attempt }) => attempt ?? []);
  const failed = steps.flatMap((step) => step.failed ?? []);
  const writes: Promise<unknown>[] = [];
  if (attempts.length > 0) writes.push(insertAttempts(runner, attempts));
  if (failed.length > 0) writes.push(endAttempts(runner, failed));
  // A person is behind each of these, so they come singly.
  for (const { command, facts } of steps) {
    if (command?.kind === 'rearm')
      writes.push(runner.run(REARM_SUSPENDING_TASK, [facts.taskId, command.retries]));
    if (command?.kind === 'rearm' && command.replay?.upgrade)
      writes.push(upgradeTask(runner, facts.taskId, command.replay.upgrade));
    if (command?.kind === 'resolve')
      writes.push(runner.run(RESOLVE_WITHDRAWN_INCIDENTS, [[facts.instanceId], [facts.taskId]]));
  }
  return writes;
}
