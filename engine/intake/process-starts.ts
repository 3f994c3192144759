/**
 * Starts instances without a channel's message: by process id, by conditions, by a start timer or by a signal. It also delivers
 * signals to waiting instances. Source: BPMN 2.0.2 §13.2.
 */
import { createHash } from 'node:crypto';
import { databaseNowMs } from '../../base/database-time.ts';
import type { TraceContext } from '../../base/http/trace-context.ts';
import { newId } from '../../base/new-id.ts';
import { parseWithValues } from '../../definitions/data/values/value-codec.ts';
import { ownProperty, type Context, type Value } from '../../definitions/data/values/value.ts';
import { TurnBudget, type CostLimits } from '../../definitions/feel.ts';
import { isHaltRefusal } from '../core/halt.ts';
import type { Secrets } from '../core/secrets/mark-types.ts';
import type { Position } from '../core/state/position.ts';
import type { AliasValue } from '../core/state/snapshot.ts';
import type { Stimulus } from '../core/state/stimulus.ts';
import type { ConditionalStart, ProcessAddress } from '../deployments/start-points.ts';
import { isStillRunning, type TimerStart } from '../deployments/timers/timer-starts.ts';
import type { StatementRunner } from '../ports/statement-runner.ts';
import type { DeadLetterKind } from '../store/dead-letters.ts';
import { isOwnRepeat } from '../store/instances/submissions.ts';
import type { DueSignal } from '../store/triggers/signals.ts';
import { noteSkippedStart } from '../store/triggers/skipped-starts.ts';
import { startTimeKey, type DueStartTimer } from '../store/triggers/start-timers.ts';
import { isPermanentRefusal } from '../turns/dead-letter.ts';
import type { KeyContents } from '../turns/key-contents.ts';
import type { SettledSignal, SettledTurn, SignalPort, SkippedStart, StartTimerPort } from '../turns/ports.ts';
import { busyError, instanceTarget, settledTurn } from '../turns/turn-answers.ts';
import { previewOf, type TurnPreview } from '../turns/turn-preview.ts';
import {
  turnFor,
  type StartTarget,
  type SubmitTurn,
  type Target,
  type TurnAnswer,
  type TurnRequest,
} from '../turns/turn.ts';
import { causedByTime } from './caused-starts.ts';
import { commandCause, type Actor } from './command-cause.ts';

/** These refusals mean that the instance no longer waits for the signal. */
const notWaitingCodes: ReadonlySet<string> = new Set([
  'SUTRA.CORE.SIGNAL_UNHEARD',
  'SUTRA.CORE.INSTANCE_ENDED',
  'SUTRA.INBOUND.NOT_CORRELATED',
]);

export interface StartedProcess {
  readonly instanceId: string;
  /** Another call has used the idempotency key, and `instanceId` is the instance that was started then. */
  readonly isDuplicate: boolean;
}

export interface ImportRequest {
  readonly variables: Context;
  readonly position: Position;
  /** The idempotency key of the import within its process. If it is null, a repeated request starts another instance. */
  readonly importId: string | null;
  readonly isDry: boolean;
}

export interface StartedByConditions {
  readonly started: readonly StartedByCondition[];
  /** The conditions that could not be evaluated. Their processes were not started. */
  readonly failed: readonly FailedCondition[];
  readonly isDuplicate: boolean;
}

export interface StartedByCondition extends ProcessAddress {
  readonly instanceId: string;
  readonly startEventId: string;
}

export interface FailedCondition extends ProcessAddress {
  readonly startEventId: string;
  readonly message: string;
}

export interface Requester {
  readonly actor: Actor;
  readonly trace: TraceContext | null;
  readonly submissionId?: string | undefined;
}

type StartStimulus = Extract<Stimulus, { readonly kind: 'start' }>;

export interface ProcessStartsOptions {
  readonly submit: SubmitTurn;
  readonly database: StatementRunner;
  readonly settings: { readonly feel: CostLimits };
  readonly contents: KeyContents;
  readonly letters: { hasRoom(tenant: string, kind: DeadLetterKind): Promise<boolean> };
}

