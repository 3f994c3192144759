/**
 * Keeps an account of each call by its idempotency key: where an operator has seen it wait, what its workers have told the engine,
 * and what people have decided about it. The effects themselves are in the ledger.
 */
import { getOrAdd } from '../../../../../base/get-or-add.ts';
import { allSteps, type PlacedStep, type Plan } from '../plan.ts';
import { firstIdOf, planOfVersion } from '../versions.ts';
import type { Attempt, Report, View } from '../world.ts';
import { effectOf, guardOf, OUTCOME_UNKNOWN, type Guard } from './guards.ts';

export interface Call {
  readonly key: string;
  readonly channel: string;
  /** An undo step has no place in the plan. */
  readonly placed: PlacedStep | undefined;
  readonly guard: Guard;
  /** The scopes around the call that can be held, outermost first, without the instance itself. */
  scopes: readonly Scope[];
  /** These are numbers of events. The flow has left the call once no token waits for its key. */
  sentAt: number;
  leftAt: number | null;
  /** The code of the error that the call threw when it was left. */
  thrownCode: string | null;
  /** These attempts have begun, and the engine has not been told that they had no effect. */
  readonly openAttempts: Set<object>;
  isExtended: boolean;
  hasFailed: boolean;
  /** The engine has accepted this outcome. It is late if the flow had left the call. */
  outcome: { readonly isDone: boolean; readonly isLate: boolean; readonly mark: string | null } | null;
  /** An operator has let the call go, or has had it undone. */
  decision: 'let-go' | 'undo' | null;
  /** An operator has retried the call under `effect: once`, which says that it had no effect, although it may have had one. */
  isWaived?: boolean;
  /** The call has failed on its result. With `passed`, a deadline has then taken the flow past it. */
  stop?: 'failed' | 'passed';
  /** The last event with a report or a decision about the call. */
  touchedAt: number;
}

type Scope = View['scopes'][number];

const REPAIRS = ['retried', 'moved', 'cancelled', 'cancelling'];

const hasFailedAt = ({ tokens }: View, id: string): boolean =>
  tokens.some(({ elementId, state }) => elementId === id && state === 'failed');

export class CallAccounts {
  readonly #plan: Plan;
  readonly #steps: ReadonlyMap<string, PlacedStep>;
  readonly #guards = new Map<string, Guard>();
  readonly #calls = new Map<string, Call>();
  /** The number of the event that is being played, or that has just been. */
  #now = 1;
  #entryCount = 0;

  constructor(plan: Plan) {
    this.#plan = plan;
    this.#steps = new Map(allSteps(planOfVersion(plan, '2').steps).map((each) => [each.step.id, each]));
    for (const placed of allSteps(plan.steps)) this.#steps.set(placed.step.id, placed);
  }

