/**
 * The working state of one `advance`: built from the snapshot, changed in place, turned into the next one.
 *
 * - A token is in `tokens` unless it is `gone`; its waits are in `waits` and in the token itself.
 * - A `ready` token is in the queue exactly once; when the step ends, none is left.
 * - Effects that cancel each other out are never emitted: a timer set and cleared in one step leaves no
 *   trace, and a call made and given up in one step was never sent.
 * - The contents of a part that is not loaded are never guessed. Code that needs them throws `NeedsParts`.
 */
import { InvariantError } from '../../../base/invariant-error.ts';
import type { Context, Value } from '../../../definitions/data/values/value.ts';
import { TurnBudget } from '../../../definitions/feel.ts';
import type { ProcessDefinition } from '../../../definitions/model/model.ts';
import { dropScope, leaveActivity } from '../compensation/dropped-undo.ts';
import { partsBytesAfter } from '../data/instance-size.ts';
import { processScopeOf } from '../data/scope-variables.ts';
import { storedContents } from '../data/stored-contents.ts';
import { hasStableKeys, joinPaths, placeScope } from '../keys/places.ts';
import { NO_QUEUES, type Mailbox, type MessageQueue } from '../mailbox/mailbox.ts';
import { addDeclaredNames } from '../secrets/scope-marks.ts';
import { marksOfTurn } from '../secrets/snapshot-marks.ts';
import { Agenda } from './agenda.ts';
import { calledGraph, calledInstanceEffect, isCalledInstance } from './called-instance.ts';
import { CompensationBook } from './compensation-book.ts';
import { deadlineIdsOf } from './deadlines.ts';
import { isOfSend, type AdvanceResult, type Effect, type HistoryEffect, type RecordKey } from './effect.ts';
import { graphOf, type Graph } from './graph.ts';
import { historyEffect, type HistoryFields } from './history-effect.ts';
import { NeedsParts } from './incomplete.ts';
import { InterruptedCallBook } from './interrupted-call-book.ts';
import { callOfWait } from './interrupted-call.ts';
import {
  addChild,
  holderOf,
  isSuspended,
  liveScope,
  liveToken,
  loadState,
  type DeployedGraph,
  type LivePart,
  type LiveScope,
  type LiveToken,
  type Phase,
} from './live-state.ts';
import { inheritRequests } from './open-requests.ts';
import type { Placement } from './placement.ts';
import { RecordBook } from './record-book.ts';
import type { AliasValue, Failure, InstanceStatus, Scope, Snapshot, Wait, WaitOf } from './snapshot.ts';
import type { AdvanceContext, Stimulus } from './stimulus.ts';
import { takeReady, TokenQueue } from './token-queue.ts';

/**
 * The budget units charged for creating or moving a token, and for creating a scope or a wait, including their storage. 50,000
 * parallel user tasks took 0.9 s, mostly for memory.
 */
const TOKEN_UNITS = 60;
const SCOPE_UNITS = 250;
const WAIT_UNITS = 130;
/** The budget units for one run of a parallel multi-instance activity that executes its node and then waits. */
export const INSTANCE_UNITS = SCOPE_UNITS + TOKEN_UNITS + WAIT_UNITS + 80;

/** Without any of these options, a new scope is the inside of its owner's sub-process. */
export interface ScopeOptions {
  readonly kind?: Scope['kind'];
  readonly elementId?: string;
  /** The outer scope, whose variables are visible in the new scope. Default: the owner's scope. */
  readonly parent?: LiveScope;
  readonly index?: number;
  readonly called?: { readonly deploymentId: string; readonly graph: Graph; readonly isInstance: boolean };
  /** Whether the scope and everything in it is stored as a new part, outside the snapshot. */
  readonly isPart?: boolean;
}