export class ProcessStarts implements StartTimerPort, SignalPort {
  readonly #submit: SubmitTurn;
  readonly #database: StatementRunner;
  readonly #costLimits: CostLimits;
  readonly #contents: KeyContents;
  readonly #letters: ProcessStartsOptions['letters'];

  constructor({ submit, database, settings, contents, letters }: ProcessStartsOptions) {
    this.#letters = letters;
    this.#contents = contents;
    this.#database = database;
    this.#submit = submit;
    this.#costLimits = settings.feel;
  }

  /** @throws EngineError SUTRA.INBOUND.ALIAS_TAKEN and other refusals; nothing is kept then. */
  async startProcess(
    process: ProcessAddress,
    variables: Context,
    idempotencyKey: string | null,
    { actor, trace, submissionId }: Requester = { actor: null, trace: null },
    position?: Position,
  ): Promise<StartedProcess> {
    const { tenant, module, processId } = process;
    // The route's path stands in for the channel. No channel can have that name, so the key collides with no message's.
    const channel = `/sutra/processes/${processId}/start`;
    const dedup = idempotencyKey === null ? null : { tenant, module, channel, dedupKey: idempotencyKey };
    const stimulus = startOf(null, { variables, ...(trace && { trace }), ...(position && { position }) });
    const label = position?.elementIds.toSorted().join(' ') ?? null;
    const content =
      dedup === null
        ? undefined
        : this.#contents.ofStart([process], { key: dedup.dedupKey, value: variables, label, submissionId });
    const answer = await this.#start(
      [startTarget(process, stimulus)],
      { dedup, content, submissionId },
      actor,
    );
    if (answer.kind === 'duplicate') {
      const isOwn = await isOwnRepeat(this.#database, { dedup, submissionId });
      return { instanceId: answer.instanceId, isDuplicate: !isOwn };
    }
    const [first] = answer.instances;
    if (first === undefined) throw new Error('a start was applied to no instance');
    return { instanceId: first.instanceId, isDuplicate: false };
  }