  get all(): Call[] {
    return [...this.#calls.values()];
  }

  /** The number of the last event that has been seen. */
  get seenAt(): number {
    return this.#now - 1;
  }

  /** Whether each call that has begun has succeeded with its first attempt, before any interruption. */
  get isGoodDay(): boolean {
    return this.all.every(
      ({ openAttempts, outcome, hasFailed }) =>
        !hasFailed &&
        (openAttempts.size === 0 || (openAttempts.size === 1 && outcome?.isDone && !outcome.isLate)),
    );
  }

  get(key: string): Call | undefined {
    return this.#calls.get(key);
  }

  /** Whether a step may send its request while its flow is held. */
  isHarmless(id: string): boolean {
    const placed = this.#steps.get(id);
    return placed?.step.kind === 'call' && effectOf(this.#plan, placed) === 'harmless' && !this.#guardOf(id);
  }

  /** @param attempt a worker's attempt, or a request that a service has accepted */
  began(attempt: Pick<Attempt, 'channel' | 'idempotencyKey'>): void {
    if (attempt.channel !== 'job')
      this.#account(attempt.idempotencyKey, attempt.channel).openAttempts.add(attempt);
  }

  extended({ idempotencyKey }: Attempt): void {
    Object.assign(this.get(idempotencyKey) ?? {}, { isExtended: true });
  }

  /** The engine has accepted this report. */
  reported(attempt: Attempt, report: Report): void {
    const call = this.get(attempt.idempotencyKey);
    if (call === undefined) return;
    call.touchedAt = this.#now;
    call.hasFailed ||= report.kind !== 'complete';
    const isPutBack = report.kind === 'unlock' && (report.delayMs ?? report.isTransferBroken) !== undefined;
    if (isPutBack || (report.kind === 'failure' && report.outcome === 'failed'))
      call.openAttempts.delete(attempt);
    if (report.kind === 'bpmn-error') this.answered(call.key, false, null);
    if (report.kind === 'complete' && report.flaw === undefined)
      this.answered(call.key, !(report.result.risk > 80), report.completionId);
  }

  /** A worker, a service or an operator has given the call its outcome. */
  answered(key: string, isDone: boolean, mark: string | null): void {
    const call = this.get(key);
    if (call === undefined) return;
    call.outcome = { isDone, isLate: call.leftAt !== null, mark };
    call.touchedAt = this.#now;
  }

  /** Without a decision, the operator has only given the call's task more attempts. */
  decided(key: string, decision: Call['decision'] = null): void {
    const call = this.get(key);
    if (call === undefined) return;
    call.decision ??= decision;
    call.touchedAt = this.#now;
  }

  /** Call this after each event. Returns the calls that have been sent again under their keys. */
  saw(view: View): Call[] {
    const entries = view.history.slice(this.#entryCount);
    const waiting = new Set<Call>();
    const repeated = [];
    for (const { kind, idempotencyKey: key, requestChannel, tokenId } of view.waits) {
      if (kind !== 'call') continue;
      const call = this.#account(key, requestChannel);
      waiting.add(call);
      if (call.leftAt !== null) {
        repeated.push(call);
        Object.assign(call, {
          sentAt: this.#now,
          leftAt: null,
          thrownCode: null,
          outcome: null,
          decision: null,
        });
      }
      if (call.sentAt === this.#now) call.scopes = scopesAround(view, tokenId, this.#steps);
    }
    for (const call of this.#calls.values()) {
      if (call.stop === 'failed' && !hasFailedAt(view, call.channel)) {
        const isRepaired = entries.some(({ event }) => REPAIRS.includes(event));
        Object.assign(call, isRepaired ? { stop: undefined } : { stop: 'passed', leftAt: this.#now });
      }
      if (call.leftAt !== null || waiting.has(call)) continue;
      const hasFailed = entries.some(
        ({ event, elementId }) => event === 'failed' && elementId === call.channel,
      );
      if (hasFailed && call.outcome?.isDone) call.stop = 'failed';
      const thrown = entries.filter(
        (each) => each.event === 'errorThrown' && each.elementId === call.channel,
      );
      const codes = thrown.map(({ detail }) => detail.code);
      // The history does not say which run of a loop has thrown which error.
      const code = codes.includes(OUTCOME_UNKNOWN) ? OUTCOME_UNKNOWN : (codes[0] ?? null);
      Object.assign(call, { leftAt: this.#now, thrownCode: call.outcome === null ? code : null });
    }
    this.#entryCount = view.history.length;
    this.#now += 1;
    return repeated;
  }

  #account(key: string, channel: string): Call {
    return getOrAdd(this.#calls, key, () => ({
      key,
      channel,
      placed: this.#steps.get(channel),
      guard: this.#guardOf(channel),
      scopes: [],
      sentAt: this.#now,
      leftAt: null,
      thrownCode: null,
      openAttempts: new Set(),
      isExtended: false,
      hasFailed: false,
      outcome: null,
      decision: null,
      touchedAt: 0,
    }));
  }

  #guardOf(id: string): Guard {
    const placed = this.#steps.get(id);
    return getOrAdd(this.#guards, id, () => (placed === undefined ? 'perhaps' : guardOf(this.#plan, placed)));
  }

  /** Lists the scopes around a token that can be held. */
  scopesAround(view: View, tokenId: number): Scope[] {
    return scopesAround(view, tokenId, this.#steps);
  }
}

/** An iteration of a loop can be held, and so can a called process without `inputs`. */
function scopesAround(
  { tokens, scopes }: View,
  tokenId: number,
  steps: ReadonlyMap<string, PlacedStep>,
): Scope[] {
  const scopeOf = (id: number | null) => scopes.find((each) => each.id === id);
  const around = [];
  for (
    let scope = scopeOf(tokens.find(({ id }) => id === tokenId).scopeId);
    scope;
    scope = scopeOf(scope.parentId)
  ) {
    const { kind, hasInputs, next } = steps.get(firstIdOf(scope.elementId))?.step ?? {};
    const isOwnProcess = scope.called !== null && kind === 'child' && (!hasInputs || next !== undefined);
    if (scope.index !== null || isOwnProcess) around.unshift(scope);
  }
  return around;
}
