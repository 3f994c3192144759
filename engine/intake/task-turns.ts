/** The turns that settle a task, and their answers as the task service needs them. */
import type {
  AttemptEnded,
  ContractPort,
  FailureReport,
  TaskCompleted,
  TaskReplay,
  TaskReport,
  TaskResolution,
} from '../ports/task-completion.ts';
import { busyError } from '../turns/turn-answers.ts';
import type {
  SubmitTurn,
  TaskCommand,
  TaskFacts,
  TaskSettlement,
  TurnAnswer,
  TurnRequest,
} from '../turns/turn.ts';

export function taskTurn(settles: TaskSettlement, shardKey = settles.taskId): TurnRequest {
  return { shardKey, dedup: null, settles, targets: [], isBroadcast: false };
}

/** @throws EngineError of a turn that was refused, or whose rows stayed locked */
export function completedOf(taskId: string, answer: TurnAnswer): TaskCompleted {
  const { channel, instanceId, deploymentId, receipt } = taskOf(taskId, answer);
  const outcome = answer.kind === 'duplicate' ? 'DUPLICATE' : 'ACCEPTED';
  const completed = { outcome, taskId, channel, instanceId, deploymentId } as const;
  return receipt === undefined ? completed : { receipt, ...completed };
}

function taskOf(taskId: string, answer: TurnAnswer): TaskFacts {
  if (answer.kind === 'refused') throw answer.error;
  if (answer.kind === 'busy') throw busyError(taskId);
  if ('task' in answer && answer.task !== null) return answer.task;
  throw new Error(`the end of task ${taskId} was answered ${answer.kind} without its task`);
}

function endedOf(taskId: string, answer: TurnAnswer): AttemptEnded {
  const { standing = { retries: 0, isTerminal: false, delayMs: 0 } } = taskOf(taskId, answer);
  return { ...completedOf(taskId, answer), ...standing };
}

export class ContractTurns implements ContractPort {
  readonly #submit: SubmitTurn;

  constructor(submit: SubmitTurn) {
    this.#submit = submit;
  }

  async reportFailure(lock: TaskReport, report: FailureReport): Promise<AttemptEnded> {
    return endedOf(
      lock.taskId,
      await this.#submit(taskTurn({ kind: 'task', result: null, report, ...lock })),
    );
  }

  async settleLostLock(taskId: string): Promise<AttemptEnded | 'gone' | 'busy'> {
    const answer = await this.#command(taskId, { kind: 'settleLock' });
    return answer.kind === 'gone' || answer.kind === 'busy' ? answer.kind : endedOf(taskId, answer);
  }

  async rearm(taskId: string, retries: number, replay?: TaskReplay): Promise<TaskCompleted> {
    return completedOf(taskId, await this.#command(taskId, { kind: 'rearm', retries, replay }));
  }

  async resolve({ taskId, outcome, actor, reason }: TaskResolution): Promise<TaskCompleted> {
    return completedOf(taskId, await this.#command(taskId, { kind: 'resolve', actor, reason }, outcome));
  }

  #command(taskId: string, command: TaskCommand, outcome?: TaskResolution['outcome']): Promise<TurnAnswer> {
    const nobody = { workerId: '', lockToken: null, completionId: null };
    return this.#submit(taskTurn({ kind: 'task', taskId, command, result: null, ...nobody, ...outcome }));
  }
}
