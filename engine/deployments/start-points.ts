/** These pure functions find where a timer, a signal, a condition or a process's id starts an instance. Source: BPMN 2.0.2 §13.2. */
import { EngineError, type Place } from '../../base/engine-error.ts';
import type { CompiledExpression } from '../../definitions/feel.ts';
import {
  firstNodesOf,
  startPointsOf,
  type CatchDefinition,
  type StartPoint,
} from '../../definitions/model/model.ts';
import type { PackageModel } from '../../definitions/model/package-model.ts';
import { firstTimesOf, repeatedStartOf, writtenTimeOf } from '../../definitions/model/time/timer-times.ts';
import type { Position } from '../core/state/position.ts';
import type { StartTriggersAt } from '../store/deployments.ts';
import type { ArmedStartTimer } from '../store/triggers/start-timers.ts';
import type { LiveDeployment } from './routing.ts';
import { armTimers } from './timers/kept-timers.ts';
import { startSchedule, type StartSchedule } from './timers/start-timer-times.ts';

/**
 * Returns the start triggers that the store arms when the package becomes active.
 * @param restartedIds the timers of these processes begin anew, even if they are unchanged
 */
export function startTriggersOf(model: PackageModel, restartedIds: readonly string[] = []): StartTriggersAt {
  return (nowMs, earlier) => ({
    ...armTimers(
      model,
      nowMs,
      earlier.filter(({ processId }) => !restartedIds.includes(processId)),
    ),
    signals: pointsOf(model, 'signal').map(({ processId, point, event }) => ({
      ...keyOf(processId, point),
      name: event.name,
    })),
  });
}

/** Lists the start timers whose written date has passed. */
export function pastStartDatesOf(
  model: PackageModel,
  nowMs: number,
): readonly { readonly processId: string; readonly dueAtMs: number; readonly place: Place }[] {
  return pointsOf(model, 'timer').flatMap(({ processId, point: { place }, event: { timer } }) => {
    const time = timer.kind === 'date' ? writtenTimeOf(timer) : null;
    const dueAtMs = (time && firstTimesOf(time, nowMs, repeatedStartOf(timer)))?.dueAtMs ?? Infinity;
    return dueAtMs < nowMs ? { processId, dueAtMs, place } : [];
  });
}

/** The schedule of a start timer of the package, if it is a calendar cycle. */
export function startScheduleOf(model: PackageModel, row: ArmedStartTimer): StartSchedule | null {
  const node = model.processes.get(row.processId)?.nodes.get(row.startEventId);
  const event = node !== undefined && 'triggers' in node ? node.triggers[row.trigger] : undefined;
  return event?.kind === 'timer' ? startSchedule(event.timer, row.begunAtMs) : null;
}

function keyOf(
  processId: string,
  { nodeId, trigger }: StartPoint,
): { readonly processId: string; readonly startEventId: string; readonly trigger: number } {
  return { processId, startEventId: nodeId, trigger };
}

interface PointOf<Kind extends CatchDefinition['kind']> {
  readonly processId: string;
  readonly point: StartPoint;
  readonly event: Extract<CatchDefinition, { readonly kind: Kind }>;
}

function pointsOf<Kind extends CatchDefinition['kind']>(model: PackageModel, kind: Kind): PointOf<Kind>[] {
  return [...model.processes.values()].flatMap((process) =>
    startPointsOf(process).flatMap((point) =>
      isOf(point.event, kind) ? [{ processId: process.id, point, event: point.event }] : [],
    ),
  );
}

function isOf<Kind extends CatchDefinition['kind']>(
  event: CatchDefinition,
  kind: Kind,
): event is Extract<CatchDefinition, { readonly kind: Kind }> {
  return event.kind === kind;
}

/** Identifies a process of an active deployment. */
export interface ProcessAddress {
  readonly tenant: string;
  readonly module: string;
  readonly deploymentId: string;
  readonly processId: string;
}

export interface ConditionalStart extends ProcessAddress {
  readonly startEventId: string;
  readonly trigger: number;
  readonly condition: CompiledExpression;
}

/** The conditional start events of a tenant's active deployments. */
export function conditionalStartsOf(
  deployments: readonly LiveDeployment[],
  tenant: string,
): readonly ConditionalStart[] {
  return active(deployments)
    .filter(({ model }) => model.identity.tenant === tenant)
    .flatMap((deployment) =>
      pointsOf(deployment.model, 'conditional').map(({ processId, point, event }) => ({
        ...addressOf(deployment, processId),
        startEventId: point.nodeId,
        trigger: point.trigger,
        condition: event.condition,
      })),
    );
}

