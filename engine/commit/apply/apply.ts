/**
 * Applies the turns of a batch to the instances that the batch has locked. It is pure: its input was read earlier, and its
 * results are written later.
 *
 * - The turns of one instance are applied in queue order, each to the snapshot that the previous one left.
 * - A refused turn leaves its instances as the previous turn left them.
 * - Missing rows (an instance to lock, a unique value to look up, parts, records) are listed in `needs`. The caller
 *   reads them and applies the whole batch again.
 * - A dry run sees the results of earlier turns, and changes nothing itself.
 * - A turn of a sequence is applied only after all those before it, in this batch. Otherwise it is `busy`.
 */
import { databaseNowMs } from '../../../base/database-time.ts';
import { EngineError } from '../../../base/engine-error.ts';
import type { Steps } from '../../../base/steps.ts';
import { aliasKeyText, TIMER_ALIAS } from '../../core/data/aliases.ts';
import type { ProcessOf } from '../../core/secrets/snapshot-marks.ts';
import { deadJoins } from '../../core/semantics/dead-joins.ts';
import { calledIn } from '../../core/state/called-instance.ts';
import type { AdvanceResult, AliasEffect, Effect } from '../../core/state/effect.ts';
import type { Snapshot } from '../../core/state/snapshot.ts';
import type { Stimulus } from '../../core/state/stimulus.ts';
import { isHold } from '../../deployments/hold/holds.ts';
import { stillRunning } from '../../deployments/timers/timer-starts.ts';
import { MAX_ALIAS_HOLDERS, type AliasKey } from '../../store/instances/aliases.ts';
import type { RecordWrite } from '../../store/instances/data-records.ts';
import type { InboxKey } from '../../store/instances/inbox.ts';
import type { LockedInstance } from '../../store/instances/instances.ts';
import type { TableRefusal } from '../../store/tables/table-records.ts';
import type { PartChoice, PartsRead } from '../../turns/instance-parts.ts';
import { InstanceWork, type DatedOrigin } from '../../turns/instance-work.ts';
import { isRequest, refusingNotesOf, requestNoteOf, takenByRequest } from '../../turns/request-note.ts';
import { busyError } from '../../turns/turn-answers.ts';
import type { AliasTarget, InstanceTarget, StartTarget } from '../../turns/turn.ts';
import { BatchSize, tooManyHolders } from '../batch-size.ts';
import type { BufferState } from '../read/buffer-state.ts';
import { BufferedTurns, isLate, queuedBy, type BufferWrites } from './buffered-turns.ts';
import { ChannelPlaces } from './channel-places.ts';
import { followsMessageInTransit, type TransitState } from './in-transit.ts';
import { aliasText, inboxText } from './key-texts.ts';
import { secretsLostBy } from './lost-secrets.ts';
import { MissingRows } from './missing-rows.ts';
import { withReachedEnds } from './reached-ends.ts';
import {
  notCorrelated,
  type AcceptedAttempt,
  type AppliedTurn,
  type Attempt,
  type ReadyTurn,
  type TurnSteps,
} from './ready-turn.ts';
import { RecordView, type ReadRecord } from './record-view.ts';
import { RepeatedKeys, type KnownDigests } from './repeated-keys.ts';
import { sourceOfStart } from './start-source.ts';
import { echoedKeyOf, partOfStimulus } from './turn-parts.ts';
import { WorkAdvance, type AdvanceState } from './work-advance.ts';

