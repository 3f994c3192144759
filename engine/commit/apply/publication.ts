/**
 * Correlates a Camunda 8 publication. Source: the Camunda 8 manual, "Messages", message cardinality.
 *
 * - Each process, known by its id, receives the message at most once. Of its waiting instances the oldest gets it.
 * - Waits come before start events: a process that has received the message at a wait is not started by it.
 * - A process is not started while an instance of it runs that was started with the same correlation key.
 * - A process that has yet to receive an older buffered message with the same key does not get this one.
 * - The publication reaches all its receivers in one commit, or none.
 */
import type { EngineError } from '../../../base/engine-error.ts';
import { isHaltRefusal } from '../../core/halt.ts';
import type { MessageGroup } from '../../store/buffer/messages.ts';
import type { AliasTarget, StartTarget, BufferPlan } from '../../turns/turn.ts';
import type { AcceptedAttempt, Attempt, ReadyTurn, TurnSteps } from './ready-turn.ts';

type Obstacle = Exclude<Attempt, AcceptedAttempt>;

export class Publication {
  /** Ids of the processes that have the message, those of earlier commits included. */
  readonly receivedBy: Set<string>;
  readonly attempts: AcceptedAttempt[] = [];
  /** This maps each module to its first instance that has received the publication in this turn. */
  readonly firstInModule = new Map<string, string>();
  readonly #steps: TurnSteps;
  readonly #turn: ReadyTurn;
  readonly #plan: BufferPlan;
  readonly #older: readonly MessageGroup[];
  readonly #triedIds = new Set<string>();
  /** This maps a process id to the refusal of a failed instance that waits for the message. */
  readonly #failed = new Map<string, EngineError>();

  /** @param older the groups of buffered messages that are ahead of this publication in its queue */
  constructor(steps: TurnSteps, turn: ReadyTurn, plan: BufferPlan, older: readonly MessageGroup[]) {
    this.#steps = steps;
    this.#turn = turn;
    this.#plan = plan;
    this.#older = older;
    this.receivedBy = new Set(plan.message.receivedBy);
  }

  /** Finds the receivers and changes nothing. Returns null if `attempts` can be committed. */
  correlate(): Obstacle | null {
    const waits = this.#turn.targets.filter((target) => target.kind === 'alias');
    for (const target of waits) {
      for (const instanceId of target.keys.flatMap((key) => this.#steps.holdersOf(key))) {
        const obstacle = this.#toWaits(target, instanceId);
        if (obstacle !== null) return obstacle;
      }
    }
    for (const start of this.#turn.targets.filter((target) => target.kind === 'start')) {
      const obstacle = this.#toStart(start, waits);
      if (obstacle !== null) return obstacle;
    }
    // A buffered message waits for the repair. Any other message is refused, because the failed instance would silently miss it.
    if (this.#plan.keepMs > 0 || this.#plan.position !== null) return null;
    const missed = [...this.#failed].find(([processId]) => !this.receivedBy.has(processId));
    return missed === undefined ? null : { kind: 'refused', error: missed[1] };
  }

  #toWaits({ keys, stimulus }: AliasTarget, instanceId: string): Obstacle | null {
    if (this.#triedIds.has(instanceId)) return null;
    this.#triedIds.add(instanceId);
    const [first, ...others] = this.#older.map(({ receivedBy }) => receivedBy);
    const only = first?.filter((id) => others.every((receivedBy) => receivedBy.includes(id))) ?? null;
    const processes = { only, except: [...this.receivedBy] };
    const attempt = this.#steps.attempt(
      { kind: 'instance', instanceId, scope: null, stimulus: { processes, ...stimulus } },
      this.#turn,
    );
    if (attempt.kind === 'busy') return attempt;
    if (attempt.kind === 'accepted') {
      for (const effect of attempt.result.effects) {
        if (effect.kind === 'publicationReceived') this.receivedBy.add(effect.processId);
      }
      return this.#accept(attempt, keys[0]?.module ?? '');
    }
    const { code } = attempt.error;
    if (isHaltRefusal(attempt.error)) {
      this.#failed.set(this.#steps.workOf(instanceId)?.origin.processId ?? '', attempt.error);
      return null;
    }
    return code === 'SUTRA.INBOUND.NOT_CORRELATED' || code === 'SUTRA.CORE.INSTANCE_ENDED' ? null : attempt;
  }

  #toStart(start: StartTarget, waits: readonly AliasTarget[]): Obstacle | null {
    const { tenant, module, processId, stimulus } = start;
    if (this.receivedBy.has(processId) || this.#failed.has(processId)) return null;
    if (!this.#plan.message.mayStart.includes(processId)) return null;
    const holder = stimulus.startKey && this.#steps.uniqueHolder({ tenant, module, ...stimulus.startKey });
    if (typeof holder === 'string') {
      // The holder may have started, or ended, after the aliases of the waits were read.
      if (this.#steps.workOf(holder)?.hasEnded === true) return { kind: 'busy' };
      const ofModule = waits.find(({ keys }) => keys[0]?.module === module);
      return ofModule === undefined ? null : this.#toWaits(ofModule, holder);
    }
    const isOwed = ({ mayStart, receivedBy }: MessageGroup): boolean =>
      mayStart.includes(processId) && !receivedBy.includes(processId);
    if (this.#older.some(isOwed)) return null;
    const attempt = this.#steps.attempt(start, this.#turn);
    if (attempt.kind !== 'accepted') return attempt;
    this.receivedBy.add(processId);
    return this.#accept(attempt, module);
  }

  #accept(attempt: AcceptedAttempt, module: string): null {
    this.attempts.push(attempt);
    if (!this.firstInModule.has(module)) this.firstInModule.set(module, attempt.work.origin.id);
    return null;
  }
}
