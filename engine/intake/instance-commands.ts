/**
 * Runs operators' commands on one instance, each as a turn. Every method resolves after the commit, with the instance's new
 * state.
 * @throws EngineError SUTRA.INSTANCE.NOT_FOUND, SUTRA.INTAKE.INSTANCE_BUSY, or the core's refusal
 */
import { EngineError } from '../../base/engine-error.ts';
import type { Snapshot } from '../core/state/snapshot.ts';
import type { Stimulus, UserTaskStimulus } from '../core/state/stimulus.ts';
import type { InboxKey } from '../store/instances/inbox.ts';
import type { ItemKey, SettledItem } from '../store/operations/items.ts';
import { dueOnResume, type DueEvent, type HeldSignal } from '../turns/resume-preview.ts';
import { busyError, instanceTarget } from '../turns/turn-answers.ts';
import { previewOf, type DryTurn, type TurnPreview } from '../turns/turn-preview.ts';
import {
  settledItem,
  turnFor,
  type InstanceAfterTurn,
  type SubmitTurn,
  type TurnAnswer,
  type TurnRequest,
} from '../turns/turn.ts';
import { commandCause, type Actor } from './command-cause.ts';

export class InstanceCommands {
  readonly #submit: SubmitTurn;
  readonly #actor: Actor;
  readonly #key: InboxKey | null;

  constructor(submit: SubmitTurn, actor: Actor = null, key: InboxKey | null = null) {
    this.#submit = submit;
    this.#actor = actor;
    this.#key = key;
  }

  /** Returns a copy whose commands are recorded in the history under this actor. */
  by(actor: Actor): InstanceCommands {
    return new InstanceCommands(this.#submit, actor, this.#key);
  }

  /** Returns a copy whose command records this key in its commit, and is refused if the key is there already. */
  withKey(key: InboxKey): InstanceCommands {
    return new InstanceCommands(this.#submit, this.#actor, key);
  }

  /** The history records `reason` and `detail` with the command, and `command` as its name. */
  async run(
    instanceId: string,
    stimulus: CommandStimulus,
    reason: string | null = null,
    command: string = stimulus.kind,
    detail: Readonly<Record<string, string>> = {},
  ): Promise<InstanceAfterTurn> {
    const cause = commandCause({ command, reason, ...detail }, this.#actor);
    return appliedTo(instanceId, await this.#turn(instanceId, this.#signed(stimulus), { cause }));
  }

  /**
   * Runs a command, and records its outcome in the operation's item in the same commit.
   * @returns null if nothing was done, because the item is settled or locked, or its operation is not running.
   */
  async runItem(
    { operationId, instanceId, atTurn }: ItemKey & { readonly atTurn: number | null },
    stimulus: CommandStimulus,
    reason: string | null,
  ): Promise<SettledItem | null> {
    const cause = commandCause({ command: stimulus.kind, reason, operationId }, this.#actor);
    const target = {
      ...instanceTarget(instanceId, this.#signed(stimulus)),
      ...(atTurn === null ? {} : { atTurn }),
    };
    const item = {
      kind: 'item',
      operationId,
      instanceId,
      mayStayFailed: ['migrate', 'pause', 'resume'].includes(stimulus.kind),
    } as const;
    const answer = await this.#submit({ ...turnFor(target, item), cause });
    return answer.kind === 'gone' ? null : settledItem(item, appliedTo(instanceId, answer));
  }

  /** Runs an action on a user task. It adds no history entry, because the core writes one with the user's name. */
  async onUserTask(instanceId: string, stimulus: UserTaskStimulus): Promise<InstanceAfterTurn> {
    return appliedTo(instanceId, await this.#turn(instanceId, stimulus, {}));
  }

  /** Returns the snapshot with the settings that user tasks of release 0.1.0 lack. It writes nothing. */
  async withUserTasksDescribed(instanceId: string): Promise<Snapshot> {
    return (await this.#dryTurn(instanceId, { kind: 'describeUserTasks' })).after;
  }

  /** Returns the changes that the command would make, without writing anything. */
  async preview(instanceId: string, stimulus: CommandStimulus): Promise<TurnPreview> {
    const given = 'variables' in stimulus ? stimulus.variables : {};
    return previewOf(await this.#dryTurn(instanceId, stimulus), given);
  }

  /** Previews a resume, and lists what the instance would take at once. */
  async previewResume(
    instanceId: string,
    signals: readonly HeldSignal[],
  ): Promise<TurnPreview & { readonly due: readonly DueEvent[] }> {
    const turn = await this.#dryTurn(instanceId, { kind: 'resume' });
    return { ...previewOf(turn), due: dueOnResume(turn, signals) };
  }

  /** A paused instance shows who has paused it. */
  #signed(stimulus: CommandStimulus): CommandStimulus {
    return stimulus.kind === 'pause' ? { ...stimulus, actor: this.#actor?.name ?? null } : stimulus;
  }

  async #dryTurn(instanceId: string, stimulus: CommandStimulus): Promise<DryTurn> {
    const answer = await this.#turn(instanceId, stimulus, { isDry: true });
    if (answer.kind === 'previewed') return answer.turn;
    throw refusedAs(instanceId, answer);
  }

  #turn(
    instanceId: string,
    stimulus: CommandStimulus,
    options: Pick<TurnRequest, 'isDry' | 'cause'>,
  ): Promise<TurnAnswer> {
    return this.#submit({ ...turnFor(instanceTarget(instanceId, stimulus)), dedup: this.#key, ...options });
  }
}

export type CommandStimulus = Exclude<Stimulus, { kind: 'start' }>;

function appliedTo(instanceId: string, answer: TurnAnswer): InstanceAfterTurn {
  const after = answer.kind === 'applied' ? answer.instances[0] : undefined;
  if (after !== undefined) return after;
  throw refusedAs(instanceId, answer);
}

function refusedAs(instanceId: string, answer: TurnAnswer): EngineError {
  if (answer.kind === 'busy') return busyError(instanceId);
  if (answer.kind === 'duplicate')
    return new EngineError('SUTRA.CORE.WAIT_GONE', `Instance ${instanceId} has already taken this command.`);
  if (answer.kind !== 'refused') throw new Error(`a command was answered ${answer.kind}`);
  const isUnknown =
    answer.error.code === 'SUTRA.INBOUND.NOT_CORRELATED' &&
    answer.error.attributes['instanceId'] === undefined;
  return isUnknown
    ? new EngineError('SUTRA.INSTANCE.NOT_FOUND', `There is no instance ${instanceId}.`, {
        attributes: { instanceId },
      })
    : answer.error;
}