  /**
   * Starts an instance at a position. A repeated `importId` is recognised during the inbox's retention, and while the instance
   * runs.
   * @throws EngineError SUTRA.CORE.POSITION_INVALID and other refusals
   */
  async importInstance(
    process: ProcessAddress,
    { variables, position, importId, isDry }: ImportRequest,
    { actor, trace }: Requester,
  ): Promise<StartedProcess | { readonly preview: TurnPreview }> {
    const { tenant, module, processId } = process;
    const name = `import:${processId}`;
    // The id is hashed, because it may be a business key that names a person.
    const value = importId === null ? null : createHash('sha256').update(importId).digest('base64url');
    const keyed = value === null ? null : { startKey: { name, value } };
    const target = startTarget(
      process,
      startOf(null, { variables, position, ...keyed, ...(trace && { trace }) }),
    );
    const answer = await this.#submit({
      ...turnFor(target),
      ...(value !== null && {
        shardKey: value,
        dedup: { tenant, module, channel: `/${name}`, dedupKey: value },
      }),
      ...(isDry ? { isDry } : { cause: commandCause({ command: 'start', reason: null }, actor) }),
    });
    if (answer.kind === 'previewed') return { preview: previewOf(answer.turn) };
    if (answer.kind === 'refused' && answer.error.attributes['alias'] === name)
      return { instanceId: String(answer.error.attributes['instanceId']), isDuplicate: true };
    const started = startedOrThrow(answer);
    if (started.kind === 'applied') return { instanceId: target.instanceId, isDuplicate: false };
    return { instanceId: started.instanceId, isDuplicate: true };
  }

  /** Starts an instance for each condition that holds over `variables`, all in one commit. */
  async startByConditions(
    tenant: string,
    starts: readonly ConditionalStart[],
    variables: Context,
    idempotencyKey: string | null,
    trace: TraceContext | null = null,
    submissionId?: string,
  ): Promise<StartedByConditions> {
    const failed: FailedCondition[] = [];
    const nowMs = databaseNowMs();
    const holding = starts.filter((start) => {
      const result = judge(start, variables, new TurnBudget(nowMs, this.#costLimits));
      if (typeof result === 'boolean') return result;
      const { condition: _condition, trigger: _trigger, ...named } = start;
      failed.push({ ...named, message: result.message });
      return false;
    });
    if (holding.length === 0) return { started: [], failed, isDuplicate: false };
    const targets = holding.map((start) =>
      startTarget(
        start,
        startOf(start.startEventId, { trigger: start.trigger, variables, ...(trace && { trace }) }),
      ),
    );
    const dedup =
      idempotencyKey === null
        ? null
        : { tenant, module: '', channel: '/sutra/conditions', dedupKey: idempotencyKey };
    const content =
      dedup === null
        ? undefined
        : this.#contents.ofStart(starts, {
            key: dedup.dedupKey,
            value: variables,
            label: null,
            submissionId,
          });
    const answer = await this.#start(targets, { dedup, content });
    if (answer.kind === 'duplicate') return { started: [], failed: [], isDuplicate: true };
    const started = holding.map(({ condition: _condition, trigger: _trigger, ...named }, index) => ({
      ...named,
      instanceId: targets[index]?.instanceId ?? '',
    }));
    return { started, failed, isDuplicate: false };
  }

  async fireStartTimer(timer: DueStartTimer): Promise<SettledTurn | SkippedStart> {
    const target = startTarget(timer, startOf(timer.startEventId, { trigger: timer.trigger }));
    // A past date fires again if Camunda's API restarts its timer, so its key must not stop it.
    const dedup = timer.dueAtMs > timer.begunAtMs ? startTimeKey(timer, timer.dueAtMs) : null;
    const answer = await this.#submitTrigger({ ...turnFor(target, { kind: 'startTimer', ...timer }), dedup });
    if (answer.kind !== 'refused' || !isStillRunning(answer.error)) return settledTurn(answer);
    const runningInstanceId = String(answer.error.attributes['instanceId']);
    // The count only informs, so it is not part of the turn's commit. A kill here makes it one too low.
    await noteSkippedStart(this.#database, timer, runningInstanceId);
    return { runningInstanceId };
  }

  /**
   * Starts an instance as the timer would, and leaves the timer's times alone.
   * @param time the time for which it runs. Its key takes the place of the caller's.
   * @throws EngineError of the refusal
   */
  async runTimerStart(
    start: TimerStart,
    idempotencyKey: string | null,
    { actor, trace }: Requester,
    time?: { readonly atMs: number; readonly hasStableId: boolean; readonly variables: Context },
  ): Promise<StartedProcess> {
    const { tenant, module, processId, elementId, trigger } = start;
    const channel = `/admin/timer-starts/${processId}/${elementId}`;
    const ownKey = idempotencyKey === null ? null : { tenant, module, channel, dedupKey: idempotencyKey };
    const dedup =
      time === undefined ? ownKey : startTimeKey({ startEventId: elementId, ...start }, time.atMs);
    const variables = time?.variables ?? {};
    const plain = startTarget(start, startOf(elementId, { trigger, variables, ...(trace && { trace }) }));
    const target = time?.hasStableId === true ? causedByTime(plain, time.atMs) : plain;
    const answer = await this.#start([target], { dedup }, actor);
    const isDuplicate = answer.kind === 'duplicate';
    return { instanceId: isDuplicate ? answer.instanceId : target.instanceId, isDuplicate };
  }

  async deliverSignal(signal: DueSignal): Promise<SettledSignal> {
    const { id, name, payload, secrets, tenant, target } = signal;
    const answer = await this.#submitTrigger({
      // The signals of one instance share a shard key, so they arrive in the order of their throws.
      shardKey: target.kind === 'instance' ? target.instanceId : String(id),
      dedup: null,
      settles: {
        kind: 'signal',
        id,
        start: target.kind === 'start' ? { ...target, tenant, name, payload, secrets } : null,
      },
      targets: [signalTarget(signal)],
      isBroadcast: false,
    });
    if (answer.kind === 'refused' && target.kind === 'instance') {
      if (isHaltRefusal(answer.error)) return 'held';
      if (notWaitingCodes.has(answer.error.code)) return 'dropped';
    }
    return settledTurn(answer);
  }

  /** A start that is refused permanently is tried once more to give it up, but only if there is room for its dead letter. */
  async #submitTrigger(request: TurnRequest): Promise<TurnAnswer> {
    const { settles } = request;
    const answer = await this.#submit(request);
    if (answer.kind !== 'refused' || (settles?.kind !== 'startTimer' && settles?.kind !== 'signal'))
      return answer;
    const [start, kind] =
      settles.kind === 'signal' ? [settles.start, 'signal' as const] : [settles, 'timer' as const];
    if (start === null || !isPermanentRefusal(answer.error) || isStillRunning(answer.error)) return answer;
    if (!(await this.#letters.hasRoom(start.tenant, kind))) return answer;
    return this.#submit({ ...request, settles: { ...settles, mayGiveUp: true } });
  }

  /** @throws EngineError of the refusal. */
  async #start(
    targets: readonly StartTarget[],
    { dedup, content, submissionId }: Pick<TurnRequest, 'dedup' | 'content' | 'submissionId'>,
    actor: Actor = null,
  ): Promise<Extract<TurnAnswer, { kind: 'applied' | 'duplicate' }>> {
    const answer = await this.#submit({
      shardKey: dedup?.dedupKey ?? targets[0]?.instanceId ?? '',
      dedup,
      content,
      submissionId,
      settles: null,
      targets,
      isBroadcast: targets.length > 1,
      ...(actor === null ? null : { cause: commandCause({ command: 'start', reason: null }, actor) }),
    });
    return startedOrThrow(answer);
  }
}