export interface LockedState extends AdvanceState, KnownDigests, TransitState {
  readonly instances: ReadonlyMap<string, LockedInstance>;
  /** This holds the snapshot of each locked instance. */
  readonly snapshots: ReadonlyMap<string, Snapshot>;
  /** This holds the parts that were read of each locked instance, if any were. */
  readonly parts: ReadonlyMap<string, PartsRead>;
  /** Maps the stable keys that callbacks echo to the parts that they concern. */
  readonly partsOfKeys: ReadonlyMap<string, PartChoice>;
  /** These instances exist, but another commit has locked them. */
  readonly lockedElsewhere: ReadonlySet<string>;
  /** Maps the `aliasText` of each alias value to the instances that hold it. */
  readonly aliasHolders: ReadonlyMap<string, readonly string[]>;
  /** This maps the `aliasText` of a unique value to its holder, or to null if it was looked up and is free. */
  readonly uniqueHolders: ReadonlyMap<string, string | null>;
  /** Earlier commits have recorded these dedup keys, which are written as `inboxText`. */
  readonly recordedKeys: ReadonlyMap<string, string>;
  /** This holds the records that were read from data stores, by their `recordText`. */
  readonly records: ReadonlyMap<string, ReadRecord>;
  /** Tables of packages have given these refusals in earlier tries of this batch. */
  readonly tableRefusals: readonly TableRefusal[];
  /** This is null if no turn of the batch concerns the message buffer. */
  readonly buffer: BufferState | null;
  /** This counts the live instances of each limited channel by `aliasText`. It is null if no turn starts an instance on one. */
  readonly takenPlaces: ReadonlyMap<string, number> | null;
}

export interface Applied {
  readonly answers: ReadonlyMap<number, AppliedTurn>;
  readonly works: ReadonlyMap<string, InstanceWork>;
  readonly recordWrites: readonly RecordWrite[];
  readonly buffer: BufferWrites | null;
  readonly needs: MissingRows;
  /** The indexes of the turns that needed missing rows. If several need the same row, only the first is listed. */
  readonly lacking: ReadonlySet<number>;
}

/** It can pause between turns, so that a batch of slow ones does not keep the replica from answering. @throws BatchTooLarge */
export function* applyTurns(turns: readonly ReadyTurn[], state: LockedState): Steps<Applied> {
  const pass = new ApplyPass(state, new BatchSize(turns.length));
  const answers = new Map<number, AppliedTurn>();
  const lacking = new Set<number>();
  const nextIndexes = new Map<string, number>();
  for (const turn of turns) {
    if (answers.size > 0) yield;
    const { sequence } = turn;
    const needCount = pass.needs.count;
    const isNext = sequence === undefined || sequence.index === (nextIndexes.get(sequence.id) ?? 0);
    const answer: AppliedTurn = isNext ? pass.apply(turn) : { kind: 'busy' };
    answers.set(turn.index, answer);
    if (pass.needs.count > needCount) lacking.add(turn.index);
    // The batch is applied again after a turn that lacks rows, so the next turns may already report their own missing rows.
    const goesOn = answer.kind === 'busy' ? lacking.has(turn.index) : answer.kind !== 'refused';
    if (sequence !== undefined && goesOn) nextIndexes.set(sequence.id, sequence.index + 1);
  }
  const { works, records, buffer, needs } = pass;
  return { answers, works, recordWrites: records.writes(), buffer, needs, lacking };
}

const NO_ALIASES: ReadonlySet<string> = new Set();

class ApplyPass implements TurnSteps {
  readonly works = new Map<string, InstanceWork>();
  readonly needs = new MissingRows();
  readonly records: RecordView;
  readonly buffer: BufferedTurns | null;
  readonly #state: LockedState;
  readonly #advance: WorkAdvance;
  readonly #keysTaken = new Map<string, string>();
  readonly #uniqueTaken = new Map<string, string>();
  readonly #processOf: ProcessOf = (deploymentId, id) => this.#state.calls.get(deploymentId, id);
  readonly #size: BatchSize;
  readonly #repeated: RepeatedKeys;
  readonly #places: ChannelPlaces | null;

  constructor(state: LockedState, size: BatchSize) {
    this.#size = size;
    this.#places = state.takenPlaces && new ChannelPlaces(state.takenPlaces);
    this.#state = state;
    this.#repeated = new RepeatedKeys(state);
    this.records = new RecordView(state.records, state.tableRefusals);
    this.#advance = new WorkAdvance(state, this.records, this.needs);
    this.buffer = state.buffer && new BufferedTurns(this, state.buffer, this.needs);
  }

