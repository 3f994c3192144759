/**
 * Resolves a request to start a process or throw a signal against the live deployments, and runs it. Without an `idempotencyKey`,
 * a repeated request runs again. A null tenant means the caller's only tenant. @throws SUTRA.TENANT.AMBIGUOUS, SUTRA.PROCESS.*
 */
import { InvariantError } from '../../base/invariant-error.ts';
import { namesPosition, parseStepName } from '../../base/operate/step-names.ts';
import type { Context, Value } from '../../definitions/data/values/value.ts';
import type { PackageModel } from '../../definitions/model/package-model.ts';
import type { DeploymentRegistry } from '../deployments/registry.ts';
import type { LiveDeployment } from '../deployments/routing.ts';
import { requireTenant, requireWholeTenant } from '../deployments/scope-checks.ts';
import {
  conditionalStartsOf,
  hasProcess,
  processToStart,
  tenantOf,
  type ProcessAddress,
  type ProcessRequest,
} from '../deployments/start-points.ts';
import type { GivenTime } from '../deployments/timers/given-times.ts';
import {
  admitStartTime,
  pauseProcess,
  resumeProcess,
  type ResumedStarts,
} from '../deployments/timers/paused-starts.ts';
import { variablesOfTime } from '../deployments/timers/time-variable.ts';
import {
  onlyTimerStart,
  skipOverdue,
  timerStartsOf,
  type SkippedTimes,
  type TimerStart,
  type TimerStartFilter,
} from '../deployments/timers/timer-starts.ts';
import { isInScope, wholeTenants, type Scope } from '../ports/scope.ts';
import type { Database } from '../store/driver/database.ts';
import { readStartTimers } from '../store/triggers/start-timers.ts';
import { refusalOfContent } from '../turns/content-digest.ts';
import type { KeyContents } from '../turns/key-contents.ts';
import type {
  ImportRequest,
  ProcessStarts,
  Requester,
  StartedByConditions,
  StartedProcess,
} from './process-starts.ts';
import type { MessageRate } from './tenants/message-rate.ts';
import { throwSignal, type ThrownFromOutside } from './throw-signal.ts';

export interface StartCommandOptions {
  readonly database: Database;
  readonly registry: Pick<DeploymentRegistry, 'live' | 'holds' | 'sync' | 'removed'>;
  readonly starts: Pick<
    ProcessStarts,
    'startProcess' | 'importInstance' | 'startByConditions' | 'runTimerStart'
  >;
  readonly contents: KeyContents;
  readonly rate: MessageRate | null;
  /** This is called after a commit has queued signal deliveries. */
  readonly wakeSignals: () => void;
  /** This is called after a commit has armed start timers. */
  readonly wakeTimers: () => void;
}

type TimerStartRequest = TimerStartFilter & { readonly processId: string };

type StartPredicate = (start: TimerStart, index: number, all: readonly TimerStart[]) => boolean;

/** Keeps one start of each module's process, so that a process with several is not ambiguous. */
const isFirstOfProcess: StartPredicate = (start, index, all) =>
  all[index - 1]?.deploymentId !== start.deploymentId;

export class StartCommands {
  readonly #options: StartCommandOptions;

  constructor(options: StartCommandOptions) {
    this.#options = options;
  }

  async startProcess(
    request: ProcessRequest,
    variables: Context,
    idempotencyKey: string | null,
    scope: Scope,
    requester: Requester,
  ): Promise<StartedProcess> {
    const process = await this.#processOf(request, scope);
    return this.#options.starts.startProcess(process, variables, idempotencyKey, requester, request.position);
  }

  async importInstance(
    request: ProcessRequest & ImportRequest,
    scope: Scope,
    requester: Requester,
  ): ReturnType<ProcessStarts['importInstance']> {
    return this.#options.starts.importInstance(await this.#processOf(request, scope), request, requester);
  }