function startedOrThrow(answer: TurnAnswer): Extract<TurnAnswer, { kind: 'applied' | 'duplicate' }> {
  if (answer.kind === 'applied' || answer.kind === 'duplicate') return answer;
  if (answer.kind === 'refused') throw answer.error;
  if (answer.kind === 'busy') throw busyError('');
  throw new Error(`a start was answered ${answer.kind}`);
}

/** Null counts as false, as it does at a sequence flow. */
function judge({ condition }: ConditionalStart, variables: Context, budget: TurnBudget): boolean | Error {
  try {
    const value = condition.evaluate((name) => ownProperty(variables, name), budget);
    if (value === null || typeof value === 'boolean') return value ?? false;
    return new Error(`the condition \`${condition.text}\` gives neither true nor false`);
  } catch (cause) {
    return cause instanceof Error ? cause : new Error('the condition cannot be evaluated', { cause });
  }
}

/** Builds the stimulus that starts an instance. `startEventId` is null if the caller names no start event. */
export function startOf(
  startEventId: string | null,
  {
    variables = {},
    ...more
  }: {
    readonly trigger?: number;
    readonly signal?: Value;
    readonly signalSecrets?: Secrets;
    readonly variables?: Context;
    readonly trace?: TraceContext;
    readonly position?: Position;
    readonly startKey?: AliasValue;
  },
): StartStimulus {
  return { kind: 'start', startEventId, message: null, variables, replyTo: null, ...more };
}

export function startTarget(
  { tenant, module, deploymentId, processId }: ProcessAddress,
  stimulus: StartStimulus,
): StartTarget {
  return { kind: 'start', instanceId: newId(), tenant, module, deploymentId, processId, stimulus };
}

function signalTarget({ target, tenant, name, payload, secrets, trace }: DueSignal): Target {
  const value = parseWithValues(payload) as Value;
  const traced = trace && { trace };
  if (target.kind === 'instance') {
    const marked = secrets && { secrets };
    return instanceTarget(target.instanceId, { kind: 'signal', name, payload: value, ...marked, ...traced });
  }
  const { startEventId, trigger } = target;
  const given = { trigger, signal: value, ...(secrets && { signalSecrets: secrets }), ...traced };
  return startTarget({ tenant, ...target }, startOf(startEventId, given));
}