  apply(turn: ReadyTurn): AppliedTurn {
    this.records.drop();
    this.#places?.drop();
    const note = isRequest(turn) ? requestNoteOf(turn.dedup) : null;
    for (const refusing of note === null ? refusingNotesOf(turn) : []) {
      const requestedId = this.recordedFor(refusing);
      if (requestedId !== undefined) return { kind: 'refused', error: takenByRequest(requestedId) };
    }
    const plan = turn.buffer ?? (turn.mail && this.#state.buffer?.mailPlans.get(turn.mail.id));
    const answer =
      plan && this.buffer ? this.buffer.apply({ ...turn, buffer: plan }, plan) : this.#withoutPlan(turn);
    const [startedId] = answer.kind === 'applied' ? answer.instanceIds : [];
    if (note !== null && startedId !== undefined) this.record(note, startedId);
    // A buffered message that nobody takes stays in the buffer.
    if (answer.kind !== 'refused' || (turn.buffer?.position ?? null) !== null) return answer;
    const key = turn.targets.find((target) => target.kind === 'alias')?.keys[0];
    return key === undefined
      ? answer
      : { kind: 'refused', error: this.#state.holds.orHold(answer.error, key) };
  }

  /** A message that seems late may repeat one in the mailbox, whose key is not in the inbox yet. */
  #withoutPlan(turn: ReadyTurn): AppliedTurn {
    const answer = this.compare(turn, this.route(turn));
    const mayRepeat = answer.kind === 'refused' && isLate(answer.error) && turn.dedup !== null;
    return mayRepeat ? this.#readPlan(turn) : answer;
  }

  /** The batch is applied again, and the turn then has a plan for the buffer. */
  #readPlan({ mail }: ReadyTurn): AppliedTurn {
    if (mail === undefined) throw new Error('a message without an envelope has met a mailbox');
    this.needs.mailPlans.add(mail.plan());
    return { kind: 'busy' };
  }

  compare(turn: ReadyTurn, answer: AppliedTurn): AppliedTurn {
    return this.#repeated.check(turn, answer);
  }

  recordedFor(key: InboxKey): string | undefined {
    const text = inboxText(key);
    return this.#state.recordedKeys.get(text) ?? this.#keysTaken.get(text);
  }

  record(key: InboxKey, instanceId: string): void {
    this.#keysTaken.set(inboxText(key), instanceId);
  }

  holdersOf(key: AliasKey): readonly string[] {
    const holders = this.#state.aliasHolders.get(aliasText(key)) ?? [];
    const sortIdOf = (id: string): string => this.#state.instances.get(id)?.sortId ?? id;
    return holders.toSorted((one, other) => (sortIdOf(one) < sortIdOf(other) ? -1 : 1));
  }

  uniqueHolder(key: AliasKey): string | null {
    const text = aliasText(key);
    const known = this.#state.uniqueHolders.get(text);
    if (known === undefined) this.needs.uniqueKeys.set(text, key);
    return this.#uniqueTaken.get(text) ?? known ?? null;
  }

  workOf(instanceId: string): InstanceWork | null {
    const work = this.#workOf(instanceId);
    return work === 'busy' ? null : work;
  }

  route(turn: ReadyTurn): AppliedTurn {
    const dedupText = turn.dedup === null ? null : inboxText(turn.dedup);
    if (dedupText !== null) {
      const earlier = this.#state.recordedKeys.get(dedupText) ?? this.#keysTaken.get(dedupText);
      if (earlier !== undefined) return { kind: 'duplicate', instanceId: earlier };
      const buffered = isRequest(turn) ? this.buffer?.duplicateOf(dedupText) : null;
      if (buffered) return buffered;
    }
    if (turn.isDry) return this.#preview(turn);
    if (turn.settlesOnly) return { kind: 'applied', instanceIds: [] };
    const answer = turn.isBroadcast ? this.#broadcast(turn) : this.#first(turn);
    const first = answer.kind === 'applied' ? answer.instanceIds[0] : undefined;
    if (dedupText !== null && first !== undefined) this.#keysTaken.set(dedupText, first);
    return answer;
  }