/** A start event at which a signal, or a timer, starts a process. */
export interface StartOfTrigger extends Omit<ProcessAddress, 'deploymentId'> {
  readonly startEventId: string;
  readonly trigger: number;
  /** This is null for a timer. */
  readonly signalName: string | null;
}

/** Finds the same start event in the module's active deployment. Returns null if that deployment has none. */
export function sameStart(
  deployments: readonly LiveDeployment[],
  { tenant, module, processId, startEventId, trigger, signalName }: StartOfTrigger,
): (ProcessAddress & { readonly startEventId: string; readonly trigger: number }) | null {
  const deployment = active(deployments).find(
    ({ model: { identity } }) => identity.tenant === tenant && identity.module === module,
  );
  if (deployment === undefined) return null;
  const { model } = deployment;
  const points =
    signalName === null
      ? pointsOf(model, 'timer').filter(({ point }) => point.trigger === trigger)
      : pointsOf(model, 'signal').filter(({ event }) => event.name === signalName);
  const found = points.find((each) => each.processId === processId && each.point.nodeId === startEventId);
  if (found === undefined) return null;
  return { ...addressOf(deployment, processId), startEventId, trigger: found.point.trigger };
}

export interface ProcessRequest {
  readonly processId: string;
  /** A null tenant or module matches any, provided that only one matches. */
  readonly tenant: string | null;
  readonly module: string | null;
  /** This live deployment starts the instance even if it is draining. */
  readonly deploymentId?: string;
  /** The elements at which the instance begins. Without a position it begins at its start event. */
  readonly position?: Position;
}

export function hasProcess(
  { id, state, model }: LiveDeployment,
  { processId, tenant, module, deploymentId }: ProcessRequest,
): boolean {
  return (
    (deploymentId === undefined ? state === 'active' : id === deploymentId) &&
    model.processes.has(processId) &&
    (tenant === null || model.identity.tenant === tenant) &&
    (module === null || model.identity.module === module)
  );
}

/**
 * Finds the requested process in an active deployment, or in the one that the request names.
 * @throws EngineError SUTRA.PROCESS.NOT_FOUND, SUTRA.PROCESS.AMBIGUOUS, SUTRA.PROCESS.NO_START
 */
export function processToStart(
  deployments: readonly LiveDeployment[],
  request: ProcessRequest,
): ProcessAddress {
  const { processId, tenant, module } = request;
  const found = deployments.filter((deployment) => hasProcess(deployment, request));
  const [first] = found;
  if (first === undefined) {
    throw new EngineError(
      'SUTRA.PROCESS.NOT_FOUND',
      `No active deployment${module === null ? '' : ` of module ${module}`}${tenant === null ? '' : ` of tenant ${tenant}`} has a process ${processId}.`,
      { attributes: { processId } },
    );
  }
  if (found.length > 1) {
    const modules = found.map(({ model }) => `${model.identity.tenant}/${model.identity.module}`).sort();
    throw new EngineError(
      'SUTRA.PROCESS.AMBIGUOUS',
      `The process ${processId} is in ${modules.join(', ')}; say which one with the query parameters module and tenant.`,
      { attributes: { processId, modules } },
    );
  }
  const process = first.model.processes.get(processId);
  if (process !== undefined && request.position === undefined && firstNodesOf(process).length === 0) {
    throw new EngineError(
      'SUTRA.PROCESS.NO_START',
      `The process ${processId} begins only with a message, a timer, a signal or a condition.`,
      { attributes: { processId } },
    );
  }
  return addressOf(first, processId);
}

/**
 * Returns the named tenant, or else the only tenant that has deployments, or null if nothing is deployed.
 * @throws EngineError SUTRA.TENANT.AMBIGUOUS
 */
export function tenantOf(deployedTenants: readonly string[], named: string | null): string | null {
  if (named !== null) return named;
  const tenants = [...new Set(deployedTenants)].sort();
  if (tenants.length <= 1) return tenants[0] ?? null;
  throw new EngineError(
    'SUTRA.TENANT.AMBIGUOUS',
    `Packages of several tenants are deployed; say which one with the query parameter tenant: ${tenants.slice(0, 10).join(', ')}.`,
  );
}

function active(deployments: readonly LiveDeployment[]): readonly LiveDeployment[] {
  return deployments.filter(({ state }) => state === 'active');
}

function addressOf({ id, model }: LiveDeployment, processId: string): ProcessAddress {
  const { tenant, module } = model.identity;
  return { tenant, module, deploymentId: id, processId };
}