export class Step {
  readonly context: AdvanceContext;
  /** The step began with this snapshot. */
  readonly before: Snapshot;
  stimulus: Stimulus | null = null;
  /** Holds the turn's time, and limits the work that its expressions and tokens may still do. */
  readonly budget: TurnBudget;
  readonly tokens: Map<number, LiveToken>;
  readonly scopes: Map<number, LiveScope>;
  readonly waits: Map<number, Wait>;
  readonly parts: Map<number, LivePart>;
  readonly root: LiveScope;
  readonly effects: Effect[] = [];
  /** The number of decisions that this turn has evaluated for the history. */
  decisionCount = 0;
  /** Counts the turn's records of items, inputs and results (step-records.ts). */
  recordCount = 0;
  readonly aliases: AliasValue[];
  /** The queues of the mailbox. */
  queues: readonly MessageQueue[];
  /** This turn has held a timer, because another event comes first. */
  holdsTimer = false;
  /** These tokens have waited for the handlers of their blocks, and do not wait again (mailbox/block-ends.ts). */
  releasedEnds: Set<LiveToken> | null = null;
  /** Gives the mailbox that the turn leaves (mailbox/next-event.ts). Only a start, which has none, leaves this null. */
  closeMailbox: ((step: Step, failure: Failure | null) => Mailbox | undefined) | null = null;
  readonly compensations: CompensationBook;
  /** The book is null until the instance has an interrupted call. */
  interruptedCalls: InterruptedCallBook | null;
  /** Set while an operator's command removes tokens, and gives up the outcomes of their calls. */
  abandonsCalls = false;
  undoDeploymentIds: Snapshot['undoDeploymentIds'];
  /** Scopes in which an inclusive join may have become ready. */
  readonly changedScopes = new Set<LiveScope>();
  /** The instance's failures, oldest first: the snapshot's failure, then those of this turn. */
  readonly failures: Failure[];
  pause: Snapshot['pause'];
  endedAs: 'completed' | 'terminated' | null = null;
  /** Instances of parallel multi-instance activities that this step has begun. */
  begunInstanceCount = 0;
  /** The element ids of the loops that spread their runs over several turns (semantics/loop-pacing.ts). */
  pacedIds: ReadonlySet<string> | null = null;
  /** The due time of the timer that caused this step. The turn's own time may be slightly before it. */
  firedDueAtMs = 0;
  /** Set when running the tokens is known to make the instance too large: they fail with this message instead. */
  sizeError: string | null = null;
  /** Set if this turn is known to repair the instance, so that call outcomes kept during the failure are applied. */
  isRepairing = false;
  /** The coverage routes that this turn has completed and not yet stored. */
  covered: { readonly record: RecordKey; readonly path: string }[] | null = null;
  /** Set while a command places tokens at elements of its choice. */
  placement: Placement | null = null;
  /** The pending work of depth-first processes. It is created on first use. */
  agenda: Agenda | null = null;
  /** Whether tokens carry the requests that their paths have taken (open-requests.ts). */
  tracksRequests: boolean;
  /** The token that has been taken from the agenda, and has not yet entered its node. */
  arriving: LiveToken | null = null;
  /** The token whose node is being executed. */
  running: LiveToken | null = null;

  #nextSequence: number;
  readonly queue = new TokenQueue();
  readonly #clearedTimerIds: number[] = [];
  /** The keys of calls that were made and withdrawn in this turn, and so are never sent. The set is created on first use. */
  #unsentKeys: Set<string> | null = null;
  /** Whether the instance's own deployment has subject keys. It is null until a scope ends. */
  #hasSubjectKeys: boolean | null = null;
  #records: RecordBook | null = null;
  #revisions: Map<string, string> | null = null;

  constructor(process: ProcessDefinition, context: AdvanceContext, snapshot: Snapshot) {
    this.context = context;
    this.budget = new TurnBudget(context, context.costLimits, this);
    this.before = snapshot;
    this.#nextSequence = snapshot.nextSequence;
    this.aliases = [...snapshot.aliases];
    this.queues = snapshot.mailbox?.queues ?? NO_QUEUES;
    this.tracksRequests = snapshot.tracksRequests === true;
    if (snapshot.agenda !== undefined) this.agenda = new Agenda(snapshot.agenda);
    this.compensations = new CompensationBook(snapshot);
    this.interruptedCalls =
      snapshot.interruptedCalls === undefined ? null : new InterruptedCallBook(snapshot);
    this.undoDeploymentIds = snapshot.undoDeploymentIds;
    this.failures = snapshot.failure === null ? [] : [snapshot.failure];
    this.pause = snapshot.pause;
    const rootGraph: DeployedGraph = { graph: graphOf(process), deploymentId: context.deploymentId };
    const { tokens, scopes, waits, parts } = loadState(snapshot, rootGraph, (called) =>
      calledGraph(context, called),
    );
    this.tokens = tokens;
    this.scopes = scopes;
    this.waits = waits;
    this.parts = parts;
    const root = scopes.get(0);
    if (root === undefined) throw new InvariantError('the snapshot has no root scope');
    this.root = root;
    root.writes.marks = marksOfTurn(snapshot, scopes.values());
    root.isCancelling = snapshot.isCancelling === true;
  }

