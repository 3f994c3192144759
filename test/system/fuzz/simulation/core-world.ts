/** A world without a database: the engine's pure functions for routing, for turns and for the ends of attempts. */
import { loadSettings } from '../../../../config/load.ts';
import { TurnBudget } from '../../../../definitions/feel.ts';
import { CallTargets } from '../../../../engine/commit/apply/call-targets.ts';
import { outboxRows } from '../../../../engine/commit/write/outbox-row.ts';
import { undoMessage } from '../../../../engine/commit/write/undo-message.ts';
import { advance } from '../../../../engine/core/advance.ts';
import { isHalted, isHaltRefusal } from '../../../../engine/core/halt.ts';
import { publicKeyOf, withPublicKey } from '../../../../engine/core/keys/public-key.ts';
import { addEntries, emptySummary } from '../../../../engine/core/migration/history-summary.ts';
import { NOT_BEGUN } from '../../../../engine/core/state/interrupted-call.ts';
import { buildRoutingTable, routeOf } from '../../../../engine/deployments/routing.ts';
import { planCompletion } from '../../../../engine/intake/completion-plan.ts';
import { isLateResult } from '../../../../engine/intake/dropped-results.ts';
import { jobTask } from '../../../../engine/runs/job-task.ts';
import { planMessage, startsOf } from '../../../../engine/turns/message-targets.ts';
import { snapshotView } from '../../../../server/api/views/instance-view.ts';
import { accept } from '../../../support/accept.ts';
import { ValueRows, withTinySizes } from '../../../support/tiny-storage.ts';
import { FuzzFailure } from '../fuzz-failure.ts';
import { checkSnapshot, reloaded } from '../play-model.ts';
import { CoreTasks } from './core-tasks.ts';
import { fallbackPlan } from './outcomes/fallback-plans.ts';
import type { Plan } from './plan.ts';
import { widestPlan } from './random-plans.ts';
import type { Stage } from './simulate.ts';
import { elementsFor } from './versions.ts';
import type { Attempt, Message, Report, Request, View, World } from './world.ts';
import { ERROR_CODE } from './write-bpmn.ts';
import { compilePlan, MODULE, TENANT } from './write-package.ts';

const INSTANCE_ID = '00000000-0000-7000-8000-000000000001';
const { settings } = loadSettings({ env: {}, cwd: import.meta.dirname });
const services = { ofChannel: () => undefined };
const making = { outboxRowOf: outboxRows(settings, services), services, ceilings: settings.externalTask };

/** Compiling costs as much as many stories, so each plan gets many. */
export const coreStage: Stage = {
  worldsFor,
  planOf: (random) => widestPlan(random),
  storiesPerPlan: 12,
  maxShrinkingRuns: 2_000,
};

/** Each plan of this stage has a call that its flow can leave. */
export const fallbackStage: Stage = {
  ...coreStage,
  planOf: (random, index) => widestPlan(random, fallbackPlan(random, index)),
};

function worldsFor(plan: Plan): (() => World) | null {
  const model = compilePlan(plan);
  const next = model && plan.isWide ? compilePlan(plan, '2') : model;
  let count = 0;
  // Pages cost more than the turn itself, so only some stories have them.
  return next && (() => new CoreWorld(plan, [model, next], count++ % 6 === 0 ? new ValueRows() : null));
}

class CoreWorld implements World {
  nowMs = Date.UTC(2030, 0, 7);
  readonly #plan: Plan;
  readonly #rows: ValueRows | null;
  readonly #model;
  readonly #models: Map<string, object>;
  readonly #routes;
  readonly #tasks: CoreTasks;
  /** This maps the id of each timer to its due time. */
  readonly #timers = new Map<number, number>();
  readonly #history = [];
  /** The API shows the history with public keys. */
  readonly #shownHistory = [];
  readonly #warnings = [];
  readonly #waiting = new Set<Message>();
  /** This maps the key of each interrupted call that has an incident to that incident. */
  readonly #callIncidents = new Map<string, object>();
  /** The unsent requests to HTTP services, by their stored keys. */
  readonly #requests = new Map<string, Request>();
  #snapshot = null;

  constructor(plan: Plan, [model, next], rows: ValueRows | null) {
    this.#rows = rows;
    this.#plan = plan;
    this.#model = model;
    this.#models = new Map(
      [model, { ...next, deploymentId: 'twin' }].map((each) => [each.deploymentId, each]),
    );
    this.#routes = buildRoutingTable([{ id: model.deploymentId, state: 'active', model }]);
    const route = (_tenant, _module, channel: string) => routeOf(this.#routes, TENANT, MODULE, channel);
    const clock = (): number => this.nowMs;
    this.#tasks = new CoreTasks({
      get nowMs() {
        return clock();
      },
      retryDefaults: { ...settings.externalTask, random: () => 0.5 },
      planCompletion: planCompletion({ route, loadedModel: (id) => this.#models.get(id) }, settings.feel),
      models: this.#models,
    });
  }