  /** Tries the turn's targets in order. If one is refused because no wait matches, the next is tried. */
  #first(turn: ReadyTurn): AppliedTurn {
    let refusal: EngineError | null = null;
    for (const target of turn.targets) {
      const answer = target.kind === 'alias' ? this.#toAlias(target, turn) : this.#toOne(target, turn);
      if (answer.kind !== 'refused') return answer;
      if (refusal === null || isLate(answer.error)) refusal = answer.error;
      if (answer.error.code !== 'SUTRA.INBOUND.NOT_CORRELATED') return answer;
    }
    return { kind: 'refused', error: refusal ?? notCorrelated() };
  }

  #broadcast(turn: ReadyTurn): AppliedTurn {
    const attempts: AcceptedAttempt[] = [];
    for (const target of turn.targets) {
      if (target.kind === 'alias') continue;
      const attempt = this.attempt(target, turn);
      if (attempt.kind !== 'accepted') return attempt;
      attempts.push(attempt);
    }
    return this.commit(attempts, turn);
  }

  #preview(turn: ReadyTurn): AppliedTurn {
    const [target] = turn.targets;
    if (target === undefined || target.kind === 'alias') throw new Error('a dry turn is one of an instance');
    const attempt = this.attempt(target, turn);
    if (attempt.kind !== 'accepted') return attempt;
    const { work, result, choice } = attempt;
    const { snapshot: after, effects } = result;
    const process = this.#state.calls.get(after.deploymentId, after.processId);
    const before =
      target.kind === 'start'
        ? { ...after, scopes: [], tokens: [], waits: [], parts: [] }
        : work.snapshotWith(choice);
    if (before === null || process === null) throw new Error(`instance ${work.origin.id} was not read`);
    const { nowMs } = this.#state.time;
    return {
      kind: 'previewed',
      turn: { before, after, effects, nowMs, deadJoins: deadJoins(process, after) },
    };
  }

  #toOne(target: StartTarget | InstanceTarget, turn: ReadyTurn): AppliedTurn {
    const attempt = this.attempt(target, turn);
    if (attempt.kind === 'busy') return attempt;
    if (attempt.kind === 'accepted') return this.commit([attempt], turn);
    return attempt;
  }

  #toAlias(target: AliasTarget, turn: ReadyTurn): AppliedTurn {
    const ids = new Map<string, boolean>();
    for (const key of target.keys) {
      const holders = this.holdersOf(key);
      const isMultiAlias = target.multiNames.has(key.name);
      // Not all holders were read. The message must reach all holders or none, so it is refused.
      if (isMultiAlias && holders.length > MAX_ALIAS_HOLDERS)
        return { kind: 'refused', error: tooManyHolders(key.name) };
      for (const id of holders) ids.set(id, (ids.get(id) ?? true) && isMultiAlias);
    }
    const accepted: AcceptedAttempt[] = [];
    const early: AcceptedAttempt[] = [];
    let lateRefusal: EngineError | null = null;
    let isMulti = true;
    let refusal: EngineError | null = null;
    for (const [instanceId, isMultiAlias] of ids) {
      const toHolder = { kind: 'instance', instanceId, scope: null, stimulus: target.stimulus } as const;
      const attempt = this.attempt(toHolder, turn);
      if (attempt.kind === 'busy') return attempt;
      if (attempt.kind === 'refused') {
        // Nobody can tell whether a held instance waits for the message, so no other may take it.
        if (isHold(attempt.error)) return attempt;
        // A failed instance that waits is a better reason than "nobody waits".
        if (refusal === null || attempt.error.attributes['retryable'] === true) refusal = attempt.error;
        if (isLate(attempt.error)) lateRefusal = attempt.error;
      } else if (queuedBy(attempt)?.isEarly === true) early.push(attempt);
      else {
        accepted.push(attempt);
        isMulti &&= isMultiAlias;
      }
    }
    if (accepted.length === 0) {
      if (early.length === 0) return { kind: 'refused', error: lateRefusal ?? refusal ?? notCorrelated() };
      // Without an open wait, nothing tells which of several instances the message is for.
      const isClear = early.length === 1 && lateRefusal === null;
      return isClear ? this.commit(early, turn) : { kind: 'refused', error: notCorrelated() };
    }
    if (accepted.length > 1 && !isMulti) {
      return {
        kind: 'refused',
        error: new EngineError(
          'SUTRA.INBOUND.AMBIGUOUS',
          `${String(accepted.length)} waiting instances match the message on channel ${target.stimulus.channel}; the alias is not multi.`,
          {
            attributes: {
              instanceIds: accepted.slice(0, 10).map((attempt) => attempt.work.origin.id),
              retryable: false,
            },
          },
        ),
      };
    }
    return this.commit(accepted, turn);
  }

  attempt(target: StartTarget | InstanceTarget, turn: ReadyTurn): Attempt {
    const work = target.kind === 'start' ? this.#startWork(target) : this.#workOf(target.instanceId);
    if (work === 'busy') return { kind: 'busy' };
    const parts = turn.partId ?? this.#partsOf(target.stimulus);
    const scope = target.kind === 'instance' ? target.scope : null;
    if (work === null || (scope !== null && this.#isForeign(work, scope, parts))) {
      return { kind: 'refused', error: notCorrelated() };
    }
    if (target.kind === 'instance' && (target.atTurn ?? work.turn) !== work.turn)
      return { kind: 'refused', error: busyError(target.instanceId) };
    const stimulus = withEnvelope(target.stimulus, turn);
    if (followsMessageInTransit(this.#state, this.needs, work, stimulus, parts)) return { kind: 'busy' };
    let taken = NO_ALIASES;
    for (;;) {
      const advanced = this.#advance.run(work, stimulus, parts, taken);
      if (advanced.kind !== 'advanced') return advanced;
      const { result, choice } = advanced;
      const conflict = this.#uniqueConflict(work, result);
      if (conflict === null) {
        const error = target.kind === 'start' ? this.#takePlace(target, result.snapshot) : null;
        if (error) return { kind: 'refused', error };
        const obstacles = this.records.accept(work.origin.tenant, result.effects);
        if (obstacles.length > 0) return this.#advance.lack(obstacles);
        // The size is counted here and not in `commit`, because a turn may make many attempts before that.
        this.#size.addTurn(work.snapshot, result);
        return { kind: 'accepted', work, stimulus: target.stimulus, result, choice };
      }
      if (isRefusable(target.stimulus)) return this.#onConflict(target, conflict, turn);
      taken = new Set(taken).add(aliasKeyText(conflict.effect));
    }
  }

  /** Returns the refusal if the tenant or the channel has no room for the instance. */
  #takePlace({ refusal, limit }: StartTarget, { aliases }: Snapshot): EngineError | null {
    return refusal ?? (limit && this.#places?.take(limit, aliases.length === 0)) ?? null;
  }

  #partsOf(stimulus: Stimulus): PartChoice {
    const key = echoedKeyOf(stimulus);
    return key === null ? partOfStimulus(stimulus) : (this.#state.partsOfKeys.get(key) ?? null);
  }

  /** The sender's module must be the instance's, or that of a process that it has called. */
  #isForeign(
    work: InstanceWork,
    scope: { readonly tenant: string; readonly module: string },
    parts: PartChoice,
  ): boolean {
    const { tenant, module } = work.origin;
    if (tenant !== scope.tenant) return true;
    if (module === scope.module) return false;
    const snapshot = work.snapshotWith(parts);
    const called = snapshot === null ? [] : calledIn(snapshot);
    const { models, unreadable } = this.#state;
    return !called.some((id) => unreadable.has(id) || models.get(id)?.identity.module === scope.module);
  }

  /** Returns a unique alias value that the turn registers and another instance holds, or null. */
  #uniqueConflict(
    work: InstanceWork,
    result: Extract<AdvanceResult, { kind: 'advanced' }>,
  ): UniqueConflict | null {
    for (const effect of result.effects) {
      if (effect.kind !== 'aliasSet' || !effect.isUnique) continue;
      const holder = this.uniqueHolder(this.#uniqueKey(work, effect));
      if (holder !== null && holder !== work.origin.id) return { effect, holder };
    }
    return null;
  }

  /** Refuses the message, or sends a start's message to the holder instead. */
  #onConflict(
    target: StartTarget | InstanceTarget,
    { effect, holder }: UniqueConflict,
    turn: ReadyTurn,
  ): Attempt {
    if (effect.name === TIMER_ALIAS) return { kind: 'refused', error: stillRunning(effect.value, holder) };
    // A person may start an instance, but not write into one that may be somebody else's.
    if (effect.onConflict === 'correlate' && target.kind === 'start' && target.request === undefined) {
      const instead = this.#correlateInstead(target, effect, holder, turn);
      if (instead !== null) return instead;
    }
    return {
      kind: 'refused',
      error: new EngineError(
        'SUTRA.INBOUND.ALIAS_TAKEN',
        `Alias ${effect.name} is unique and its value already belongs to instance ${holder}.`,
        {
          attributes: { instanceId: holder, alias: effect.name, retryable: false },
          place: { elementId: effect.elementId },
        },
      ),
    };
  }

  /** Returns null if the start has no message to give to the instance that holds its alias. */
  #correlateInstead(
    { stimulus, tenant, module, deploymentId, processId }: StartTarget,
    { name, value }: AliasEffect,
    holder: string,
    turn: ReadyTurn,
  ): Attempt | null {
    const { message } = stimulus;
    const source = sourceOfStart(this.#processOf(deploymentId, processId), stimulus);
    if (message === null || source === undefined) return null;
    const aliases = [{ name, value }];
    const resumed = { kind: 'message', channel: source.channel, key: null, aliases, message } as const;
    const scope = { tenant, module };
    const mail = turn.mail && ({ ...turn.mail, mayStart: true } as const);
    return this.attempt(
      { kind: 'instance', instanceId: holder, scope, stimulus: resumed },
      { ...turn, mail },
    );
  }

  commit(attempts: readonly AcceptedAttempt[], turn: ReadyTurn): AppliedTurn {
    if (turn.mail === undefined || !attempts.some(queuedBy)) return this.#change(attempts, turn);
    if (turn.buffer === null || this.buffer === null) return this.#readPlan(turn);
    return this.buffer.enqueue(attempts, turn, turn.buffer, () => this.#change(attempts, turn));
  }

  #change(attempts: readonly AcceptedAttempt[], turn: ReadyTurn): AppliedTurn {
    this.records.keep();
    this.#places?.keep();
    for (const { work, stimulus, result, choice } of attempts) {
      for (const effect of result.effects) {
        if (effect.kind !== 'aliasSet' || !effect.isUnique) continue;
        // An instance that ends in its first turn must not hold up the publications that follow it in the batch.
        if (turn.buffer !== null && result.snapshot.aliases.length === 0) continue;
        this.#uniqueTaken.set(aliasText(this.#uniqueKey(work, effect)), work.origin.id);
      }
      if (!turn.settlesDelivery) work.withdrawAnswered(stimulus, choice);
      const model = this.#state.models.get(result.snapshot.deploymentId);
      const snapshot = withReachedEnds(work.snapshot, stimulus, result, model);
      for (const name of secretsLostBy(work.snapshot, stimulus, snapshot, this.#state.calls))
        (work.lostNames ??= new Set()).add(name);
      work.apply(snapshot, result.effects, turn.cause, choice);
      work.noteTrace(stimulus);
      if (result.snapshot.status === 'terminated' && result.effects.some(isCancellation)) work.cancel();
      this.works.set(work.origin.id, work);
    }
    return {
      kind: 'applied',
      instanceIds: attempts.map((attempt) => attempt.work.origin.id),
      callId: receiverOf(attempts[0]),
    };
  }

  #startWork({
    instanceId: id,
    sortId,
    tenant,
    module,
    deploymentId,
    processId,
    rerun,
    request,
  }: StartTarget): InstanceWork | 'busy' | null {
    // The lock on the original keeps an erasure from missing the copy.
    const original = rerun && this.#workOf(rerun.original.id);
    if (original === 'busy' || original === null) return original;
    const start = { createdAtMs: databaseNowMs(), sortId: sortId ?? null };
    const work = new InstanceWork({ id, tenant, module, deploymentId, processId, ...start }, null, 0, null);
    work.rerun = rerun ?? null;
    work.startRequest = request ?? null;
    return work;
  }

  /** Aliases belong to the module of the process that registers them, which may be a called one. */
  #uniqueKey({ origin }: InstanceWork, { deploymentId, name, value }: AliasEffect): AliasKey {
    const module = this.#state.models.get(deploymentId)?.identity.module;
    if (module === undefined)
      throw new Error(`deployment ${deploymentId} registers an alias and is not loaded`);
    return { tenant: origin.tenant, module, name, value };
  }

  /** Returns null if there is no such instance. */
  #workOf(instanceId: string): InstanceWork | 'busy' | null {
    const open = this.works.get(instanceId);
    if (open !== undefined) return open;
    const locked = this.#state.instances.get(instanceId);
    const snapshot = this.#state.snapshots.get(instanceId);
    if (locked === undefined || snapshot === undefined) {
      if (this.#state.lockedElsewhere.has(instanceId)) return 'busy';
      this.needs.instanceIds.add(instanceId);
      return null;
    }
    const origin: DatedOrigin = {
      id: locked.id,
      tenant: locked.tenant,
      module: locked.module,
      deploymentId: locked.deploymentId,
      processId: snapshot.processId,
      createdAtMs: locked.createdAtMs,
      sortId: locked.sortId,
      lastTurnAtMs: locked.lastTurnAtMs,
    };
    const work = new InstanceWork(origin, snapshot, locked.turn, this.#state.parts.get(instanceId) ?? null);
    this.works.set(instanceId, work);
    return work;
  }
}

function withEnvelope(stimulus: Stimulus, { mail }: ReadyTurn): Stimulus {
  return stimulus.kind === 'message' && mail !== undefined ? { envelope: mail, ...stimulus } : stimulus;
}

/** Returns the id of the called instance that a message without a key has reached, as the history records it. */
function receiverOf(attempt: AcceptedAttempt | undefined): number | undefined {
  if (attempt?.stimulus.kind !== 'message' || attempt.stimulus.key !== null) return undefined;
  const entry = attempt.result.effects.find((effect) => effect.kind === 'history');
  const callId = entry?.detail['callId'];
  return typeof callId === 'number' ? callId : undefined;
}

interface UniqueConflict {
  readonly effect: AliasEffect;
  readonly holder: string;
}

/** A message or start can be refused without a trace. For any other stimulus, the element that cannot go on fails. */
function isRefusable(stimulus: Stimulus): boolean {
  return stimulus.kind === 'start' || stimulus.kind === 'message';
}

/** A command other than `cancel` also cancels an instance if it leaves the instance empty. */
function isCancellation(effect: Effect): boolean {
  return effect.kind === 'history' && effect.event === 'cancelled';
}