  /** Charges the turn's budget for the contexts that were copied since the last call. */
  payForCopies(): void {
    this.budget.spend(this.root.writes.copyUnits);
    this.root.writes.copyUnits = 0;
  }

  /** Returns the instance's next sequence number, for use as an id (S5 in snapshot.ts). */
  allocate(): number {
    return this.#nextSequence++;
  }

  /** Returns a seed for FEEL's `uuid()`. It includes the instance's sequence number, so no seed is used twice. */
  nextSeed(): string {
    return `${this.context.instanceId} ${this.allocate()}`;
  }

  /** The sequence number that `allocate` will return next. */
  get nextSequence(): number {
    return this.#nextSequence;
  }

  // --- tokens and scopes -------------------------------------------------------------------------

  /** Creates a token at the element, and queues it to run `phase`. */
  newToken(scope: LiveScope, elementId: string, phase: Phase, arrivedByFlowId: string | null): LiveToken {
    const token = liveToken({
      id: this.allocate(),
      scope,
      elementId,
      state: 'running',
      phase,
      arrivedByFlowId,
    });
    this.tokens.set(token.id, token);
    scope.tokens.add(token);
    this.enqueue(token, phase);
    return token;
  }

  /** Creates a token that waits at the element without being queued, for example as the owner of a new scope. */
  newWaitingToken(scope: LiveScope, elementId: string): LiveToken {
    const token = liveToken({
      id: this.allocate(),
      scope,
      elementId,
      state: 'waiting',
      phase: 'completing',
      arrivedByFlowId: null,
    });
    this.tokens.set(token.id, token);
    scope.tokens.add(token);
    this.changedScopes.add(scope);
    return token;
  }

  /**
   * Moves the token to the next node and gives it a new id. An id identifies one visit to one node, so a command that was meant
   * for an earlier round of a loop cannot reach this round.
   */
  moveToken(
    token: LiveToken,
    elementId: string,
    arrivedByFlowId: string | null,
    phase: Phase = 'entering',
  ): void {
    leaveActivity(this, token);
    this.tokens.delete(token.id);
    this.agenda?.remove(token.id);
    token.id = this.allocate();
    this.tokens.set(token.id, token);
    token.elementId = elementId;
    token.arrivedByFlowId = arrivedByFlowId;
    token.message = null;
    token.callKey = null;
    token.chosenFlowIds = null;
    token.place = null;
    this.enqueue(token, phase);
  }

  newScope(owner: LiveToken, variables: Context, options: ScopeOptions = {}): LiveScope {
    const { kind, index, called } = options;
    const parent = options.parent ?? owner.scope;
    const { graph, deploymentId } = called ?? parent;
    this.budget.spend(SCOPE_UNITS);
    const id = this.allocate();
    const scope = liveScope({
      id,
      parent,
      elementId: options.elementId ?? owner.elementId,
      kind,
      index,
      called: called && {
        deploymentId,
        processId: graph.process.id,
        ...(called.isInstance && { isInstance: true }),
      },
      graph,
      deploymentId,
      partId: options.isPart === true ? id : parent.partId,
      owner,
      variables,
      writes: this.root.writes,
    });
    this.scopes.set(id, scope);
    if (called !== undefined) addDeclaredNames(scope);
    addChild(owner, scope);
    // A scope with another parent serves compensation, and gets the place of its record.
    if (options.parent === undefined && hasStableKeys(scope)) placeScope(scope);
    if (options.isPart === true) this.parts.set(id, { id, owner, index: index ?? 0, output: undefined });
    return scope;
  }

  /**
   * Removes a token and withdraws its waits. The caller must check whether its scope has ended.
   * @param heir the token that continues its path, as after a join
   */
  removeToken(token: LiveToken, heir = token.scope.owner): void {
    inheritRequests(heir, token);
    joinPaths(heir, token);
    this.withdrawWaits(token);
    token.state = 'gone';
    this.agenda?.remove(token.id);
    this.tokens.delete(token.id);
    token.scope.tokens.delete(token);
    this.changedScopes.add(token.scope);
    leaveActivity(this, token);
  }