  timerStarts(filter: TimerStartFilter, scope: Scope): readonly TimerStart[] {
    const fields = ['tenant', 'module', 'processId'] as const;
    return this.#live(scope)
      .filter(({ state }) => state === 'active')
      .flatMap(({ model }) => timerStartsOf(model))
      .filter((start) => fields.every((field) => filter[field] === null || filter[field] === start[field]))
      .filter(
        (start) => filter.elementId === null || namesPosition(parseStepName(filter.elementId), [start]),
      );
  }

  async runTimerStart(
    request: TimerStartRequest,
    idempotencyKey: string | null,
    scope: Scope,
    requester: Requester,
  ): Promise<StartedProcess> {
    if (this.timerStarts(request, scope).length === 0) await this.#options.registry.sync();
    const start = this.#timerStartOf(request, scope);
    this.#options.rate?.take(start.tenant);
    return this.#options.starts.runTimerStart(start, idempotencyKey, requester);
  }

  async skipTimerStart(request: TimerStartRequest, scope: Scope): Promise<SkippedTimes> {
    const { start, model } = await this.#currentStart(request, scope);
    return skipOverdue(this.#options.database, model, start);
  }

  /** Starts an instance for one of the timer's times, unless that time has run. */
  async runTimerStartAt(
    request: TimerStartRequest,
    given: GivenTime,
    scope: Scope,
    requester: Requester,
  ): Promise<StartedProcess> {
    const { database, rate, starts } = this.#options;
    const { start, model } = await this.#currentStart(request, scope);
    const { trigger, ...admission } = await admitStartTime(database, model, start, given);
    if ('earlierId' in admission) return { instanceId: admission.earlierId, isDuplicate: true };
    const variables = variablesOfTime(model, start.processId, given.atMs);
    rate?.take(start.tenant);
    const hasStableId =
      !admission.isInDoubt && model.processes.get(start.processId)?.rules.hasStableKeys === true;
    const time = { atMs: given.atMs, hasStableId, variables };
    const started = await starts.runTimerStart({ ...start, trigger }, null, requester, time);
    // A hold may last longer than the time's key, so the timer moves past the time now.
    const armed =
      given.isHeld && !started.isDuplicate ? await readStartTimers(database, start.deploymentId) : [];
    const next = armed.find((row) => row.processId === start.processId && row.elementId === start.elementId);
    if (next?.dueAt.getTime() === given.atMs) await skipOverdue(database, model, start);
    return started;
  }

  /** Pauses all timer starts of the process, in this version and in later ones. */
  async pauseTimerStarts(
    request: TimerStartRequest,
    scope: Scope,
  ): Promise<{ readonly pausedAt: Date | null }> {
    const { start } = await this.#currentStart(request, scope, isFirstOfProcess);
    return { pausedAt: (await pauseProcess(this.#options.database, start))?.pausedAt ?? null };
  }

  async resumeTimerStarts(request: TimerStartRequest, scope: Scope): Promise<ResumedStarts> {
    const { start, model } = await this.#currentStart(request, scope, isFirstOfProcess);
    const resumed = await resumeProcess(this.#options.database, model, start);
    this.#options.wakeTimers();
    return resumed;
  }

  async #currentStart(
    request: TimerStartRequest,
    scope: Scope,
    counts?: StartPredicate,
  ): Promise<{ readonly start: TimerStart; readonly model: PackageModel }> {
    const { registry } = this.#options;
    await registry.sync();
    const start = this.#timerStartOf(request, scope, counts);
    const deployment = registry.live().find(({ id }) => id === start.deploymentId);
    if (deployment === undefined) throw new InvariantError('a timer start has no live deployment');
    return { start, model: deployment.model };
  }

  #timerStartOf(request: TimerStartRequest, scope: Scope, counts: StartPredicate = () => true): TimerStart {
    const matching = this.timerStarts(request, scope).filter(counts);
    if (matching.length === 0)
      this.#options.registry.holds.refuseActive(request.tenant, request.module, scope);
    return onlyTimerStart(matching, request.processId);
  }

  async #processOf(request: ProcessRequest, scope: Scope): Promise<ProcessAddress> {
    const { registry } = this.#options;
    let deployments = this.#live(scope);
    // Another replica may just have deployed the process, so the database is asked before a start is refused.
    if (!deployments.some((deployment) => hasProcess(deployment, request))) {
      await registry.sync();
      deployments = this.#live(scope);
    }
    const isKnown = deployments.some(
      ({ state, model }) => state === 'active' && model.processes.has(request.processId),
    );
    if (!isKnown || request.module !== null)
      registry.holds.refuseActive(request.tenant, request.module, scope);
    const process = processToStart(deployments, request);
    this.#options.rate?.take(process.tenant);
    return process;
  }

  async startByConditions(
    tenant: string | null,
    variables: Context,
    idempotencyKey: string | null,
    scope: Scope,
    { trace, submissionId }: Requester,
  ): Promise<StartedByConditions> {
    const targetTenant = this.#tenantOf(tenant, scope);
    if (targetTenant === null) return { started: [], failed: [], isDuplicate: false };
    requireTenant(scope, targetTenant);
    this.#options.registry.holds.refuseActive(targetTenant, null, scope);
    const conditional = conditionalStartsOf(this.#live(scope), targetTenant);
    // The request can only be meant for modules that the caller's grants leave out.
    if (conditional.length === 0 && conditionalStartsOf(this.#live(null), targetTenant).length > 0)
      requireWholeTenant(scope, targetTenant);
    this.#options.rate?.take(targetTenant);
    return this.#options.starts.startByConditions(
      targetTenant,
      conditional,
      variables,
      idempotencyKey,
      trace,
      submissionId,
    );
  }

  async throwSignal(
    tenant: string | null,
    name: string,
    payload: Value,
    idempotencyKey: string | null,
    scope: Scope,
    { trace, submissionId }: Requester,
  ): Promise<ThrownFromOutside> {
    const targetTenant = this.#tenantOf(tenant, scope);
    if (targetTenant === null) return { instances: 0, starts: 0, isDuplicate: false };
    requireWholeTenant(scope, targetTenant);
    this.#options.rate?.take(targetTenant);
    const { contents } = this.#options;
    const content =
      idempotencyKey === null
        ? undefined
        : contents.ofSignal(targetTenant, { key: idempotencyKey, value: payload, label: null, submissionId });
    const signal = {
      tenant: targetTenant,
      name,
      payload,
      idempotencyKey,
      content,
      submissionId,
      ...(trace && { trace }),
    };
    const thrown = await throwSignal(this.#options.database, signal);
    if ('code' in thrown) {
      const refusal = refusalOfContent(thrown, { signal: name });
      contents.log({ tenant: targetTenant, module: '', channel: `/sutra/signals/${name}` }, refusal);
      throw refusal;
    }
    if (!thrown.isDuplicate && thrown.instances + thrown.starts > 0) this.#options.wakeSignals();
    return thrown;
  }

  /** Returns null if the caller's tenants have no deployment. A grant for channels covers no deployment, but still names a tenant. */
  #tenantOf(named: string | null, scope: Scope): string | null {
    const { holds } = this.#options.registry;
    // The held instances of a deployment that does not compile wait for signals too.
    const tenantsIn = (reach: Scope): readonly string[] =>
      [...this.#live(reach).map(({ model }) => model.identity), ...holds.unreadable]
        .filter((place) => isInScope(reach, place))
        .map(({ tenant }) => tenant);
    const tenant = tenantOf(tenantsIn(scope), named) ?? tenantOf(tenantsIn(wholeTenants(scope)), null);
    // Without this, a request that is meant for the removed tenant would succeed, and reach nobody.
    if (tenant === null) this.#options.registry.removed.refuseAnyIn(scope);
    return tenant;
  }

  #live(scope: Scope): readonly LiveDeployment[] {
    const live = this.#options.registry.live();
    return scope === null ? live : live.filter(({ model }) => isInScope(scope, model.identity));
  }
}