  async send(sent: Message): Promise<boolean> {
    // Only the database recognises a repeated message.
    if (this.#waiting.has(sent) || sent.answers.length > 0) return true;
    const route = routeOf(this.#routes, TENANT, MODULE, sent.channel);
    const isHeld = route.channel.ackMode === 'on-complete';
    const plain = { payload: sent.body, headers: {}, event: {}, messageType: null };
    const message = isHeld ? { requestId: sent.key, ...plain } : plain;
    const budget = new TurnBudget(this.nowMs, settings.feel);
    const { targets } = planMessage(route, startsOf(route, message), message, budget, null);
    if (isHeld) this.#waiting.add(sent);
    const isAccepted = this.#turn({ ...targets[0].stimulus, ...(sent.user && { startedBy: sent.user }) });
    if (!isAccepted) this.#waiting.delete(sent);
    else if (!isHeld) sent.answers.push({ instanceId: INSTANCE_ID });
    return isAccepted;
  }

  async enqueue({ id, attempts }): Promise<void> {
    const served = { model: this.#model, channel: this.#model.channels.get(id) };
    const retry = attempts === undefined ? null : { maxAttempts: attempts };
    const job = { input: {}, idempotencyKey: id, maxAttempts: null, retry, timeoutMs: null, priority: 0 };
    this.#tasks.add(jobTask(making, served, { id: 'run', name: id }, job));
  }

  async fetch(channel: string, lockMs: number, workerId: string): Promise<Attempt | null> {
    this.#settle();
    return this.#tasks.lock(channel, lockMs, workerId, isHalted(this.#snapshot));
  }

  async extend(attempt: Attempt, lockMs: number): Promise<boolean> {
    return this.#tasks.extend(attempt, lockMs);
  }

  async report({ taskId, workerId, lockToken = null, channel }: Attempt, report: Report): Promise<boolean> {
    const proof = { workerId, lockToken, completionId: report.completionId };
    const action = actionOf(report);
    const decision = this.#tasks.decide(taskId, action, proof);
    const answer = decision.kind === 'end' ? { kind: 'applied', task: decision.facts } : decision;
    if (isLateResult({ action }, answer))
      this.#note({ event: 'resultDropped', elementId: null, detail: { channel } });
    // A withdrawn task only gives a receipt, which says `rejected` in place of `ignored` if the report has a secret.
    const isIgnored =
      answer.task?.receipt?.status === 'ignored' || (decision.kind === 'end' && decision.task === undefined);
    const isAccepted = this.#carryOut(decision) && !isIgnored;
    this.#settle();
    return isAccepted;
  }

  async deliver(request: Request): Promise<void> {
    for (const [key, each] of this.#requests) if (each === request) this.#requests.delete(key);
  }

  async respond({ channel, idempotencyKey: key }: Request, payload: object) {
    const message = { payload, headers: {}, event: {}, messageType: null };
    const code = this.#apply({ kind: 'message', channel, key, aliases: [], message });
    this.#settle();
    if (code === null) return 'accepted';
    return isHaltRefusal({ code }) ? 'later' : 'refused';
  }

  async block(): Promise<boolean> {
    return this.#turn({ kind: 'block', reason: 'simulation', actor: null });
  }

  async pause(): Promise<boolean> {
    return this.#snapshot !== null && this.#turn({ kind: 'pause', reason: 'simulation' });
  }

  async resume(): Promise<boolean> {
    const isAccepted = this.#apply({ kind: 'resume' }) === null;
    const waits = [this.#snapshot, ...(this.#snapshot.parts ?? [])].flatMap((each) => each.waits);
    for (const { purpose, tokenId, dueAtMs } of waits) {
      const call = waits.find((wait) => wait.kind === 'call' && wait.tokenId === tokenId);
      const task = purpose === 'call-timeout' && !call?.isOverdue && this.#tasks.ofKey(call?.idempotencyKey);
      if (task?.deadlineMs) task.deadlineMs = dueAtMs;
    }
    this.#settle();
    return isAccepted;
  }

  async signal(name: string, payload: object): Promise<boolean> {
    return this.#turn({ kind: 'signal', name, payload });
  }

  async completeUserTask(tokenId: number, variables: object, user?: string): Promise<boolean> {
    return this.#turn({ kind: 'completeUserTask', tokenId, variables, user });
  }

  async pass(durationMs: number): Promise<void> {
    this.nowMs += durationMs;
    this.#settle();
  }

  async repair(tokenIds: readonly number[], variables: object): Promise<void> {
    for (const tokenId of tokenIds) this.#turn({ kind: 'setVariables', tokenId, variables });
    this.#turn({ kind: 'retry' });
  }

  async retryTask(taskId: string): Promise<void> {
    this.#repairTask(taskId, { kind: 'rearm', retries: 1 });
  }

  async renewTask(taskId: string): Promise<boolean> {
    return this.#repairTask(taskId, { kind: 'renew', actor: null });
  }

  async resolveTask(taskId: string, result: object): Promise<boolean> {
    const outcome = actionOf({ kind: 'complete', result });
    return this.#repairTask(taskId, { kind: 'resolve', outcome, actor: null, reason: null });
  }

  async move(move, abandons?: boolean): Promise<boolean> {
    return this.#turn({ kind: 'move', moves: [move], variables: {}, abandons });
  }

  async fireTimer(waitId: number): Promise<boolean> {
    return this.#turn({ kind: 'fireTimer', waitId });
  }

  async resolveCall(interruptedCallId: number, isUndone: boolean, result = {}): Promise<boolean> {
    return this.#turn({ kind: 'resolveCall', interruptedCallId, undo: isUndone ? { result } : null });
  }

  async migrate(): Promise<void> {
    const deploymentId = [...this.#models.keys()].find((id) => id !== this.#snapshot.deploymentId);
    this.#turn({
      kind: 'migrate',
      accepted: accept,
      deploymentId,
      elements: elementsFor(this.#plan, deploymentId === 'twin' ? '2' : '1'),
    });
  }

  async cancel(compensates?: boolean): Promise<void> {
    this.#turn({ kind: 'cancel', reason: 'simulation', compensates });
  }

  async view(): Promise<View> {
    const { status, failure } = this.#snapshot;
    const tasks = [...this.#tasks.rows.values()].map(withPublicKey);
    const incidents = [
      ...(failure === null || failure.code === 'SUTRA.CORE.SUSPENDED'
        ? []
        : [{ kind: 'instance-failed', ...failure }]),
      ...tasks
        .filter((task) => task.incidentCode && task.expectsAnswer)
        .map(({ id, elementId, incidentCode: code }) => ({
          kind: 'task-terminal',
          subjectId: id,
          code,
          elementId,
        })),
      ...this.#callIncidents.values(),
    ];
    const shown = snapshotView(
      this.#snapshot,
      (deploymentId, id) => this.#models.get(deploymentId).processes.get(id),
      { reveals: true },
    );
    return {
      status,
      history: this.#shownHistory,
      incidents,
      tasks,
      requests: [...this.#requests.values()],
      warnings: this.#warnings,
      ...shown,
    };
  }

  async readAll() {
    const instance = snapshotView(this.#snapshot, (deploymentId, id) =>
      this.#models.get(deploymentId).processes.get(id),
    );
    const failure = { ...this.#snapshot.failure, hiddenMessage: undefined };
    return { instance, history: this.#history, failure, warnings: this.#warnings };
  }

  async close(): Promise<void> {
    if (this.#snapshot !== null) await this.cancel();
  }

  #repairTask(taskId: string, action): boolean {
    const isAccepted = this.#carryOut(this.#tasks.decide(taskId, action));
    this.#settle();
    return isAccepted;
  }

  #turn(stimulus): boolean {
    const isAccepted = this.#apply(stimulus) === null;
    this.#settle();
    return isAccepted;
  }

  /** Ends expired locks and fires due timers. */
  #settle(): void {
    for (const { id } of this.#tasks.expired()) this.#carryOut(this.#tasks.decide(id, { kind: 'lockLost' }));
    const held = new Set<number>();
    for (;;) {
      const due = [...this.#timers].filter(([id, atMs]) => atMs <= this.nowMs && !held.has(id));
      const [[waitId] = []] = due.toSorted((one, other) => one[1] - other[1]);
      if (waitId === undefined) return;
      if (isHaltRefusal({ code: this.#apply({ kind: 'timer', waitId }) })) held.add(waitId);
      else {
        this.#timers.delete(waitId);
        held.clear();
      }
    }
  }

  /** Returns whether the report was accepted, now or before. */
  #carryOut(decision): boolean {
    if (decision.kind !== 'end') return decision.kind === 'replayed' || decision.kind === 'duplicate';
    const write = (): void => {
      const waitId = this.#tasks.write(decision);
      if (waitId !== null) this.#timers.set(waitId, this.nowMs);
    };
    const [target] = decision.plan.targets;
    if (target !== undefined) return this.#apply(target.stimulus, write) === null;
    write();
    return true;
  }

  /** Returns the code of the refusal, or null. @param first is written in the same commit, before the effects */
  #apply(stimulus, first = () => {}): string | null {
    const deploymentId = this.#snapshot?.deploymentId ?? this.#model.deploymentId;
    const calls = new CallTargets(this.#models, [], settings.externalTask.maxRetries);
    const process = this.#models.get(deploymentId).processes.get('main');
    const context = {
      instanceId: INSTANCE_ID,
      deploymentId,
      nowMs: this.nowMs,
      calls,
      channels: calls.channelsOf(deploymentId),
      history: () => addEntries(emptySummary(), this.#history),
      requestOf: (key) => (this.#requests.has(key) ? NOT_BEGUN : this.#tasks.requestOf(key)),
    };
    const result = withTinySizes(() => advance(process, this.#snapshot, stimulus, context));
    if (result.kind === 'refused') return result.code;
    if (result.kind === 'incomplete')
      throw new FuzzFailure('never complete', `${stimulus.kind} asks for more`);
    checkSnapshot(result.snapshot);
    this.#snapshot = this.#rows?.store(result.snapshot) ?? reloaded(result.snapshot);
    first();
    for (const effect of result.effects) this.#take(effect);
    if (this.#snapshot.status !== 'running') this.#answer(() => true, {});
    return null;
  }

  #take(effect): void {
    const { kind, idempotencyKey: key, waitId } = effect;
    if (kind === 'history') this.#note(effect);
    if (kind === 'warning') this.#warnings.push(effect);
    if (kind === 'timerSet') this.#timers.set(waitId, effect.dueAtMs);
    if (kind === 'timerCleared') this.#timers.delete(waitId);
    if (kind === 'callMigrated') this.#tasks.migrate(effect);
    if (kind === 'callOverdue' && !this.#tasks.markOverdue(key, waitId)) this.#timers.set(waitId, this.nowMs);
    if (kind === 'callStalled') this.#tasks.stall(key, effect.isInDoubt);
    if (kind === 'blocked') this.#tasks.block();
    if (kind === 'callWithdrawn' && !this.#requests.delete(key)) this.#tasks.withdraw(key);
    // A service that has accepted a request has left no row.
    if (
      kind === 'callInterrupted' &&
      this.#tasks.ofKey(key) !== undefined &&
      !this.#tasks.interrupt(key, waitId)
    )
      this.#timers.set(waitId, this.nowMs);
    if (kind === 'callIncident' && effect.isOpen)
      this.#callIncidents.set(effect.call.idempotencyKey, {
        id: `${effect.call.idempotencyKey} ${this.#history.length}`,
        kind: 'outcome-unknown',
        code: 'SUTRA.CORE.OUTCOME_UNKNOWN',
        elementId: effect.call.elementId,
        message: effect.undo
          ? undoMessage(effect.call, effect.undo)
          : `look for the key ${publicKeyOf(effect.call.idempotencyKey)} at its target`,
      });
    if (kind === 'callIncident' && !effect.isOpen) this.#callIncidents.delete(effect.call.idempotencyKey);
    if (kind === 'send') this.#queue(effect);
    if (kind === 'reply')
      this.#answer((sent) => effect.requestIds?.includes(sent.key) ?? true, { reply: effect.body });
  }

  #note(entry): void {
    const { key = null, idempotencyKey = key } = entry.detail;
    const shown = idempotencyKey && { idempotencyKey: publicKeyOf(idempotencyKey) };
    this.#history.push(entry);
    this.#shownHistory.push({ ...entry, detail: { ...entry.detail, ...shown } });
  }

  #queue(send): void {
    const { channel, idempotencyKey: key, body } = send;
    const model = this.#models.get(send.deploymentId);
    if (model.channels.get(channel)?.transport === 'http')
      this.#requests.set(key, { channel, idempotencyKey: publicKeyOf(key), body });
    else this.#tasks.add(making.outboxRowOf({ id: INSTANCE_ID }, send, model));
  }

  #answer(isMeant: (sent: Message) => boolean, answer: object): void {
    for (const sent of [...this.#waiting].filter(isMeant)) {
      this.#waiting.delete(sent);
      sent.answers.push({ instanceId: INSTANCE_ID, ...answer });
    }
  }
}

function actionOf(report: Report): object {
  if (report.kind === 'unlock')
    return { kind: 'unlocked', isTransferBroken: report.isTransferBroken, delayMs: report.delayMs };
  if (report.kind === 'bpmn-error')
    return { kind: 'bpmnError', code: ERROR_CODE, message: `declined${report.result.note}`, variables: null };
  if (report.kind === 'complete') {
    const body = Buffer.from(JSON.stringify(report.result));
    return { kind: 'completed', result: { contentType: 'application/json', body } };
  }
  const { outcome = null, retryAfterMs = null } = report;
  const unsaid = { code: null, details: null, retries: report.isFinal ? 0 : null, retryTimeoutMs: null };
  return { kind: 'failed', message: 'the target is down', outcome, retryAfterMs, ...unsaid };
}