  /** Removes a scope that has no tokens, together with its waits and its compensation records. */
  removeScope(scope: LiveScope, outcome: 'completed' | 'terminated' = 'terminated'): void {
    if (scope.tokens.size > 0) throw new InvariantError(`scope ${scope.id} still has tokens`);
    this.withdrawWaits(scope);
    this.scopes.delete(scope.id);
    this.changedScopes.delete(scope);
    scope.owner?.childScopes?.delete(scope);
    dropScope(this, scope, outcome === 'completed');
    this.interruptedCalls?.leave(scope);
    this.#records?.end(scope, false);
    if (isCalledInstance(scope)) this.effects.push(calledInstanceEffect(scope, outcome));
    const { deploymentId, variables } = scope;
    const isOwn = deploymentId === this.root.deploymentId;
    this.#hasSubjectKeys ??= this.context.hasSubjectKeys?.(this.root.deploymentId) === true;
    if (this.#hasSubjectKeys || (!isOwn && this.context.hasSubjectKeys?.(deploymentId) === true))
      this.effects.push({ kind: 'scopeEnded', deploymentId, variables });
  }

  /** Puts the token at the end of the queue, to carry on with `phase`. */
  enqueue(token: LiveToken, phase: Phase): void {
    if (token.state === 'ready' || token.state === 'gone') {
      throw new InvariantError(
        `token ${token.id} at ${token.elementId} is ${token.state} and cannot be queued`,
      );
    }
    token.state = 'ready';
    token.phase = phase;
    this.changedScopes.add(token.scope);
    this.budget.spend(TOKEN_UNITS);
    if (!token.scope.graph.rules.runsDepthFirst) {
      (this.#records?.queueOf(token) ?? this.queue).push(token);
      return;
    }
    token.state = 'waiting';
    this.openAgenda().add({ id: token.id, action: phase });
  }

  openAgenda(): Agenda {
    return (this.agenda ??= new Agenda());
  }

  /** Queues the token to complete its node, and withdraws its remaining waits. */
  complete(token: LiveToken): void {
    const { graph } = token.scope;
    // Under this rule, the variables of the result can still trigger a conditional boundary event.
    const isGuarded =
      graph.rules.checksConditionsAtEachChange && graph.facts(token.elementId).boundaries.length > 0;
    for (const wait of token.waits) if (!isGuarded || wait.kind !== 'condition') this.withdrawWait(wait);
    this.enqueue(token, 'completing');
  }

  /** Takes the next token from the queue, or returns undefined if none is ready. */
  dequeue(): LiveToken | undefined {
    const inner = this.#records?.transaction?.queue;
    if (inner !== undefined) return takeReady(inner);
    return this.queue.take();
  }

  // --- parts -------------------------------------------------------------------------------------

  /** Returns all stored parts of a looping activity, in the order of its runs. @throws NeedsParts */
  partsOf(owner: LiveToken, collectsOutput: boolean): readonly LivePart[] {
    const parts = [...this.parts.values()].filter((part) => part.owner === owner);
    const { loop } = owner;
    const count = loop === null ? 0 : collectsOutput ? loop.started : loop.active;
    if (parts.length < count) throw new NeedsParts();
    return parts.sort((left, right) => left.index - right.index);
  }

  /** Whether the instance has active loop runs whose stored parts are not loaded in this turn. */
  hasAbsentParts(): boolean {
    let activeCount = 0;
    for (const { loop } of this.tokens.values()) if (loop?.isParted === true) activeCount += loop.active;
    if (activeCount === 0) return false;
    const loadedIds = new Set<number>();
    for (const { partId } of this.scopes.values()) if (partId !== null) loadedIds.add(partId);
    return loadedIds.size < activeCount;
  }

  /** @throws NeedsParts unless the parts of all active loop runs are loaded */
  requireParts(): void {
    if (this.hasAbsentParts()) throw new NeedsParts();
  }

  // --- waits -------------------------------------------------------------------------------------

  addWait(holder: LiveToken | LiveScope, wait: Wait): void {
    this.budget.spend(WAIT_UNITS);
    this.waits.set(wait.id, wait);
    holder.waits.push(wait);
  }

  /** Returns the scope that holds the wait, either directly or through one of its tokens. */
  scopeOf(wait: Wait): LiveScope {
    const holder = this.holderOf(wait);
    return 'tokens' in holder ? holder : holder.scope;
  }

  holderOf(wait: Wait): LiveToken | LiveScope {
    return holderOf(this, wait);
  }

  /** Replaces a wait by a changed copy with the same id. */
  replaceWait(wait: Wait): void {
    const holder = this.holderOf(wait);
    this.waits.set(wait.id, wait);
    holder.waits = holder.waits.map((other) => (other.id === wait.id ? wait : other));
  }

  /** Removes a wait whose event has arrived. It emits no effect, because the turn itself settles the timer or task that caused it. */
  satisfyWait(wait: Wait): void {
    const holder = this.holderOf(wait);
    if (!this.waits.delete(wait.id)) throw new InvariantError(`there is no wait ${wait.id}`);
    holder.waits = holder.waits.filter((other) => other.id !== wait.id);
    if (wait.kind === 'call') this.agenda?.release(holder.id);
    if (wait.kind === 'call' && wait.incident !== undefined) this.closeIncident(wait, holder);
    this.changedScopes.add('tokens' in holder ? holder : holder.scope);
  }

  /** Closes the incident of a call that still waits, or has just stopped waiting. */
  closeIncident(wait: WaitOf<'call'>, holder: LiveToken | LiveScope): void {
    const call = callOfWait(processScopeOf('tokens' in holder ? holder : holder.scope).id, wait);
    this.effects.push({ kind: 'callIncident', call, isOpen: false });
  }

  /** Removes a wait that is no longer wanted, and clears its timer or withdraws its request. */
  withdrawWait(wait: Wait): void {
    const isNew = wait.id >= this.before.nextSequence;
    this.satisfyWait(wait);
    if (wait.kind === 'timer' && !isNew) this.#clearedTimerIds.push(wait.id);
    if (wait.kind !== 'call') return;
    const { idempotencyKey, elementId } = wait;
    if (isNew) (this.#unsentKeys ??= new Set()).add(idempotencyKey);
    else this.effects.push({ kind: 'callWithdrawn', idempotencyKey, elementId });
  }

  withdrawWaits(holder: LiveToken | LiveScope): void {
    for (const wait of holder.waits) this.withdrawWait(wait);
  }

  // --- effects -----------------------------------------------------------------------------------

  history(...entry: HistoryFields): void {
    this.historyOf(this.root, ...entry);
  }

  /** Adds a history entry about an element of the scope's process. */
  historyOf(scope: LiveScope, ...entry: HistoryFields): void {
    this.effects.push(historyEffect(scope, ...entry));
  }

  /** Adds a history entry that also names the called instance which contains the scope, if there is one. */
  historyIn(scope: LiveScope, ...[event, elementId, detail, payload]: HistoryFields): void {
    const { callId } = scope;
    this.historyOf(scope, event, elementId, callId === 0 ? detail : { callId, ...detail }, payload);
  }

  /** Writes an entry about a token's element. Under the rule `namesTokensInHistory` it names the token too. */
  historyAt(
    { id, scope, elementId }: LiveToken,
    event: HistoryEffect['event'],
    detail?: HistoryEffect['detail'],
    payload?: Value,
  ): void {
    this.historyIn(
      scope,
      event,
      elementId,
      scope.graph.rules.namesTokensInHistory ? { tokenId: id, ...detail } : detail,
      payload,
    );
  }

  // --- records of data stores --------------------------------------------------------------------

  /** The turn's writes to data stores, or null if it has neither written a record nor begun a transaction. */
  get records(): RecordBook | null {
    return this.#records;
  }

  openRecords(): RecordBook {
    return (this.#records ??= new RecordBook());
  }

  /** A mutable copy of the revisions of the data store records that the instance has read. */
  get revisions(): Map<string, string> {
    return (this.#revisions ??= new Map(Object.entries(this.before.revisions ?? {})));
  }

  /** Builds the next snapshot and the effects. Call it when no token is ready to run. */
  finish(): Extract<AdvanceResult, { readonly kind: 'advanced' }> {
    const failure = this.endedAs === null ? this.#openFailure() : null;
    const status = this.endedAs ?? (failure === null ? 'running' : 'failed');
    const mailbox = this.closeMailbox?.(this, failure);
    const { main, parts } = storedContents(this);
    let snapshot: Snapshot = {
      formatVersion: 1,
      instanceId: this.context.instanceId,
      deploymentId: this.context.deploymentId,
      processId: this.root.graph.process.id,
      status,
      nextSequence: this.#nextSequence,
      scopes: main.scopes,
      tokens: main.tokens,
      waits: main.waits,
      aliases: this.endedAs === null ? this.aliases : [],
      replyTo: this.before.replyTo,
      failure,
    };
    if (parts.length > 0) snapshot = { parts, ...snapshot };
    const { pause } = this;
    if (pause !== undefined && this.endedAs === null) snapshot = { pause, ...snapshot };
    const deadlineIds = failure === null || pause !== undefined ? [] : deadlineIdsOf(this, failure);
    if (deadlineIds.length > 0) snapshot = { deadlineIds, ...snapshot };
    if (this.root.isCancelling) snapshot = { isCancelling: true, ...snapshot };
    if (mailbox !== undefined) snapshot = { mailbox, ...snapshot };
    if (this.tracksRequests) snapshot = { tracksRequests: true, ...snapshot };
    const partsBytes = partsBytesAfter(this.before, main.tokens, parts);
    if (partsBytes !== null) snapshot = { partsBytes, ...snapshot };
    if (main.compensations && this.endedAs === null)
      snapshot = { compensations: main.compensations, ...snapshot };
    const { undoDeploymentIds } = this;
    if (undoDeploymentIds && this.endedAs === null) snapshot = { undoDeploymentIds, ...snapshot };
    const revisions = this.#revisions === null ? this.before.revisions : Object.fromEntries(this.#revisions);
    if (revisions !== undefined && this.endedAs === null) snapshot = { revisions, ...snapshot };
    snapshot = this.compensations.addTo(snapshot);
    snapshot = this.root.writes.overwrites?.addTo(snapshot) ?? snapshot;
    snapshot = this.interruptedCalls?.finish(snapshot, this.scopes, this.effects) ?? snapshot;
    const agenda = this.endedAs === null ? this.agenda?.stored() : undefined;
    if (agenda !== undefined && agenda.length > 0) snapshot = { agenda, ...snapshot };
    const { marks } = this.root.writes;
    if (marks !== null) snapshot = { marks: marks.stored(), ...snapshot };
    return { kind: 'advanced', snapshot, effects: this.#netEffects(status, failure) };
  }

  /** Returns the first failure that still needs repair. A failure whose token has since been interrupted does not. */
  #openFailure(): Failure | null {
    let isSomethingAbsent: boolean | null = null;
    const isOpen = ({ tokenId }: Failure): boolean => {
      if (tokenId === null) return true;
      const token = this.tokens.get(tokenId);
      // The failed token may be in a part that is not loaded. Its failure then still stands.
      if (token === undefined) return (isSomethingAbsent ??= this.hasAbsentParts());
      return token.state === 'failed' || token.waits.some(isSuspended);
    };
    return this.failures.find(isOpen) ?? null;
  }

  #netEffects(status: InstanceStatus, failure: Failure | null): readonly Effect[] {
    const unsent = this.#unsentKeys;
    const undone = this.#records?.undone;
    const effects =
      unsent === null && undone === undefined
        ? this.effects
        : this.effects.filter(
            (effect) => undone?.has(effect) !== true && (unsent === null || !isOfSend(effect, unsent)),
          );
    for (const waitId of this.#clearedTimerIds) effects.push({ kind: 'timerCleared', waitId });
    for (const wait of this.waits.values()) {
      if (wait.kind !== 'timer' || wait.id < this.before.nextSequence) continue;
      const { id: waitId, elementId, dueAtMs } = wait;
      const { partId } = this.scopeOf(wait);
      effects.push({ kind: 'timerSet', waitId, elementId, dueAtMs, partId });
    }
    if (this.endedAs !== null) {
      effects.push({ kind: 'history', event: 'ended', elementId: null, detail: { status } });
    }
    if (status !== this.before.status || failure !== this.before.failure) {
      effects.push({ kind: 'statusChanged', status, failure });
    }
    return effects;
  }
}
